// One disk of three gets stuck or slow, in every way. The other nodes go on, and their clients get no error.
import { problemsOf } from "../../../src/cluster/control/index";
import { MessageType } from "../../../src/raft/core/index";
import { STALLS } from "../cluster/nodes/storage-threads";
import { around } from "../hooks";
import { ScriptedCluster } from "./scripted-cluster";

const SLOW = "node 1 has a disk that is much slower than the others";

async function start() {
  const cluster = await ScriptedCluster.start();
  const { world } = cluster;
  for (const { pace } of world.nodes) Object.assign(pace, { syncMs: 1, loadMs: 0.2 });
  const names = Array.from({ length: 50 }, (_, at) => `key${at}`);
  const keys = [1, 2, 3].map((group) => names.find((key) => world.groupOf(key) === group)!);
  await world.runFor(2000);
  let count = 0;
  /** Both other nodes count in every shard, and write to all shards at once. Returns how long that has taken. */
  const work = async () => {
    const begunMs = world.agenda.nowMs;
    count += 2;
    const counting = [2, 3].flatMap((node) => keys.map((key) => cluster.begin(node, `INCR ${key}`)));
    const setting = cluster.begin(2, `MSET ${keys.map((key) => `{${key}}x ${count}`).join(" ")}`);
    const reading = cluster.begin(3, `EXISTS ${keys.map((key) => `{${key}}none`).join(" ")}`);
    for (const each of counting) expect([`:${count - 1}`, `:${count}`]).toContain(await each.reply());
    expect([await setting.reply(), await reading.reply()]).toEqual(["OK", ":0"]);
    return world.agenda.nowMs - begunMs;
  };
  const workFor = async (ms: number) => {
    for (const endMs = world.agenda.nowMs + ms; world.agenda.nowMs < endMs; await world.runFor(100))
      await work();
  };
  const leaders = () => [1, 2, 3].map((group) => cluster.leaderOf(group)?.node.nodeId);
  const terms = () => cluster.process(2).replicas.map(({ group }) => group.term);
  const problems = () => problemsOf(cluster.process(2).cluster.balancing.picture()!).map(({ text }) => text);
  return { cluster, world, keys, work, workFor, leaders, terms, problems, pace: world.nodes[0]!.pace };
}

test.each(Object.entries(STALLS))(
  "when %s of a leader get stuck, others lead within five seconds",
  async (_, stuck) => {
    const { cluster, world, keys, work, workFor, leaders, problems, pace } = await start();
    await work();
    pace.stuck = stuck;
    const stuckMs = world.agenda.nowMs;
    await workFor(4000);
    expect(world.agenda.nowMs - stuckMs).toBeLessThan(5000);
    expect(leaders()).not.toContain(1);
    expect(await work()).toBeLessThan(200);
    expect(problems()).toContain(SLOW);

    await workFor(3000);
    expect(problems()).toContain("node 1 has a disk that does not answer");
    expect(cluster.process(1).assembled.whyNotReady()).toBe("this node's disk does not answer");
    expect(await cluster.send(1, `SET {${keys[0]}}own forwarded`)).toBe("OK");

    pace.stuck = [];
    await workFor(8000);
    expect(problems()).toEqual([]);
  },
);

test("a stuck node that is elected for its log makes way once another node has that log", async () => {
  const { cluster, world, keys, pace } = await start();
  pace.stuck = STALLS["the data's files"];
  await cluster.send(2, `SET ${keys[1]} 1`);
  await world.runFor(4000);
  world.nodes[2]!.crash("kill");
  await cluster.send(2, `SET ${keys[1]} 2`);
  // Node 3 lacks that write, and node 2 must not lead with its wrong clock.
  world.nodes[1]!.crash("kill");
  world.nodes[1]!.clock.offsetMs = -3000;
  for (const node of world.nodes) world.startLater(node, 0);
  await world.runFor(9000);
  expect(cluster.leaderOf(2)?.node.nodeId).toBe(3);
});

