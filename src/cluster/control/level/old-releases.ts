// Recognises the nodes that are too old to run beside this release, and tells the operator what to do.
import { BasaltError, LOWEST_LEVEL } from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import type { Needs } from "../cluster-scope";
import type { Introduce } from "../repair/release-request";
import { toldLevels } from "./peer-levels";

const BOTH_WAYS =
  "Either stop all nodes, and then start them all with the new release. " +
  "Or upgrade node by node to commit dbb9d3d1 first, and run its `basalt upgrade finish`.";

/** For a node that connects or wants to join. */
export const MIGRATION_WAITS = `The data is from an old release, and the new one waits for all members. ${BOTH_WAYS}`;

/** Commit dbb9d3d1 counts, too, while its cluster has a lower level. A later release does not run such a cluster: it waits to migrate it. */
export function runsOldRelease({ isFounded, highestLevel, clusterLevel }: Introduction): boolean {
  return highestLevel <= LOWEST_LEVEL && (isFounded ? clusterLevel : highestLevel) < LOWEST_LEVEL;
}

export function oldRelease({ node, isFounded, highestLevel, clusterLevel }: Introduction): BasaltError {
  // The first release tells no levels.
  const level = Math.max(1, isFounded ? clusterLevel : highestLevel);
  return new BasaltError(
    "OLD_RELEASE",
    `Node ${node} runs an old release at cluster level ${level}, and this one runs only beside level ${LOWEST_LEVEL} or higher. ${BOTH_WAYS} Nothing was changed.`,
  );
}

type Asker = Needs<"config" | "storage" | "level">;

/** It names no cluster and no first members. So a node of any release answers it, and changes nothing. */
export function strangersQuestion({ config, storage, level }: Asker): Introduction {
  const own = { node: config.nodeId, incarnation: storage.incarnation, clusterId: "", isFounded: false };
  return { ...own, shards: 1, members: [], nodes: [], ...toldLevels(level) };
}

/** Asks a node about its cluster, before anything changes there. Rejects with a BasaltError if this release cannot be a member. */
export async function askAboutCluster(
  address: string,
  asker: Asker & { readonly introduce: Introduce },
): Promise<Introduction> {
  const answer = await asker.introduce(address, "meet", strangersQuestion(asker));
  if (runsOldRelease(answer)) throw oldRelease(answer);
  if (answer.isFounded && answer.clusterLevel < LOWEST_LEVEL)
    throw new BasaltError("NO_LEADER", MIGRATION_WAITS);
  return answer;
}
