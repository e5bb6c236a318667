// `basalt nodes`: shows the nodes and the health of their shards, and drains a node.
import { BasaltError, coreOf, machineCount } from "../../base/primitives/index";
import { setTimeout as sleep } from "node:timers/promises";
import type { HealthList, NodeList, NodeMessage } from "../../cluster/control/index";
import { clusterOptions } from "../../base/config/index";
import { JSON_SWITCH, clusterCommand } from "../cluster-client";
import type { ClusterClient } from "../cluster-client";
import {
  count,
  duration,
  listText,
  nodeAddressText,
  size,
  tableText,
  timeText,
  unchangedText,
} from "../../tools/terminal/index";
import { BALANCER_CALLS, obstacleLines } from "./balancer";

const POLL_MS = 1000;
/** `--json` has all. */
const MAX_LISTED_SHARDS = 32;
const LISTED_FAILOVERS = 10;

export const NODES = clusterCommand({
  ...BALANCER_CALLS,
  description:
    "Shows the nodes of a running cluster, and empties a node before it is removed. Any node will do.",
  failures: ", if `health` found that clients can be refused, or if `may-stop` says no",
  options: clusterOptions,
  switches: {
    ...JSON_SWITCH,
    "--wait": "let `drain` wait until the node is drained, and `may-stop` until it may",
  },
  actions: {
    list: {
      meaning: "show each node's zone, health, disk, replicas and leaders",
      async run(cluster) {
        const list = await cluster.ask("listNodes", {});
        cluster.show(list, nodesText(list));
      },
    },
    health: {
      meaning: "show problems and their next steps, each shard's health, and the latest failovers",
      async run(cluster) {
        const list = await cluster.ask("getHealth", {});
        cluster.show(list, healthText(list));
        return stateOf(list) !== "unhealthy";
      },
    },
    "may-stop ID": {
      meaning: "say whether every shard keeps its majority if the node stops now",
      async run(cluster, id) {
        const node = nodeId(cluster, id);
        for (let said = ""; ; await sleep(POLL_MS)) {
          const { mayStop, neededBy } = await needOf(cluster, node);
          const text = mayStop
            ? `Node ${node} may stop.\n`
            : `Without node ${node}, ${listText(neededBy, MAX_LISTED_SHARDS, "shard")} would have no majority. See: basalt status\n`;
          if (mayStop || !cluster.call.switches.has("--wait")) {
            cluster.show({ node, mayStop, neededBy }, text);
            return mayStop;
          }
          if (text !== said) cluster.say(text);
          said = text;
        }
      },
    },
    "drain ID": {
      meaning: "move a node's replicas to other nodes, so that it can be removed",
      async run(cluster, id) {
        const node = nodeId(cluster, id);
        let list = await cluster.askLeader("drainNode", { node });
        if (cluster.call.switches.has("--wait")) list = await untilDrained(cluster, node);
        const drain = list.nodes.find((each) => each.node === node)?.drain;
        cluster.show(list, drainText(node, drain));
        return drain !== "";
      },
    },
    "undrain ID": {
      meaning: "end a drain, so that the node takes replicas again",
      async run(cluster, id) {
        const node = nodeId(cluster, id);
        const { nodes } = await cluster.askLeader("listNodes", {});
        const list = await cluster.askLeader("drainNode", { node, undo: true });
        const wasDraining = nodes.some((each) => each.node === node && each.drain !== "");
        const state = `Node ${node} takes replicas and leaders`;
        cluster.show(list, wasDraining ? `${state} again.\n` : unchangedText(state));
      },
    },
  },
});

function nodeId(cluster: ClusterClient, text: string): number {
  return cluster.numberOf(text, "no id of a node", Number.MAX_SAFE_INTEGER);
}

