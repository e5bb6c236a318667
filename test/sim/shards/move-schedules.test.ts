// Schedules that break simpler versions of a move. Each must pass, and must fail with the canary that takes its rule away.
import { SLOT_COUNT } from "../../../src/base/primitives/index";
import { KeySet } from "../../../src/database/routing/index";
import { FIRST_TIME, KeyLock } from "../../../src/database/kv/index";
import { Space } from "../../../src/storage/engine/index";
import { around } from "../hooks";
import { MOVE_CANARIES } from "./move-canaries";
import { ScriptedCluster } from "./scripted-cluster";
import { LISTS, STRINGS } from "./shard-keys";

/** They lie in group 2. The tests move them to group 3. */
const [KEY, LIST] = [STRINGS[1]!, LISTS[1]!];
const COUNT = "return(redis.call('DBSIZE'))";

function schedule(name: string, canary: RegExp, run: (cluster: ScriptedCluster) => Promise<void>): void {
  test(name, async () => {
    await run(await ScriptedCluster.start());
    const { sabotage } = MOVE_CANARIES.find((each) => canary.test(each.name))!;
    await expect(run(await ScriptedCluster.start(sabotage))).rejects.toThrow();
  });
}

schedule(
  "a source answers no read once its target can acknowledge a write",
  /until Release is applied/,
  async (cluster) => {
    await cluster.send(2, `SET ${KEY} 1`);
    await cluster.move(KEY, 3);
    await cluster.stopAt("own");
    cluster.held.clear();
    await cluster.world.runFor(30);
    expect(await cluster.send(3, `SET ${KEY} 2`)).toBe("OK");
    expect(await cluster.send(2, `GET ${KEY}`)).toBe("2");
  },
);

schedule("a Begin that arrives after Release wipes nothing", /late Begin/, async (cluster) => {
  await cluster.send(2, `SET ${KEY} 1`);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("own");
  await cluster.repeat(cluster.sent.find(([{ name }]) => name === "begin")!);
  cluster.held.clear();
  await cluster.ended(job);
  expect(await cluster.send(1, `EVAL ${COUNT} 0`)).toBe(":1");
});

schedule("a repeated chunk overwrites no later write", /any position/, async (cluster) => {
  await cluster.send(2, `SET ${KEY} 1`);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("validate");
  await cluster.send(2, `SET ${KEY} 2`);
  await cluster.stopAt("own");
  await cluster.repeat(cluster.sent.find(([{ name }]) => name === "chunk")!);
  cluster.held.clear();
  await cluster.ended(job);
  expect(await cluster.send(1, `GET ${KEY}`)).toBe("2");
});

schedule("no page is older than a deletion that was sent before it", /are applied/, async (cluster) => {
  const { world } = cluster;
  await cluster.send(2, `SET ${KEY} 1`);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("begin");
  // The source applies slowly.
  const { storage } = cluster.process(2);
  const submitApply = storage.submitApply.bind(storage);
  const late: Parameters<typeof submitApply>[] = [];
  storage.submitApply = (...range): void => void late.push(range);
  await cluster.send(2, `DEL ${KEY}`);
  cluster.held.clear();
  await world.runFor(300);
  storage.submitApply = submitApply;
  for (const range of late) submitApply(...range);
  await cluster.ended(job);
  expect(await cluster.send(1, `GET ${KEY}`)).toBe("nil");
});

schedule("the target's sweeper leaves arriving elements alone", /sweeps keys/, async (cluster) => {
  const value = "x".repeat(2_200_000);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("validate");
  // The chunks of a long string come before its header.
  cluster.isHeld = (body): boolean => body[2] === Space.header;
  await cluster.send(2, `SET ${KEY} ${value}`);
  await cluster.world.runFor(2500);
  cluster.isHeld = (): boolean => false;
  cluster.held.clear();
  await cluster.ended(job);
  expect(await cluster.send(1, `GET ${KEY}`)).toBe(value);
});

