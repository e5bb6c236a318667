// Public interface of raft/host/: the Raft groups of a node, and the host that drives them.
export { NodeHost } from "./node-host";
export type { NodeHostOptions } from "./node-host";
export { RaftGroup } from "./group";
export type { DiskRoom, GroupHandle, GroupListener, GroupReport, GroupTiming } from "./group-interfaces";
export type { CompactionLimits } from "./log/compaction";
export type { SnapshotEvent, SnapshotStatistics } from "./snapshots/snapshot-events";
export type { SnapshotLimits } from "./snapshots/snapshot-limits";
export type { SnapshotMessage, SnapshotMessageKind } from "./snapshots/snapshot-message";
export type { TimeEvent } from "./time/timekeeper";
export type { ConfChangeOutcome } from "./configuration-change";
export type { GroupMessage, Lane, PeerBatch, PeerTransport } from "./messages/transport";
export { decodeClusterRecord, encodeClusterRecord } from "./identity/cluster-record";
export type { ClusterRecord, Incarnations } from "./identity/cluster-record";
export { Founding } from "./identity/founding";
export type { FoundingRefusal, Introduction } from "./identity/founding";
export type { Pulse, PulseAnswer } from "./pulses/pulse";
