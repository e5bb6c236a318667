// The parts of forwarding that other rooms may use. src/adapters/redis/index.ts exports them.
export { Forwarder } from "./forwarder";
export type { ForwarderOptions } from "./forwarder";
export { InProcessForwarding } from "./in-process-forwarding";
export { StandIns } from "./stand-ins";
