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
import { generationOfReplica } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import { replicaOn } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import type { Logger } from "../../../base/observability/index";
import type { Storage } from "../../../storage/engine/index";
import { lastChangeMs } from "../recovery/node-survey";
import { dismissOthers } from "../nodes/node-directory";
import type { ClusterRecord } from "../../../raft/host/index";
import { badOption, syncRecord } from "./cluster-start";

/** Steps 2 and 3. This node leads. */
export async function completeRestoring(
  replicated: Parameters<typeof dismissOthers>[0],
  nodeId: number,
  record: ClusterRecord,
): Promise<void> {
  await dismissOthers(replicated, nodeId);
  syncRecord(replicated.storage, record);
}

/** Throws a BasaltError if the node had no complete replica of some group. The new cluster would silently lack its keys. */
export function refuseIncompleteCheckpoint(
  { groups }: Catalog,
  { nodeId, dataDir }: Pick<ServerConfig, "nodeId" | "dataDir">,
): void {
  const lacking = groups.filter(({ isRemoved, replicas: set }) => {
    if (isRemoved || set === undefined) return false;
    const own = replicaOn(set, nodeId);
    return own === undefined || set.leaving.includes(own) || generationOfReplica(own) > set.settledEpoch;
  });
  if (lacking.length === 0) return;
  throw badOption(
    `${dataDir} is a checkpoint of one node, and lacks these shards of its cluster: ${lacking.map(({ id }) => id).join(", ")}. ` +
      "A cluster whose shards are on different nodes needs `basalt backup` and `basalt restore`. " +
      "If some of its nodes still have their data directories, start them with these, and run: basalt recover",
  );
}

/** Call this before the groups write. A node's copies of different groups need not have been equally far. */
export function warnOfHalfTransactions(storage: Storage, logger: Logger): void {
  const groups = storage.groups();
  if (groups.length < 2) return;
  const lastChanges = groups.map(
    (group) => [group, new Date(lastChangeMs(storage, group)).toISOString()] as const,
  );
  logger.warn(
    { lastChanges: Object.fromEntries(lastChanges) },
    "the shards of a checkpoint need not end at the same moment: a transaction, or a command such as MSET, may be in one shard and missing in another. A backup or an archive has no such halves",
  );
}