schedule("a transaction that has its OK ends before Release", /ignores prepared/, async (cluster) => {
  // No group hears of the commit. Only recovery ends it, after a second.
  for (const node of [1, 2, 3]) {
    const { router } = cluster.process(node).transactions;
    around(router, "serve", (serve, group, message, done) =>
      message.kind === "commit" ? undefined : serve(group, message, done),
    );
  }
  expect(await cluster.send(1, `MSET ${STRINGS[0]} 1 ${KEY} 1`)).toBe("OK");
  await cluster.ended(await cluster.move(KEY, 3));
  expect(await cluster.send(1, `GET ${KEY}`)).toBe("1");
});

schedule(
  "FLUSHALL reaches a group that its coordinator has not heard of",
  /leave out a new group/,
  async (cluster) => {
    await cluster.send(2, ...STRINGS.map((key) => `SET ${key} 1`));
    const { shards } = cluster.process(3);
    const engine = shards.routes;
    const change = engine.change.bind(engine);
    engine.change = (): void => undefined;
    await cluster.ended(await cluster.submit({ kind: "split", shard: 1 }));
    await cluster.ended(await cluster.move(KEY, 4));
    const flush = cluster.begin(3, "FLUSHALL");
    await cluster.world.runFor(300);
    engine.change = change;
    shards["readAtIndex"] = -1;
    expect(await flush.reply()).toBe("OK");
    expect(await cluster.send(1, `GET ${KEY}`)).toBe("nil");
  },
);

schedule("a key that has expired by the source's clock stays expired", /raise its clock/, async (cluster) => {
  cluster.process(2).assembled.shards.groups.expires = false;
  await cluster.send(2, `SET ${KEY} 1 PX 6000`);
  const { hlc } = cluster.process(2).replicas[1]!.evaluator;
  // A shard that is more than ten seconds ahead gives no keys away.
  hlc.observe(hlc.nowMs() + 9000, 0);
  // This logs the time, and deletes nothing.
  await cluster.send(2, `SET ${LIST} 1`);
  await cluster.ended(await cluster.move(KEY, 3));
  expect(await cluster.send(1, `GET ${KEY}`)).toBe("nil");
});

schedule(
  "a key that was deleted while its slot was away does not come back",
  /cached rows/,
  async (cluster) => {
    expect(await cluster.send(2, `SET ${KEY} 1`, `GET ${KEY}`)).toBe("1");
    await cluster.ended(await cluster.move(KEY, 3));
    await cluster.send(2, `DEL ${KEY}`);
    await cluster.ended(await cluster.move(KEY, 2));
    expect(await cluster.send(2, `GET ${KEY}`)).toBe("nil");
  },
);

schedule("a transaction counts each key once, in every phase", /see the rows/, async (cluster) => {
  await cluster.send(2, `SET ${KEY} 1`);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("validate");
  // The target still has the key.
  cluster.isHeld = (operations): boolean => operations.length > 0;
  expect(await cluster.send(2, `DEL ${KEY}`)).toBe(":1");
  expect(await cluster.send(1, `EVAL ${COUNT} 0`)).toBe(":0");
  cluster.isHeld = (): boolean => false;
  await cluster.send(2, `SET ${KEY} 2`);
  await cluster.stopAt("own");
  const count = cluster.begin(1, `EVAL ${COUNT} 0`);
  await cluster.world.runFor(200);
  cluster.held.clear();
  expect(await count.reply()).toBe(":1");
  await cluster.ended(job);
});

schedule("waiting clients follow their key", /waiting clients/, async (cluster) => {
  const waiting = [1, 2].map((node) => cluster.begin(node, `BLPOP ${LIST} 0`));
  await cluster.ended(await cluster.move(LIST, 3));
  await cluster.send(3, `RPUSH ${LIST} a a`);
  await cluster.world.runFor(200);
  expect(waiting.map(({ isAnswered }) => isAnswered)).toEqual([true, true]);
});

