// What the benchmarks of the HTTP APIs share.
export { whole } from "./comparison";
export { CONNECTIONS, QUIET_WINDOW_MS, acceptsConnections, bareServer, runHttpLoad } from "./http-load";
export type { LoadRun } from "./http-load";
export { commonOptions, runBenchmark } from "./program";
