// `basalt upgrade`: shows the level of a cluster, and raises it when all nodes run the new release.
import { clusterOptions } from "../../config/index";
import type { LevelStatus } from "../../cluster/index";
import { clusterCommand } from "../cluster-client";
import { tableText } from "../texts";

export const UPGRADE = clusterCommand({
  description: `To upgrade a cluster, restart its nodes one by one with the new release. They keep to the features of the old release,
so you can still go back. Then finish the upgrade, which turns the new features on. Any node will do.`,
  options: clusterOptions,
  ifOlder: (address) =>
    `An older release still runs on the node at ${address}. Upgrade all nodes first. Nothing was changed.`,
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
      async run(cluster) {
        const { level } = await cluster.askLeader("finishUpgrade", {});
        cluster.say(`The cluster has level ${level}. The upgrade is finished.\n`);
      },
    },
  },
});

function adviceOf({ level, nodes }: LevelStatus): string {
  const highest = nodes.map(({ highestLevel }) => highestLevel);
  if (Math.min(...highest) > level) return "\nAll nodes are ready. Run: basalt upgrade finish\n";
  return Math.max(...highest) > level
    ? "\nStart all nodes with the new release, then run: basalt upgrade finish\n"
    : "";
}