test("clients reach the new owner while the catalog cannot change", async () => {
  const cluster = await ScriptedCluster.start();
  await cluster.send(2, `SET ${KEY} 1`);
  await cluster.move(KEY, 3);
  await cluster.stopAt("validate");
  cluster.held.clear();
  cluster.held.add("drive");
  await cluster.world.runFor(5000);
  expect(cluster.world.groupOf(KEY)).toBe(2);
  expect(cluster.sent.some(([{ name }]) => name === "own")).toBe(true);
  for (const node of [1, 2, 3]) expect(await cluster.send(node, `INCR ${KEY}`)).toBe(`:${node + 1}`);
});

describe.each(["begin", "chunk", "validate", "own", "end"] as const)("at %s", (name) => {
  test.each([1, 2, 3])("a job goes on after node %i has lost its power", async (node) => {
    const cluster = await ScriptedCluster.start();
    await cluster.send(2, `SET ${KEY} 1`);
    const job = await cluster.move(KEY, 3);
    await cluster.stopAt(name);
    cluster.world.nodes[node - 1]!.crash("powerLoss");
    cluster.held.clear();
    expect((await cluster.ended(job)).state).toBe("done");
    expect(await cluster.send((node % 3) + 1, `INCR ${KEY}`)).toBe(":2");
  });
});

test("a paused job hands nothing over, a cancelled one leaves the keys, and a rollback brings them back", async () => {
  const cluster = await ScriptedCluster.start();
  const { jobs } = cluster.process(1).cluster;
  await cluster.send(2, `SET ${KEY} 1`);
  const paused = await cluster.move(KEY, 3);
  await cluster.stopAt("chunk");
  await cluster.until(jobs.steer(paused, "pause"));
  await cluster.world.runFor(100);
  cluster.held.clear();
  await cluster.world.runFor(2000);
  expect(cluster.sent.some(([{ name }]) => name === "own")).toBe(false);
  await cluster.until(jobs.steer(paused, "cancel"));
  expect(await cluster.ended(paused)).toMatchObject({ state: "cancelled", moved: [] });
  expect(await cluster.until(jobs.steer(paused, "run"))).toMatchObject({
    refusal: { reason: `Job ${paused} has ended.` },
  });

  const merge = await cluster.submit({ kind: "merge", shard: 2, into: 3 });
  await cluster.ended(merge);
  expect(cluster.world.groupOf(KEY)).toBe(3);
  expect(await cluster.ended(await cluster.submit({ kind: "rollback", job: merge }))).toMatchObject({
    state: "done",
    adds: 4,
  });
  expect([cluster.world.groupOf(KEY), await cluster.send(1, `GET ${KEY}`)]).toEqual([4, "1"]);
});

test("imported rows invalidate no client's cache", async () => {
  const cluster = await ScriptedCluster.start();
  const changed: string[] = [];
  const listener = {
    changed: (key: string) => void changed.push(key),
    allChanged: () => void changed.push("all"),
    told: () => undefined,
  };
  cluster.process(1).replicas[2]!.evaluator.leadership.listenToChanges(listener);
  await cluster.send(2, `SET ${KEY} 1`);
  await cluster.ended(await cluster.move(KEY, 3));
  expect(changed).toEqual([]);
  await cluster.send(2, `SET ${KEY} 2`);
  await cluster.world.runFor(200);
  expect(changed).toEqual([KEY]);
});

test("a lock that lasts does not let a waiting cutover stop other transactions", async () => {
  const cluster = await ScriptedCluster.start();
  const { locks } = cluster.process(2).replicas[1]!.evaluator;
  const attempt = { started: FIRST_TIME, age: FIRST_TIME, node: 1, process: 1, number: 1 };
  const lock = new KeyLock({ attempt, keys: [], locksAll: false, expiresMs: 0 });
  locks.add(lock);
  const job = await cluster.move(KEY, 3);
  await cluster.world.runUntil("the cutover waits", () => locks.isNoneAwaited);
  expect(await cluster.send(1, `MSET ${STRINGS[0]} 1 ${KEY} 1`)).toBe("OK");
  locks.end(lock);
  expect((await cluster.ended(job)).state).toBe("done");
});

