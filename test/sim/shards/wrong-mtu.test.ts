// Links that lose their large packets, and links that are merely slow. The real lanes, probes and relays run over simulated connections.
import { problemsOf } from "../../../src/cluster/control/index";
import type { WiredLinks } from "../cluster/nodes/wired-links";
import { ScriptedCluster } from "./scripted-cluster";

const NODES = [1, 2, 3];
const MTU = 1400;
type Direction = readonly [from: number, to: number];

async function start() {
  const cluster = await ScriptedCluster.start(undefined, true);
  const { world } = cluster;
  const network = world["network"];
  network.weather = { minMs: 0.5, spreadMs: 1, late: 0, lateMs: 0, loss: 0, duplicate: 0 };
  const names = Array.from({ length: 50 }, (_, at) => `key${at}`);
  const keys = NODES.map((group) => names.find((key) => world.groupOf(key) === group)!);
  await world.runFor(1000);
  return {
    cluster,
    world,
    network,
    problemsAt: (node: number) => problemsOf(cluster.process(node).cluster.balancing.picture()!),
    /** Both grow with every flap. */
    changes: (nodes: readonly number[]) =>
      nodes.map((node) => [
        (cluster.process(node).peers as WiredLinks).real.statistics.urgent.connections,
        cluster.process(node).replicas.map(({ group }) => group.status.term),
      ]),
    /** Writes to every shard through each of the nodes. Returns the simulated time that this took. */
    write: async (nodes: readonly number[], bytes: number): Promise<number> => {
      const beganMs = world.agenda.nowMs;
      const commands = keys.map((key) => `SET ${key} ${String(beganMs).padEnd(bytes, "x")}`);
      const waiting = nodes.flatMap((node) => commands.map((command) => cluster.begin(node, command)));
      for (const each of waiting) expect(await each.reply()).toBe("OK");
      return world.agenda.nowMs - beganMs;
    },
  };
}

function linksOf(node: number, way: string): Direction[] {
  return NODES.filter((other) => other !== node).flatMap((other): Direction[] => [
    ...(way === "receives" ? [] : [[node, other] as const]),
    ...(way === "sends" ? [] : [[other, node] as const]),
  ]);
}

test.each(
  NODES.flatMap((node) => ["sends", "receives", "sends or receives"].map((way) => [node, way] as const)),
)(
  "if node %d loses the large packets that it %s, the others take its shard, and health names its links",
  async (node, way) => {
    const { world, network, problemsAt, changes, write } = await start();
    const sound = NODES.filter((other) => other !== node);
    for (const [from, to] of linksOf(node, way)) network.limitPackets(from, to, MTU);
    expect(await write(sound, 2000)).toBeLessThan(10_000);

    await world.runFor(8000);
    const before = changes(NODES);
    await world.runFor(15_000);
    expect(changes(NODES)).toEqual(before);
    for (const asked of sound) {
      const [first] = problemsAt(asked);
      expect(first!.text).toBe("2 links lose large packets");
      for (const other of sound)
        expect(first!.nextStep).toContain([node, other].sort((a, b) => a - b).join(" and "));
    }

    network.healAll();
    await world.runFor(10_000);
    expect(NODES.flatMap(problemsAt)).toEqual([]);
    await write(NODES, 2000);
  },
);

test.each(NODES.flatMap((node) => linksOf(node, "sends")))(
  "an idle link that loses large packets from node %d to node %d is found, relayed and named",
  async (from, to) => {
    const { world, network, problemsAt, changes, write } = await start();
    network.limitPackets(from, to, MTU);
    await world.runFor(13_000);
    const [low, high] = [Math.min(from, to), Math.max(from, to)];
    const before = changes(NODES);
    for (let look = 0; look < 3; look++) {
      expect(problemsAt(6 - from - to).map(({ text }) => text)).toEqual([
        `the link between nodes ${low} and ${high} loses large packets`,
        `node ${high} needs a relay`,
      ]);
      expect(await write(NODES, 2000)).toBeLessThan(500);
      await world.runFor(4000);
    }
    expect(changes(NODES)).toEqual(before);

    network.healAll();
    await world.runFor(6000);
    expect(NODES.flatMap(problemsAt)).toEqual([]);
  },
);

test.each([
  [1, 2],
  [2, 1],
])(
  "writes under way through all nodes end when a link loses large packets from node %d to node %d",
  async (from, to) => {
    const { network, write } = await start();
    network.limitPackets(from, to, MTU);
    expect(await write(NODES, 2000)).toBeLessThan(10_000);
  },
);

test("a node that starts with a wrong MTU names its links, too", async () => {
  const { world, network, problemsAt, write } = await start();
  world.nodes[2]!.crash("kill");
  for (const [from, to] of linksOf(3, "sends")) network.limitPackets(from, to, MTU);
  world.startLater(world.nodes[2]!, 100);
  await world.runFor(8000);
  expect([1, 3].map((node) => problemsAt(node)[0]!.text)).toEqual(
    Array(2).fill("2 links lose large packets"),
  );
  await write([1, 2], 2000);
});

test("a leader whose links pass the probes, but stall again and again, is replaced", async () => {
  const { cluster, network, write } = await start();
  for (const [from, to] of linksOf(1, "sends")) network.limitPackets(from, to, 12_000);
  expect(await write([2], 15_000)).toBeLessThan(10_000);
  // Node 1 may not know it yet.
  expect([2, 3]).toContain(cluster.process(2).group.leader);
});

test("links of 100 kbit/s carry a value that takes seconds, and connect again after a cut", async () => {
  const { world, network, problemsAt, changes, write } = await start();
  network.msPerKilobyte = 80;
  const before = changes(NODES);
  expect(await write([2], 30_000)).toBeGreaterThan(5000);
  await world.runFor(12_000);
  expect(changes(NODES)).toEqual(before);

  for (const [from, to] of linksOf(3, "sends")) network.cut(from, to);
  await world.runFor(3000);
  expect(problemsAt(1).filter(({ text }) => text.includes("large packets"))).toEqual([]);
  network.healAll();
  await world.runFor(15_000);
  expect(NODES.flatMap(problemsAt)).toEqual([]);
});
