// `basalt replicas`: shows and changes which nodes have a copy of which shard.
import type { PlacedShard, PlacementMessage } from "../../cluster/control/index";
import { clusterOptions } from "../../base/config/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import { tableText, unchangedText } from "../../tools/terminal/index";

const MAX_NUMBER = 2 ** 32 - 1;
const WATCH = "To watch it, run: basalt replicas list\n";

export const REPLICAS = clusterCommand({
  description: "Shows and changes which nodes have a copy of which shard. Any node will do.",
  options: clusterOptions,
  switches: JSON_SWITCH,
  actions: {
    list: {
      meaning: "show the nodes of each shard, and the copies that are moving",
      async run(cluster) {
        const placement = await cluster.placement();
        show(cluster, placement, listText(placement));
      },
    },
    "set N": {
      meaning: "keep N copies of each shard; the cluster adds or deletes copies by itself",
      async run(cluster, text) {
        const factor = numberOf(cluster, text);
        const before = await cluster.askLeader("getPlacement", {});
        const placement = await cluster.askLeader("setReplicationFactor", { factor });
        const effect = before.factor === factor ? unchangedText("That was the setting") : WATCH;
        show(cluster, placement, `${headline(placement)}\n${effect}`);
      },
    },
    "move SHARD FROM TO": {
      meaning: "move a shard's copy from one node to another; the balancer may move it again",
      async run(cluster, ...given) {
        const [shard = 0, from = 0, to = 0] = given.map((text) => numberOf(cluster, text));
        const text = `The copy of shard ${shard} is moving from node ${from} to node ${to}.\n${WATCH}`;
        show(cluster, await cluster.askLeader("moveReplica", { shard, from, to }), text);
      },
    },
  },
});

function numberOf(cluster: ClusterClient, text: string): number {
  return cluster.numberOf(text, `not a whole number from 1 to ${MAX_NUMBER}`, MAX_NUMBER);
}

function show(cluster: ClusterClient, { factor, votingNodes, shards }: PlacementMessage, text: string): void {
  cluster.show(
    { factor, votingNodes, shards: shards.map((each) => ({ ...each, address: undefined })) },
    text,
  );
}

/** "1, 2, 4, 6 (learner)" */
export function nodesText({ isEverywhere, voters, learners }: PlacedShard): string {
  return isEverywhere ? "all" : [...voters, ...learners.map((node) => `${node} (learner)`)].join(", ");
}

function headline({ factor, votingNodes: { length } }: PlacementMessage): string {
  if (factor === 0)
    return "Every node keeps every shard. To choose a number of copies, run: basalt replicas set N";
  const wanted = `Each shard is to have ${factor} ${factor === 1 ? "copy" : "copies"}.`;
  return length < factor ? `${wanted} That needs ${factor} nodes, and the cluster has ${length}.` : wanted;
}

function listText(placement: PlacementMessage): string {
  const rows = placement.shards.map((each) => [
    each.shard,
    each.leader || "none",
    nodesText(each),
    changeText(each),
  ]);
  return `${headline(placement)}\n\n${tableText(["shard", "leader", "nodes", "change"], rows)}`;
}

function changeText({ isChanging, leaving }: PlacedShard): string {
  if (!isChanging) return "";
  return leaving.length === 0 ? "copying" : `moving away from ${leaving.join(", ")}`;
}
