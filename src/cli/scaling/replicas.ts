// `basalt replicas`: shows and changes which nodes have a copy of which shard.
import type { PlacedShard, PlacementMessage } from "../../cluster/index";
import { clusterOptions } from "../../config/index";
import type { AdminClient } from "../admin-client";
import { JSON_SWITCH, runClusterCommand, usageError } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { nodesText, placementAt } from "../raft/placement";
import { RaftGroupClient } from "../raft/raft-group";
import { tableText } from "../table-text";

const CHANGE_TIMEOUT_MS = 30_000;
const FIRST_GROUP = 1;
const WATCH = "To watch it, run: basalt replicas list\n";

interface Target {
  readonly client: AdminClient;
  /** Any node of the cluster. */
  readonly address: string;
  readonly wantsJson: boolean;
}

const ACTIONS: Readonly<Record<string, Action<Target>>> = {
  list: {
    arguments: [],
    meaning: "show the nodes of each shard, and the copies that are moving",
    async run(target, _given, print) {
      const placement = await placementAt(target.client, target.address);
      print(shown(target, placement, listText(placement)));
      return true;
    },
  },
  set: {
    arguments: ["N"],
    meaning: "keep N copies of each shard; the cluster adds or deletes copies by itself",
    async run(target, [text = ""], print) {
      const request = { factor: numberOf(text, "replicas set N") };
      const placement = await target.client.call(
        await leaderOf(target),
        "setReplicationFactor",
        request,
        CHANGE_TIMEOUT_MS,
      );
      print(shown(target, placement, `${headline(placement)}\n${WATCH}`));
      return true;
    },
  },
  move: {
    arguments: ["SHARD", "FROM", "TO"],
    meaning: "move a shard's copy from one node to another; the balancer may move it again",
    async run(target, given, print) {
      const [shard = 0, from = 0, to = 0] = given.map((text) =>
        numberOf(text, "replicas move SHARD FROM TO"),
      );
      const placement = await target.client.call(
        await leaderOf(target),
        "moveReplica",
        { shard, from, to },
        CHANGE_TIMEOUT_MS,
      );
      print(
        shown(
          target,
          placement,
          `The copy of shard ${shard} is moving from node ${from} to node ${to}.\n${WATCH}`,
        ),
      );
      return true;
    },
  },
};

/** Runs `basalt replicas WORDS` and returns the exit code. */
export function runReplicas(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "replicas",
      options: clusterOptions,
      switches: JSON_SWITCH,
      actions: ACTIONS,
      introduction: "Shows and changes which nodes have a copy of which shard. Any node will do.",
      failures: "",
      target: (client, { address }, switches) => ({ client, address, wantsJson: switches.has("--json") }),
    },
    words,
    line,
  );
}

function leaderOf({ client, address }: Target): Promise<string> {
  return new RaftGroupClient(client, address, FIRST_GROUP).leader();
}

function numberOf(text: string, usage: string): number {
  if (/^[1-9][0-9]{0,9}$/.test(text) && Number(text) < 2 ** 32) return Number(text);
  throw usageError(usage, `\`${text}\` is not a whole number from 1 to ${2 ** 32 - 1}`);
}

function shown(
  { wantsJson }: Target,
  { factor, votingNodes, shards }: PlacementMessage,
  text: string,
): string {
  if (!wantsJson) return text;
  const omitAddress = (key: string, value: unknown): unknown => (key === "address" ? undefined : value);
  return `${JSON.stringify({ factor, votingNodes, shards }, omitAddress, 2)}\n`;
}

function headline({ factor, votingNodes: { length } }: PlacementMessage): string {
  if (factor === 0)
    return "Every node keeps every shard. To choose a number of copies, run: basalt replicas set N";
  const wanted = `Each shard is to have ${factor} ${factor === 1 ? "copy" : "copies"}.`;
  return length < factor ? `${wanted} That needs ${factor} nodes, and the cluster has ${length}.` : wanted;
}

function listText(placement: PlacementMessage): string {
  const rows = placement.shards.map((each) => [
    String(each.shard),
    each.leader === 0 ? "none" : String(each.leader),
    nodesText(each),
    changeText(each),
  ]);
  return `${headline(placement)}\n\n${tableText([["shard", "leader", "nodes", "change"], ...rows])}`;
}

function changeText({ isChanging, leaving }: PlacedShard): string {
  if (!isChanging) return "";
  return leaving.length === 0 ? "copying" : `moving away from ${leaving.join(", ")}`;
}
