// Wall clocks that are wrong by a year: on one machine, on most of them, and the way back.
import { ERA_MS, SeededRandom, timeInEra } from "../../../src/base/primitives/index";
import { problemsOf } from "../../../src/cluster/control/index";
import { tableRequest } from "../../unit/protocols/dynamodb/table-cluster";
import { ScriptedCluster } from "./scripted-cluster";
import { TableClients } from "./table-clients";

const YEAR_MS = 365 * 86_400_000;

/** A key in each of the shards 1, 2 and 3. */
function keysOf({ world }: ScriptedCluster, prefix: string): string[] {
  const names = Array.from({ length: 50 }, (_, at) => `${prefix}${at}`);
  return [1, 2, 3].map((group) => names.find((key) => world.groupOf(key) === group)!);
}

async function withSessions() {
  const cluster = await ScriptedCluster.start();
  const sessions = keysOf(cluster, "session");
  for (const key of sessions) await cluster.send(1, `SET ${key} x EX 3600`);
  const leap = (ms: number, ...nodes: number[]) => {
    for (const node of nodes) cluster.world.nodes[node - 1]!.clock.leapMs = ms;
  };
  const problems = () => problemsOf(cluster.process(2).cluster.balancing.picture()!);
  return { cluster, sessions, leap, problems, world: cluster.world };
}

/** How many of three keys with half a second to live exist after a second. */
async function survivors(cluster: ScriptedCluster): Promise<string | undefined> {
  const keys = keysOf(cluster, "short");
  for (const key of keys) await cluster.send(2, `SET ${key} x PX 500`);
  await cluster.world.runFor(1000);
  const replies = [];
  for (const key of keys) replies.push(await cluster.send(2, `EXISTS ${key}`));
  return replies.join();
}