test("a job waits while its target is short of disk space", async () => {
  const cluster = await ScriptedCluster.start();
  const { jobs } = cluster.process(1).cluster;
  Object.assign(jobs["options"], { isShort: (group: number) => group === 3 });
  const job = await cluster.move(KEY, 3);
  await cluster.world.runFor(2000);
  expect([jobs.waitsForSpace(job), cluster.world.groupOf(KEY)]).toEqual([true, 2]);
  Object.assign(jobs["options"], { isShort: () => false });
  expect((await cluster.ended(job)).state).toBe("done");
});

test("a target whose leader has taken no chunk drops its cache, too, when the keys come back", async () => {
  const cluster = await ScriptedCluster.start();
  await cluster.send(2, `SET ${KEY} 1`);
  const job = await cluster.move(KEY, 3);
  await cluster.stopAt("own");
  cluster.process(3).replicas[2]!.group.transferLeadership(2);
  await cluster.world.runUntil("node 2 leads", () => cluster.leaderOf(3)?.node.nodeId === 2);
  // Otherwise the leaders would be spread again.
  for (const node of [1, 2, 3])
    for (const { group } of cluster.process(node).replicas) group.transferLeadership = () => false;
  cluster.held.clear();
  await cluster.ended(job);
  expect(await cluster.send(2, `INCR ${KEY}`, `GET ${KEY}`)).toBe("2");
  await cluster.ended(await cluster.move(KEY, 1));
  await cluster.send(2, `SET ${KEY} 3`);
  await cluster.ended(await cluster.move(KEY, 3));
  expect(await cluster.send(2, `GET ${KEY}`)).toBe("3");
});

test("a group is not removed before its last move has ended", async () => {
  const cluster = await ScriptedCluster.start();
  const job = await cluster.submit({ kind: "move", shard: 3, keys: KeySet.ofSlots(0, SLOT_COUNT) });
  await cluster.stopAt("end");
  await cluster.stopAt("drive");
  await cluster.stopAt("end");
  const removal = await cluster.until(cluster.process(1).peers.administered.shards.remove(2));
  expect(removal).toMatchObject({ refusal: { reason: expect.stringContaining("A job moves keys") } });
  cluster.held.clear();
  expect((await cluster.ended(job)).state).toBe("done");
});

test("a split that cannot ask its shard can be cancelled", async () => {
  const cluster = await ScriptedCluster.start();
  await cluster.ended(await cluster.submit({ kind: "move", shard: 3, keys: KeySet.ofOrdered("", "") }));
  cluster.held.add("findMiddle");
  const stuck = await cluster.submit({ kind: "split", shard: 3 });
  await cluster.world.runFor(300);
  await cluster.until(cluster.process(1).cluster.jobs.steer(stuck, "cancel"));
  expect((await cluster.ended(stuck)).state).toBe("cancelled");
});

test("a merged group keeps its receipts only while a node may ask for them", async () => {
  const cluster = await ScriptedCluster.start();
  const { jobs } = cluster.process(1).cluster;
  const { forwarder } = cluster.process(3).cluster;
  await cluster.send(3, `SET ${KEY} 1`);
  const awaits = jest.spyOn(forwarder, "awaits").mockImplementation((group) => group === 2);
  const merge = await cluster.submit({ kind: "merge", shard: 2, into: 3 });
  const hasEnded = (): boolean => jobs.list().find(({ id }) => id === merge)?.endedMs !== undefined;
  await cluster.world.runFor(8000);
  expect([cluster.world.groupOf(KEY), hasEnded()]).toEqual([3, false]);
  awaits.mockRestore();
  await cluster.world.runFor(8000);
  expect(hasEnded()).toBe(true);
});
