// The door of assembly/: assembles a node from a clock, a disk and a network.
export { assembleNode } from "./assemble-node";
export type { NodeWith, ProtocolMaker } from "./assemble-node";
export type { NodeNetwork } from "./cluster/links";
export type { DiskReading } from "./disk-space-monitor";
export type { Node } from "./node";
export type { DamageState, NodeDisk, NodeOptions, NodeTuning } from "./node-options";
export { defaultMinFreeBytes } from "./disk-space-monitor";
