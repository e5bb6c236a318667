// `basalt upgrade`: shows the level of a cluster, and raises it when all nodes run the new release.
import { BasaltError, HIGHEST_LEVEL } from "../../base/primitives/index";
import { clusterOptions } from "../../base/config/index";
import type { LevelStatus } from "../../cluster/control/index";
import { clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { listText, tableText, unchangedText } from "../../tools/terminal/index";

const NAMED_NODES = 16;

export const UPGRADE = clusterCommand({
  description: `To upgrade a cluster, restart its nodes one by one with the new release. They keep to the features of the old release,
so you can still go back. Then finish the upgrade, which turns the new features on. Any node will do.
A cluster below level 9 must stop all nodes instead: see docs/upgrading.md.`,
  options: clusterOptions,
  actions: {
    status: {
      meaning: "show the level of the cluster, and the highest level that each node can run",
      async run(cluster) {
        const status = await cluster.ask("getLevel", {});
        const rows = status.nodes.map(({ node, highestLevel }) => [node, highestLevel || "not connected"]);
        const table = tableText(["node", "highest level"], rows);
        cluster.say(`The cluster has level ${status.level}.\n\n${table}${adviceOf(status)}`);
      },
    },
    finish: {
      meaning: "raise the level; afterwards no node can return to an older release",
      run: finish,
    },
  },
});

/** A leader knows only the levels of its own release. So an older one reports success at a level that the cluster has had all along. */
async function finish(cluster: ClusterClient): Promise<void> {
  const before = await cluster.askLeader("getLevel", {});
  refuseOlderNodes(before, highestOf(before));
  const after = await cluster.askLeader("finishUpgrade", {});
  const hasRisen = after.level > before.level;
  if (!hasRisen) refuseOlderNodes(after, Math.max(HIGHEST_LEVEL, highestOf(after)));
  const state = `The cluster has level ${after.level}. The upgrade is finished`;
  cluster.say(hasRisen ? `${state}.\n` : unchangedText(state));
  if (after.level < HIGHEST_LEVEL)
    cluster.say(`The nodes run an older release than this command, which knows level ${HIGHEST_LEVEL}.\n`);
}

function highestOf({ nodes }: LevelStatus): number {
  return Math.max(...nodes.map(({ highestLevel }) => highestLevel));
}

function refuseOlderNodes({ nodes }: LevelStatus, wanted: number): void {
  const older = nodes
    .filter(({ highestLevel }) => highestLevel !== 0 && highestLevel < wanted)
    .map(({ node }) => node);
  if (older.length === 0) return;
  const sentence = `An older release still runs on ${listText(older, NAMED_NODES, "node")}. Upgrade all nodes first. Nothing was changed.`;
  throw new BasaltError("FAILED_PRECONDITION", sentence);
}

function adviceOf({ level, nodes }: LevelStatus): string {
  const highest = nodes.map(({ highestLevel }) => highestLevel);
  if (Math.min(...highest) > level) return "\nAll nodes are ready. Run: basalt upgrade finish\n";
  return Math.max(...highest) > level
    ? "\nStart all nodes with the new release, then run: basalt upgrade finish\n"
    : "";
}
