// The public interface of admin-client/.
export { AdminClient, NoAnswer } from "./admin-client";
export type { AdminClientOptions, AdminMethods, RequestOf, ResponseOf } from "./admin-client";
export { ClusterCalls, LIST_TIMEOUT_MS, STORE_TIMEOUT_MS } from "./cluster-calls";
export { EntranceClient } from "./entrance";
export { checkReplicas } from "./raft-check";
export type { Comparison } from "./raft-check";
export { RaftGroupClient, reasonOf } from "./raft-group";
export type { MemberStatus } from "./raft-group";
export { PROMOTION_MS, cancelSwitch, switchOver } from "./switch-over";
export type { Switched } from "./switch-over";
