// Public interface of server/process/: starts a node from its configuration.
import type { startStandby } from "./standby/standby-server";

export type { StandbySource } from "./standby/standby-server";
export { defaultMemory } from "./memory/memory-budget";
export type { NodeControls } from "./node-controls";
export { apisUseTls } from "./redis-tls";
export { startServer } from "./start-server";
export type { RunningServer } from "./start-server";
export { startRouter } from "./router/start-router";
export { startCores } from "./cores/supervisor";

/** Only a standby loads its code. */
export async function loadStandby(): Promise<typeof startStandby> {
  return (await import("./standby/standby-server.js")).startStandby;
}
