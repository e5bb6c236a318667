// Recognises the nodes that are too old to run beside this release, and tells the operator what to do.
import { BasaltError, LOWEST_LEVEL } from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import type { Needs } from "../cluster-scope";
import type { Introduce } from "../repair/release-request";
import { toldLevels } from "./peer-levels";

const BOTH_WAYS =
  "Either stop all nodes, and then start them all with the new release. " +
  "Or first bring all nodes to commit dbb9d3d1, one by one, and run its `basalt upgrade finish`.";

/** For a node that connects or wants to join, and for the command line. */
export const MIGRATION_WAITS = `The cluster has data of an old release, and waits for all members to migrate it. The logs name the missing ones. ${BOTH_WAYS}`;

/** Commit dbb9d3d1 counts, too, while its cluster has a lower level. A later release does not run such a cluster: it waits to migrate it. */
export function runsOldRelease({ isFounded, highestLevel, clusterLevel }: Introduction): boolean {
  return highestLevel <= LOWEST_LEVEL && (isFounded ? clusterLevel : highestLevel) < LOWEST_LEVEL;
}

export function oldRelease({ node, isFounded, highestLevel, clusterLevel }: Introduction): BasaltError {
  // The first release tells no levels.
  const level = Math.max(1, isFounded ? clusterLevel : highestLevel);
  const ways =
    highestLevel < LOWEST_LEVEL
      ? BOTH_WAYS
      : "Its upgrade is not finished. Start this node with commit dbb9d3d1 again, and run its `basalt upgrade finish`. Or stop all nodes, and then start them all with the new release.";
  return new BasaltError(
    "OLD_RELEASE",
    `Node ${node} runs an old release at cluster level ${level}, and this one runs only beside level ${LOWEST_LEVEL} or higher. ${ways} Nothing was changed.`,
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