async function needOf(
  cluster: ClusterClient,
  node: number,
): Promise<Pick<NodeMessage, "mayStop" | "neededBy">> {
  const own = (await cluster.ask("listNodes", {})).nodes.find((each) => each.node === node);
  if (own === undefined) throw new BasaltError("NOT_FOUND", `There is no node ${node}.`);
  if (own.mayStop || own.neededBy.length > 0) return own;
  throw new BasaltError("UNIMPLEMENTED", `The release at ${cluster.address} cannot tell. Use: basalt status`);
}

/** Says what has changed, until the node is drained, or somebody has ended the drain. */
async function untilDrained(cluster: ClusterClient, node: number): Promise<NodeList> {
  for (let said = ""; ; await sleep(POLL_MS)) {
    const list = await cluster.askLeader("listNodes", {});
    const own = list.nodes.find((each) => each.node === node);
    if (own?.drain !== "draining") return list;
    const { obstacles } = await cluster.askLeader("getBalancer", {});
    const text = `Node ${node} is draining. Replicas that have not begun to move: ${own.replicas - 1}.\n${obstacleLines(obstacles)}`;
    if (text !== said) {
      said = text;
      cluster.say(said);
    }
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

export function nodesText({ copies, nodes }: NodeList): string {
  const rows = nodes.map((each) => [
    each.node,
    nodeAddressText(each.address),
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
  const table = tableText(
    ["node", "address", "zone", "disk", "data", "replicas", "leaders", "busy", "health"],
    rows,
  );
  const ids = nodes.map(({ node }) => node);
  const cores = ids.some((node) => coreOf(node) > 1)
    ? " A node with a long number is a further core of a server."
    : "";
  return `${table}\n${copiesText(copies, machineCount(ids))}${cores}\n`;
}

function copiesText(copies: number, machines: number): string {
  if (machines === 1) return "One server has the only copy of each shard.";
  return copies === 0
    ? "Every node holds every shard."
    : `Copies of each shard: ${Math.min(copies, machines)}. Shard 1 is on every node.`;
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

export function stateOf({ shards, problems }: HealthList): string {
  const states = [...shards.map(({ health }) => health), ...problems.map(({ state }) => state)];
  return (["unhealthy", "degraded"] as const).find((state) => states.includes(state)) ?? "healthy";
}

function healthText({ shards, failovers, problems }: HealthList): string {
  return `${problemsText(problems)}${shardsText(shards, MAX_LISTED_SHARDS)}\n${failoversText(failovers)}`;
}

export function problemsText(problems: HealthList["problems"]): string {
  return problems
    .map(({ state, text, nextStep }) => `${state.toUpperCase()}: ${text}.\n  ${nextStep}\n\n`)
    .join("");
}

/** Of more than `most` shards, only those that are not healthy are listed. */
export function shardsText(shards: HealthList["shards"], most: number): string {
  const counts = (["healthy", "degraded", "unhealthy"] as const).map(
    (state) => `${count(shards.filter(({ health }) => health === state).length)} ${state}`,
  );
  const listed = shards.filter(({ health }) => shards.length <= most || health !== "healthy");
  const rows = listed.map(({ shard, leader, replicas, bytes, rowsPerSecond, health, reason }) => {
    const nodes = [...replicas].sort((one, other) => one - other).join(",");
    const state = reason === "" ? health : `${health}: ${reason}`;
    return [shard, leader || "-", nodes, size(bytes), count(rowsPerSecond), state];
  });
  const table =
    rows.length === 0 ? "" : `\n${tableText(["shard", "leader", "nodes", "size", "rows/s", "health"], rows)}`;
  return `Shards: ${counts.join(", ")}.\n${table}`;
}

function failoversText(failovers: HealthList["failovers"]): string {
  if (failovers.length === 0) return "There has been no failover.\n";
  const rows = failovers.slice(-LISTED_FAILOVERS).map(({ atMs, shard, from, to, leaderlessMs }) => {
    return [timeText(atMs), shard, from, to, `${count(leaderlessMs)} ms`];
  });
  return `The latest failovers:\n${tableText(["time", "shard", "from node", "to node", "without leader"], rows)}`;
}
