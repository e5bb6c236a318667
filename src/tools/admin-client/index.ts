// The public interface of admin-client/.
export { AdminClient, NoAnswer } from "./admin-client";
export type { AdminClientOptions, AdminMethods, RequestOf, ResponseOf } from "./admin-client";
export { ClusterCalls, STORE_TIMEOUT_MS } from "./cluster-calls";
export { EntranceClient } from "./entrance";
export { checkReplicas } from "./raft-check";
export type { Comparison } from "./raft-check";
export { ANSWER_TIMEOUT_MS, RaftGroupClient, reasonOf } from "./raft-group";
export type { MemberStatus } from "./raft-group";
export { PROMOTION_MS, cancelSwitch, switchOver } from "./switch-over";
export type { Switched } from "./switch-over";