test.each([YEAR_MS, -YEAR_MS])("a leader's clock that is off by %d ms changes no expiry", async (ms) => {
  const { cluster, world, sessions, leap, problems } = await withSessions();
  leap(ms, 1);
  expect(await cluster.send(1, `MSET ${keysOf(cluster, "tick").join(" 1 ")} 1`)).toBe("OK");
  await world.runFor(70_000);
  expect(cluster.leaderOf(1)?.node.nodeId).not.toBe(1);
  expect(problems().map(({ state, text }) => [state, text])).toEqual([
    ["degraded", "node 1 has a wrong clock"],
  ]);
  expect(await cluster.send(1, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
  expect(await survivors(cluster)).toBe(":0,:0,:0");
  leap(0, 1);
  await world.runFor(2000);
  expect(problems()).toEqual([]);
});

test("a node that starts with a wrong clock takes the time of the majority before it leads", async () => {
  const { cluster, world, sessions, leap } = await withSessions();
  leap(YEAR_MS, 1);
  for (const node of world.nodes) node.crash("kill");
  for (const node of [1, 2]) world.startLater(world.nodes[node - 1]!, 0);
  await world.runFor(3000);
  expect([1, 2, 3].map((group) => cluster.leaderOf(group))).toEqual([undefined, undefined, undefined]);
  world.startLater(world.nodes[2]!, 0);
  await world.runFor(3000);
  const [one, two] = [1, 2].map((node) => cluster.process(node).host.time.wallMs());
  expect(Math.abs(one! - two!)).toBeLessThan(500);
  expect(await cluster.send(1, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
});

test.each([2000, -2000, 7_200_000, YEAR_MS, -YEAR_MS])(
  "after a power cut, a bare majority serves with a clock that is off by %d ms, and no key expires too soon",
  async (ms) => {
    const { cluster, world, sessions, leap, problems } = await withSessions();
    for (const node of world.nodes) node.crash("powerLoss");
    leap(ms, 2);
    for (const node of [1, 2]) world.startLater(world.nodes[node - 1]!, 0);
    await world.runFor(6000);
    for (const node of [1, 2]) {
      expect(await cluster.send(node, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
      const aheadMs = cluster.process(node).host.time.wallMs() - world.nodes[0]!.clock.wallMs();
      expect(aheadMs).toBeLessThan(500);
      expect(aheadMs).toBeGreaterThan(-6000);
    }
    expect(await survivors(cluster)).toBe(":0,:0,:0");
    expect(problems().map(({ text }) => text)).toContain("2 nodes find no majority of clocks that agree");

    world.startLater(world.nodes[2]!, 0);
    await world.runFor(8000);
    expect(problems().map(({ text }) => text)).toEqual(["node 2 has a wrong clock"]);
    expect(await cluster.send(1, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
  },
);

test.each([YEAR_MS, -YEAR_MS])(
  "in a bare majority, a node that starts %d ms off takes the time of the other",
  async (ms) => {
    const { cluster, world, leap } = await withSessions();
    await world.runFor(20_000);
    for (const node of [1, 3]) world.nodes[node - 1]!.crash("kill");
    leap(ms, 3);
    world.startLater(world.nodes[2]!, 0);
    await world.runFor(4000);
    const [two, three] = [2, 3].map((node) => cluster.process(node).host.time.wallMs());
    expect(Math.abs(two! - three!)).toBeLessThan(500);
  },
);

test("three clocks that all differ stop no cluster, neither while it runs nor after a restart", async () => {
  const { cluster, world, sessions, leap } = await withSessions();
  leap(YEAR_MS, 1);
  leap(-YEAR_MS, 3);
  await world.runFor(7000);
  expect(await survivors(cluster)).toBe(":0,:0,:0");
  for (const node of world.nodes) node.crash("kill");
  for (const node of world.nodes) world.startLater(node, 0);
  await world.runFor(6000);
  expect(await survivors(cluster)).toBe(":0,:0,:0");
  expect(await cluster.send(1, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
});

test.each([YEAR_MS, -YEAR_MS])("a node that starts %d ms off skips no record of a stream", async (ms) => {
  const { cluster, world, leap } = await withSessions();
  const random = new SeededRandom(1);
  jest.spyOn(random, "pick").mockImplementation((nodes) => nodes[2]!);
  const clients = new TableClients(world, random);
  const call = (action: string, request: object) => cluster.until(clients.persist(action, request));
  /** The node hears no other clock during the first second. */
  const restart = async () => {
    world.nodes[2]!.crash("kill");
    world.startLater(world.nodes[2]!, 0);
    await world.runUntil("node 3 runs", () => world.nodes[2]!.process !== undefined);
    const confirming = jest.spyOn(cluster.process(3).host.time, "confirm").mockReturnValue();
    world.agenda.after(1000, () => void confirming.mockRestore());
  };
  leap(ms, 3);

  await restart();
  const StreamSpecification = { StreamEnabled: true, StreamViewType: "KEYS_ONLY" };
  const created = await call("CreateTable", { ...tableRequest("things", "pk:S"), StreamSpecification });
  const { CreationDateTime, LatestStreamArn: StreamArn } = created["TableDescription"] as Record<
    string,
    number
  >;
  expect(Math.abs(CreationDateTime! * 1000 - cluster.process(1).host.time.wallMs())).toBeLessThan(5000);
  await call("PutItem", { TableName: "things", Item: { pk: { S: "one" } } });
  const { StreamDescription } = await call("DescribeStream", { StreamArn });

  const records = [];
  for (const { ShardId } of (StreamDescription as { Shards: { ShardId: string }[] }).Shards) {
    await restart();
    const start = { StreamArn, ShardId, ShardIteratorType: "TRIM_HORIZON" };
    const { ShardIterator } = await call("GetShardIterator", start);
    await restart();
    records.push(...((await call("GetRecords", { ShardIterator }))["Records"] as object[]));
  }
  expect(records).toMatchObject([{ eventName: "INSERT" }]);
});

test("the balancer hands no shard to a node whose clock is wrong", async () => {
  const { cluster, world, leap } = await withSessions();
  await cluster.until(
    cluster.process(1).cluster.balancing["settings"].change((before) => ({ ...before, mode: "on" })),
  );
  leap(YEAR_MS, 3);
  await world.runFor(5000);
  const terms = () => cluster.process(1).replicas.map(({ group }) => group.status.term);
  const before = terms();
  await world.runFor(60_000);
  expect(terms()).toEqual(before);
});

test("a bad second on all machines changes nothing", async () => {
  const { cluster, world, sessions, leap } = await withSessions();
  leap(YEAR_MS, 1, 2, 3);
  await world.runFor(1000);
  leap(0, 1, 2, 3);
  await world.runFor(7000);
  expect(await cluster.send(1, `EXISTS ${sessions.join(" ")}`)).toBe(":3");
});

test("after most clocks were ahead, health names the reset, which lets keys expire and keeps the order of timestamps", async () => {
  const { cluster, world, leap, problems } = await withSessions();
  leap(YEAR_MS, 1, 2, 3);
  await world.runFor(7000);
  await cluster.send(1, `MSET ${keysOf(cluster, "tick").join(" 1 ")} 1`);
  leap(0, 1, 2, 3);
  await world.runFor(8000);
  expect(await survivors(cluster)).toBe(":1,:1,:1");
  expect(problems()).toEqual([
    {
      state: "unhealthy",
      text: "3 shards have a time that is far ahead",
      nextStep: expect.stringContaining("basalt time reset"),
    },
  ]);
  const before = cluster.process(1).evaluator.hlc.read().ms;

  const reset = () => cluster.until(cluster.process(3).cluster.management.resetTime());
  expect(await reset()).toEqual({ value: [1, 2, 3] });
  expect(problems()).toEqual([]);
  expect(await survivors(cluster)).toBe(":0,:0,:0");
  expect(await reset()).toEqual({ value: [] });

  for (const node of world.nodes) node.crash("powerLoss");
  for (const node of world.nodes) world.startLater(node, 0);
  await world.runFor(3000);
  expect(await survivors(cluster)).toBe(":0,:0,:0");
  const { evaluator, host, assembled } = cluster.leaderOf(1)!;
  const [after, nowMs] = [evaluator.hlc.read().ms, host.time.wallMs()];
  expect(after).toBeGreaterThan(before);
  expect(Math.abs(timeInEra(after) - nowMs)).toBeLessThan(500);
  // Records of streams and of the audit log from before the reset are kept for their usual time.
  expect([nowMs - 86_400_000, nowMs].map((ms) => assembled.shards.times.stampAt(ms) - ms)).toEqual([
    0,
    ERA_MS,
  ]);
});

test("a shard whose time is far ahead passes it to no other: not by a transaction, and not by a move", async () => {
  const { cluster, world, sessions } = await withSessions();
  const [, ofSecond, ofThird] = keysOf(cluster, "key");
  const { evaluator } = cluster.process(2).replicas.find(({ group }) => group.id === 2)!;
  evaluator.hlc.observe(evaluator.hlc.read().ms + YEAR_MS, 0);
  await cluster.send(2, `SET ${ofSecond} x`);
  // The history keeps no reply for a command that has not run.
  expect(await cluster.send(1, `COPY ${ofSecond} ${ofThird}`)).toBeUndefined();
  expect(await cluster.send(1, `EXISTS ${ofThird}`)).toBe(":0");
  expect(await cluster.ended(await cluster.move(ofSecond!, 3))).toMatchObject({ state: "failed" });
  expect(await cluster.send(1, `EXISTS ${sessions[0]} ${sessions[2]}`)).toBe(":2");

  expect(await cluster.until(cluster.process(1).cluster.management.resetTime())).toEqual({ value: [2] });
  await world.runFor(1000);
  expect(await cluster.send(1, `COPY ${ofSecond} ${ofThird}`)).toBe(":1");
  expect(await cluster.send(1, `EXISTS ${sessions[0]} ${sessions[2]}`)).toBe(":2");
});

test("a move to a shard whose time is far ahead waits for the reset, because no archive could order its steps", async () => {
  const { cluster, world } = await withSessions();
  const [, ofSecond, ofThird] = keysOf(cluster, "key");
  const { evaluator } = cluster.process(3).replicas.find(({ group }) => group.id === 3)!;
  evaluator.hlc.observe(evaluator.hlc.read().ms + YEAR_MS, 0);
  await cluster.send(3, `SET ${ofThird} x`);
  const job = await cluster.move(ofSecond!, 3);
  await world.runFor(5000);
  expect(world.groupOf(ofSecond!)).toBe(2);
  expect(await cluster.send(1, `SET ${ofSecond} x`)).toBe("OK");

  await cluster.until(cluster.process(1).cluster.management.resetTime());
  await cluster.ended(job);
  expect([world.groupOf(ofSecond!), await cluster.send(1, `GET ${ofSecond}`)]).toEqual([3, "x"]);
});
