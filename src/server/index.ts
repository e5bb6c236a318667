// Public interface of server/: starts a node from its configuration.
export { defaultMemory } from "./memory/memory-budget";
export { startServer } from "./start-server";
export type { RunningServer } from "./start-server";
export { startRouter } from "./router/start-router";
export { startCores } from "./cores/supervisor";
