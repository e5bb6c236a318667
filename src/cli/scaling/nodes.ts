// `basalt nodes`: shows the nodes and the health of their shards, and drains a node.
import { setTimeout as sleep } from "node:timers/promises";
import type { HealthList, NodeList, NodeMessage } from "../../cluster/index";
import { clusterOptions } from "../../config/index";
import { BalancerClient, obstacleLines, timeText } from "./balancer-client";
import { JSON_SWITCH, runClusterCommand, usageError } from "../cluster-command";
import type { Action, ClusterCommandLine } from "../cluster-command";
import { tableText } from "../table-text";
import { count, duration, size } from "../transfer/progress-line";

const POLL_MS = 1000;
/** Of more shards, only those that are not healthy are listed. `--json` has all. */
const MAX_LISTED_SHARDS = 32;
const LISTED_FAILOVERS = 10;

const ACTIONS: Readonly<Record<string, Action<BalancerClient>>> = {
  list: {
    arguments: [],
    meaning: "show each node's zone, health, disk, replicas and leaders",
    async run(client, _given, print) {
      print(client.shown(await client.ask("listNodes", {}), nodesText));
      return true;
    },
  },
  health: {
    arguments: [],
    meaning: "show problems and their next steps, each shard's health, and the latest failovers",
    async run(client, _given, print) {
      const health = await client.ask("getHealth", {});
      print(client.shown(health, healthText));
      // A node of an earlier release lists no problems.
      const states = [
        ...health.shards.map((shard) => shard.health),
        ...health.problems.map(({ state }) => state),
      ];
      return !states.includes("unhealthy");
    },
  },
  drain: {
    arguments: ["ID"],
    meaning: "move a node's replicas to other nodes, so that it can be removed",
    async run(client, [id], print) {
      const node = nodeId("drain", id!);
      let list = await client.askLeader("drainNode", { node });
      const say = (text: string): void => void (client.switches.has("--json") || print(text));
      if (client.switches.has("--wait")) list = await untilDrained(client, node, say);
      const drain = list.nodes.find((each) => each.node === node)?.drain;
      print(client.shown(list, () => drainText(node, drain)));
      return drain !== "";
    },
  },
  undrain: {
    arguments: ["ID"],
    meaning: "end a drain, so that the node takes replicas again",
    async run(client, [id], print) {
      const node = nodeId("undrain", id!);
      const list = await client.askLeader("drainNode", { node, undo: true });
      print(client.shown(list, () => `Node ${node} takes replicas and leaders again.\n`));
      return true;
    },
  },
};

function nodeId(action: string, text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw usageError(`nodes ${action} ID`, `\`${text}\` is no id of a node`);
}

/** Says what has changed, until the node is drained, or somebody has ended the drain. */
async function untilDrained(
  client: BalancerClient,
  node: number,
  say: (text: string) => void,
): Promise<NodeList> {
  for (let said = ""; ; await sleep(POLL_MS)) {
    const list = await client.askLeader("listNodes", {});
    const own = list.nodes.find((each) => each.node === node);
    if (own?.drain !== "draining") return list;
    const { obstacles } = await client.askLeader("getBalancer", {});
    const text = `Node ${node} is draining. Replicas that have not begun to move: ${own.replicas - 1}.\n${obstacleLines(obstacles)}`;
    if (text !== said) say((said = text));
  }
}

function drainText(node: number, drain: NodeMessage["drain"] | undefined): string {
  if (drain === undefined) return `Node ${node} has left the cluster.\n`;
  if (drain === "") return `Node ${node} is not drained: somebody has ended the drain.\n`;
  const remove = `basalt raft remove ${node}`;
  return drain === "drained"
    ? `Node ${node} is drained. To take it out of the cluster, run: ${remove}\n`
    : `Node ${node} is draining. When \`basalt nodes list\` shows it as drained, run: ${remove}\n`;
}

function nodesText({ copies, nodes }: NodeList): string {
  const rows = nodes.map((each) => [
    String(each.node),
    each.address,
    each.zone || "-",
    each.diskBytes === 0
      ? "-"
      : `${Math.round(100 * (1 - each.freeBytes / each.diskBytes))} % of ${size(each.diskBytes)}`,
    size(each.dataBytes),
    count(each.replicas),
    count(each.leaders),
    each.state === "up" ? `${each.busyPercent} %` : "-",
    stateText(each),
  ]);
  const table = tableText([
    ["node", "address", "zone", "disk", "data", "replicas", "leaders", "busy", "health"],
    ...rows,
  ]);
  const rule =
    copies === 0
      ? "Every node holds every shard."
      : `Copies of each shard: ${copies}. Shard 1 is on every node.`;
  return `${table}\n${rule}\n`;
}

function stateText({ state, silentMs, drain, isShort }: NodeMessage): string {
  const words = { up: "up", silent: "silent for", lost: "lost, silent for" }[state];
  const parts = [
    state === "up" ? words : `${words} ${duration(silentMs / 1000)}`,
    drain,
    isShort ? "short of space" : "",
  ];
  return parts.filter((part) => part !== "").join(", ");
}

function healthText({ shards, failovers, problems }: HealthList): string {
  const counts = (["healthy", "degraded", "unhealthy"] as const).map(
    (state) => `${count(shards.filter(({ health }) => health === state).length)} ${state}`,
  );
  const listed = shards.filter(({ health }) => shards.length <= MAX_LISTED_SHARDS || health !== "healthy");
  const rows = listed.map(({ shard, leader, replicas, bytes, rowsPerSecond, health, reason }) => {
    const nodes = [...replicas].sort((one, other) => one - other).join(",");
    const state = reason === "" ? health : `${health}: ${reason}`;
    return [
      String(shard),
      leader === 0 ? "-" : String(leader),
      nodes,
      size(bytes),
      count(rowsPerSecond),
      state,
    ];
  });
  const table =
    rows.length === 0
      ? ""
      : `\n${tableText([["shard", "leader", "nodes", "size", "rows/s", "health"], ...rows])}`;
  const steps = problems.map(
    ({ state, text, nextStep }) => `${state.toUpperCase()}: ${text}.\n  ${nextStep}\n\n`,
  );
  return `${steps.join("")}Shards: ${counts.join(", ")}.\n${table}\n${failoversText(failovers)}`;
}

function failoversText(failovers: HealthList["failovers"]): string {
  if (failovers.length === 0) return "There has been no failover.\n";
  const rows = failovers.slice(-LISTED_FAILOVERS).map(({ atMs, shard, from, to, leaderlessMs }) => {
    return [timeText(atMs), String(shard), String(from), String(to), `${count(leaderlessMs)} ms`];
  });
  return `The latest failovers:\n${tableText([["time", "shard", "from node", "to node", "without leader"], ...rows])}`;
}

/** Runs `basalt nodes WORDS` and returns the exit code. */
export function runNodes(words: readonly string[], line: ClusterCommandLine): Promise<number> {
  return runClusterCommand(
    {
      name: "nodes",
      options: clusterOptions,
      switches: { ...JSON_SWITCH, "--wait": "let `drain` wait until the node is drained" },
      actions: ACTIONS,
      introduction:
        "Shows the nodes of a running cluster, and empties a node before it is removed. Any node will do.",
      failures: ", or if `health` found that clients can be refused",
      target: (client, { address }, switches) => new BalancerClient(client, address, switches),
    },
    words,
    line,
  );
}
