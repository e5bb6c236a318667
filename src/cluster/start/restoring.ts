// Begins a new cluster with the data of an old one, from a checkpoint of one of its members. This is the way back after most
// nodes were lost. docs/backup.md describes it for users.
//
// The checkpoint's log and rows still name the old members. So the node does the following, in this order:
//
//   1. openGroup             the node becomes the group's only voter, whatever its log says
//   2. dismissOthers         the old members count as removed, so they can join again with empty directories
//   3. syncRecord            the directory belongs to the new cluster
//
// Until the last step, the directory counts as a checkpoint. So after a crash, the next start begins again.
import { dismissOthers } from "../nodes/node-directory";
import type { NodeDirectoryOptions } from "../nodes/node-directory";
import type { ClusterRecord } from "../../raft/host/index";
import { syncRecord } from "./cluster-start";

type Replicated = Pick<NodeDirectoryOptions, "storage" | "evaluator" | "group">;

/** Steps 2 and 3. This node leads. */
export async function completeRestoring(
  replicated: Replicated,
  nodeId: number,
  record: ClusterRecord,
): Promise<void> {
  await dismissOthers(replicated, nodeId);
  syncRecord(replicated.storage, record);
}
