// Faults of the links between nodes, and of those to clients.
import { nodeOfReplica } from "../../../../src/base/primitives/index";
import { around } from "../../hooks";
import { ledGroups, separationMs } from "./fault";
import type { Fault, Strike, Target } from "./fault";

type Direction = readonly [from: number, to: number];
type Way = "out" | "in" | "both";

function directions(node: number, others: readonly number[], way: Way): Direction[] {
  const outward = way === "in" ? [] : others.map((other): Direction => [node, other]);
  return [...outward, ...(way === "out" ? [] : others.map((other): Direction => [other, node]))];
}

/** One link of the victim or all, in one direction or both. */
function someDirections({ node, others, random }: Strike): Direction[] {
  return directions(
    node.nodeId,
    random.pick([others, [random.pick(others)]]),
    random.pick(["out", "in", "both"]),
  );
}

/** `set` turns the fault of one direction on or off. */
function onLinks(
  strike: Strike,
  text: string,
  links: readonly Direction[],
  set: (link: Direction, isOn: boolean) => void,
  ms?: number,
): void {
  for (const link of links) set(link, true);
  const names = links.map(([from, to]) => `n${from} to n${to}`).join(", ");
  strike.spell(`${names}: ${text}`, () => links.forEach((link) => set(link, false)), ms);
}

function cut(strike: Strike, links: readonly Direction[], moreMs = 0): void {
  const { network, random } = strike;
  onLinks(
    strike,
    "cut",
    links,
    (link, isOn) => network[isOn ? "cut" : "heal"](...link),
    separationMs(random) + moreMs,
  );
}

export function cutOneWay(strike: Strike, way = strike.random.pick<Way>(["out", "in"])): void {
  cut(strike, directions(strike.node.nodeId, strike.others, way));
}

/** Cuts off one node, or sometimes two together if there are more than three. */
function isolate(strike: Strike): void {
  const { node, others, random, isLasting } = strike;
  const inside = [node.nodeId];
  if (others.length > 2 && !isLasting && random.chance(0.5)) inside.push(random.pick(others));
  const outside = others.filter((id) => !inside.includes(id));
  cut(
    strike,
    inside.flatMap((id) => directions(id, outside, "both")),
  );
}

/** Only the real lanes have relays. A relay begins after a second and a half. */
function cutBetweenTwo(strike: Strike): boolean {
  const { node, others, random, isLasting, hasPackets } = strike;
  if (isLasting && !hasPackets) return false;
  const way = random.chance(0.3) ? "out" : "both";
  cut(strike, directions(node.nodeId, [random.pick(others)], way), random.pick([0, 2000]));
  return true;
}

/** Padding finds it within five seconds, and a large batch sooner. */
function dropLargePackets(strike: Strike): void {
  const { network, random } = strike;
  const bytes = random.pick([300, 1400]);
  const set = (link: Direction, isOn: boolean): void =>
    network.limitPackets(...link, isOn ? bytes : Infinity);
  onLinks(strike, `at most ${bytes} bytes`, someDirections(strike), set, random.between(2000, 9000));
}

/** Too short for an election. So some nodes learn everything later than others. */
function lag(strike: Strike): void {
  const ms = strike.random.pick([30, 100, 200]);
  const set = (link: Direction, isOn: boolean): void => strike.network.delay(...link, isOn ? ms : 0);
  onLinks(strike, `${ms} ms late`, someDirections(strike), set);
}

/** The node's messages in one group are lost: all, or those to some nodes, or only those with entries. Returns a function that ends this. */
export function mute(
  { process }: Pick<Target, "process">,
  group: number,
  to?: readonly number[],
  onlyEntries = false,
): () => void {
  const surroundings = process!.assembled.shards.host["surroundings"];
  let isOver = false;
  around(surroundings, "send", (send, id, message, mayWait) => {
    const isSpared = isOver || (onlyEntries && message.entries.length === 0);
    if (isSpared || id !== group || to?.includes(nodeOfReplica(message.to)) === false)
      send(id, message, mayWait);
  });
  return () => {
    isOver = true;
  };
}

/** The groups of a node then get far apart. If it is group 1, some nodes have an old catalog. */
function muteGroup({ node, others, random, spell }: Strike): void {
  const { id = 1 } = random.shuffle(ledGroups(node))[0] ?? {};
  const to = random.pick([others, [random.pick(others)]]);
  spell(`group ${id} is not heard by n${to.join(", n")}`, mute(node, id, to));
}

function resetConnections({ node, network, random, note }: Strike): void {
  const share = random.pick([0.3, 1]);
  note("connections are reset");
  for (const wire of [...network.wires])
    if (wire.own.nodeId === node.nodeId && random.chance(share)) wire.reset();
}

function worsenWeather({ network, random, spell }: Strike): void {
  network.weather = {
    minMs: random.pick([0.2, 5, 20]),
    spreadMs: random.pick([2, 40]),
    late: 0.2,
    lateMs: random.pick([50, 600]),
    loss: random.pick([0, 0.1, 0.4]),
    duplicate: random.pick([0, 0.2]),
  };
  spell("bad weather for all", () => Object.assign(network, { weather: network.usualWeather }));
}

function cutClients({ node, spell }: Strike): void {
  node.isCutFromClients = true;
  spell("cut off from clients", () => Object.assign(node, { isCutFromClients: false }));
}

export const NETWORK_FAULTS: readonly Fault[] = [
  ["partition of a node", [8, 4, 1], isolate],
  ["one-way cut", [5, 5, 2], cutOneWay],
  ["cut between two", [6, 2, 3], cutBetweenTwo],
  ["wrong MTU", [6, 0, 9], dropLargePackets, "hasPackets"],
  ["lagging link", [5, 3, 0], lag],
  ["reset of connections", [8, 6, 0], resetConnections, "hasPackets"],
  ["mute group", [7, 5, 0], muteGroup],
  ["bad weather", [3, 1, 0], worsenWeather],
  ["clients cut off", [2, 0, 0], cutClients],
  ["disconnect", [3, 1, 0], ({ clients }) => clients.disconnectOne()],
];
