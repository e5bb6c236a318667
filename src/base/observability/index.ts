// The public interface of observability/.
export { createLogger, flushLogger } from "./logger";
export type { Logger } from "./logger";
export { Metrics, byLabel, countsBy } from "./metrics";
export type { Series } from "./metrics";
export type { Labels } from "./histogram-export";
export { CallStatistics } from "./call-statistics";
export { residentMemory } from "./resident-memory";
