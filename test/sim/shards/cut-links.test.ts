// One link of three swallows packets. The real lanes, trunks and relays run over simulated connections.
import { problemsOf } from "../../../src/cluster/control/index";
import { ScriptedCluster } from "./scripted-cluster";

async function start() {
  const cluster = await ScriptedCluster.start(undefined, true);
  const { world } = cluster;
  const names = Array.from({ length: 50 }, (_, at) => `key${at}`);
  const keys = [1, 2, 3].map((group) => names.find((key) => world.groupOf(key) === group)!);
  const problems = () => problemsOf(cluster.process(1).cluster.balancing.picture()!);
  await world.runFor(1000);
  return { cluster, world, keys, problems, network: world["network"] };
}

test.each([
  [1, 2],
  [3, 1],
  [2, 3],
])(
  "with a cut from node %d to node %d, every node serves every shard within two seconds, and each command runs once",
  async (from, to) => {
    const { cluster, world, keys, problems, network } = await start();
    network.cut(from, to);
    const cutMs = world.agenda.nowMs;
    const waiting = [1, 2, 3].flatMap((node) => keys.map((key) => cluster.begin(node, `INCR ${key}`)));
    for (const each of waiting) expect(await each.reply()).toMatch(/^:[123]$/);
    expect(world.agenda.nowMs - cutMs).toBeLessThan(2000);

    await world.runFor(15_000);
    for (const node of [1, 2, 3]) {
      for (const key of keys) expect(await cluster.send(node, `GET ${key}`)).toContain("3");
      expect(await cluster.send(node, `EXISTS ${keys.join(" ")}`)).toBe(":3");
    }
    const [low, high] = [Math.min(from, to), Math.max(from, to)];
    expect(problems()).toEqual([
      {
        state: "degraded",
        text: `node ${high} needs a relay`,
        nextStep: `Repair the network between these nodes: ${low} and ${high}.`,
      },
    ]);

    network.healAll();
    await world.runFor(5000);
    expect(world.processes.flatMap(({ peers }) => peers.relayedNodes)).toEqual([]);
    expect(problems()).toEqual([]);
  },
);

test("a node that starts behind a cut link joins through the third, and finds the direct way when the third is lost", async () => {
  const { cluster, world, keys, network } = await start();
  network.cut(3, 1);
  world.nodes[2]!.crash("kill");
  world.startLater(world.nodes[2]!, 100);
  await world.runUntil("the relay works", () => world.nodes[2]!.process?.peers.isConnected(1) === true, 5000);
  expect(await cluster.send(3, `INCR ${keys[0]}`)).toBe(":1");
  world.nodes[1]!.crash("kill");
  network.healAll();
  expect(await cluster.send(3, `INCR ${keys[0]}`)).toBe(":2");
  expect(cluster.process(3).peers.relayedNodes).toEqual([]);
});