test.each([1, 2])(
  "a stuck node that has led in vain lets a node try whose clock is wrong, and whose ticks take %i times as long",
  async (slowness) => {
    const { cluster, world, keys } = await start();
    let [slowNode, ticks] = [0, 0];
    for (const node of [1, 2]) {
      around(cluster.process(node).host["ticker"]["options"], "tick", (tick) => {
        if (node !== slowNode || ++ticks % slowness === 0) tick();
      });
    }
    for (const [stuck, wrong] of [
      [1, 2],
      [2, 1],
    ] as const) {
      const [{ pace }, { clock }] = [world.nodes[stuck - 1]!, world.nodes[wrong - 1]!];
      world.nodes[2]!.crash("kill");
      await cluster.send(2, `SET ${keys[1]} 1`);
      pace.stuck = STALLS["the data's files"];
      // Node 3 could only catch up by a snapshot, which the stuck node cannot send.
      around(cluster.process(stuck).host["outbox"], "collect", (collect, group, message) => {
        if (message.to !== 3 || message.type !== MessageType.app || clock.offsetMs === 0)
          collect(group, message);
      });
      clock.offsetMs = 1000;
      slowNode = wrong;
      world.startLater(world.nodes[2]!, 0);
      await world.runFor(15_000);
      expect([wrong, 3]).toContain(cluster.leaderOf(2)?.node.nodeId);
      pace.stuck = [];
      clock.offsetMs = 0;
      await world.runFor(30_000);
      cluster.leaderOf(2)!.group.transferLeadership(wrong);
      await world.runFor(500);
    }
  },
);

test("a write does not wait for its leader's sync", async () => {
  const { cluster, world, keys, leaders, pace } = await start();
  pace.stuck = ["sync"];
  const stuckMs = world.agenda.nowMs;
  for (const node of [1, 2, 3]) expect(await cluster.send(node, `INCR ${keys[0]}`)).toBe(`:${node}`);
  expect(world.agenda.nowMs - stuckMs).toBeLessThan(500);
  expect(leaders()[0]).toBe(1);
  world.nodes[0]!.crash("powerLoss");
  expect(await cluster.send(2, `INCR ${keys[0]}`)).toBe(":4");
});

test("a slow disk is found on an idle node, which then gets no leadership", async () => {
  const { cluster, world, leaders, problems, pace } = await start();
  pace.syncMs = 100;
  await world.runFor(5000);
  // Its copies lag for a moment after their handover.
  await world.runUntil("node 1 has caught up", () => problems().length < 2, 2000);
  expect(problems()).toEqual([SLOW]);
  expect(leaders()).not.toContain(1);
  const { group } = cluster.leaderOf(1)!;
  expect([group.report().slowVoters, group.transferLeadership(1)]).toEqual([[1], false]);
});

test.each([
  ["slow", { syncMs: 300 }],
  ["very slow", { syncMs: 3000 }],
  ["stuck", { stuck: STALLS.everything }],
])("if all disks are %s, leaders stay, and no node exits", async (_, change) => {
  const { cluster, world, keys, terms, problems } = await start();
  const before = terms();
  for (const { pace } of world.nodes) Object.assign(pace, change);
  const counting = cluster.begin(2, `INCR ${keys[0]}`);
  await world.runFor(70_000);
  expect(problems().filter((text) => text.includes("slower"))).toEqual([]);
  for (const { pace } of world.nodes) Object.assign(pace, { syncMs: 1, stuck: [] });
  expect(await counting.reply()).toBe(":1");
  expect(terms()).toEqual(before);
});

test("a slow node leads if no other one can", async () => {
  const { cluster, world, keys, leaders, pace } = await start();
  pace.syncMs = 60;
  await world.runUntil("node 1 has handed over", () => ![1, undefined].includes(leaders()[0]), 6000);
  const leader = world.nodes[leaders()[0]! - 1]!;
  const other = world.nodes.find((node) => node !== leader && node.nodeId !== 1)!;
  other.crash("kill");
  expect(await cluster.send(1, `INCR ${keys[0]}`)).toBe(":1");
  leader.crash("kill");
  world.startLater(other, 0);
  expect(await cluster.send(1, `INCR ${keys[0]}`)).toBe(":2");
});

test("a leader is elected although every sync takes longer than an election timeout", async () => {
  const { cluster, world, keys, leaders } = await start();
  for (const { pace } of world.nodes) pace.syncMs = 1000;
  await world.runFor(5000);
  world.nodes[0]!.crash("kill");
  await world.runUntil("shard 1 has a leader", () => leaders()[0] !== undefined, 30_000);
  expect(await cluster.send(2, `INCR ${keys[0]}`)).toBe(":1");
});

test("a node whose disk stays stuck exits after a minute", async () => {
  const { cluster, world, pace } = await start();
  const fail = jest.spyOn(cluster.process(1).assembled, "fail").mockImplementation(() => undefined);
  pace.stuck = STALLS.syncs;
  await world.runFor(55_000);
  expect(fail).not.toHaveBeenCalled();
  await world.runFor(10_000);
  expect(fail.mock.calls).toMatchObject([[{ code: "DISK_STUCK" }]]);
});
