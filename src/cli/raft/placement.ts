// Asks a node which nodes have which shards.
import { BasaltError } from "../../base/index";
import type { PlacedShard, PlacementMessage } from "../../cluster/index";
import type { AdminClient } from "../admin-client";

const TIMEOUT_MS = 5000;
const EVERYWHERE = {
  address: "",
  isEverywhere: true,
  voters: [],
  learners: [],
  leaving: [],
  isChanging: false,
};

export async function placementAt(client: AdminClient, address: string): Promise<PlacementMessage> {
  try {
    return await client.call(address, "getPlacement", {}, TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof BasaltError) || error.code !== "UNIMPLEMENTED") throw error;
  }
  // A node of an earlier release has every shard.
  const { replicas } = await client.call(address, "listReplicas", {}, TIMEOUT_MS);
  const shards = replicas.map(({ groupId, leader }) => ({ shard: groupId, leader, ...EVERYWHERE }));
  return { factor: 0, votingNodes: [], shards };
}

/** "1, 2, 4, 6 (learner)" */
export function nodesText({ isEverywhere, voters, learners }: PlacedShard): string {
  return isEverywhere ? "all" : [...voters, ...learners.map((node) => `${node} (learner)`)].join(", ");
}
