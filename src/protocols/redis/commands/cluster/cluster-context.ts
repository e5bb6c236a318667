// The context of the commands that describe the cluster, or hand its leadership over.
import type { ContextWith } from "../../table/context";

export type ClusterContext = ContextWith<
  "acceptsStaleReads" | "announce" | "libraryName" | "name" | "peer" | "transaction",
  | "clock"
  | "evaluator"
  | "failover"
  | "leaderChanged"
  | "masterNames"
  | "placement"
  | "scheduler"
  | "slotMap"
  | "topology"
>;
export type ClusterServer = ClusterContext["server"];
