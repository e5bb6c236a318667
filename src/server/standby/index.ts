// The door of standby/: a node that follows an archive.
export { standbyOf } from "./node-standby";
export type { Standby } from "./standby";
export { buildStandby } from "./standby-directory";
