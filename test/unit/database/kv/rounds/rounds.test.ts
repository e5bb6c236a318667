// Commands and pipelines over several groups that one node leads.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { notReady, readPendingPart } from "../../../../../src/database/kv/index";
import { readOldHeads } from "../../../../../src/database/kv/rounds/round-rows";
import { gatherLeaders, newGatheredCluster } from "../../../protocols/redis/redis-cluster";
import type { RedisCluster } from "../../../protocols/redis/redis-cluster";
import { RedisNode } from "../../../protocols/redis/redis-node";
import { spanningCases } from "../../../protocols/redis/several-groups/spanning-cases";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";

const GROUPS = [1, 2, 3];
const [A, B, C] = GROUPS.map((group) => {
  for (let i = 0; ; i++) if (slotOfString(`k${i}`) % GROUPS.length === group - 1) return `k${i}`;
}) as [string, string, string];
const { data: DATA, cases: CASES } = spanningCases(A, B, C);

/** Counts the transactions that node 1 coordinates from now on. */
const transactionsOf = (cluster: RedisCluster) =>
  jest.spyOn(cluster.node(1).server.coordinator!, "run").mock.calls;

/** From now on, the other nodes get no messages of this group from node 1. Other groups are not disturbed. */
function silence(cluster: RedisCluster, group: number): void {
  cluster.hosts.arrives = (batch) => {
    if (batch.from !== 1) return true;
    Object.assign(batch, {
      messages: batch.messages.filter((each) => each.group !== group),
      pulse: undefined,
    });
    return true;
  };
}

/** Node 1 ends in effect, and the others elect new leaders. */
function loseNode1(cluster: RedisCluster): void {
  cluster.hosts.isolate(1);
  cluster.disconnected.add(1);
  cluster.hosts.arrives = () => true;
  cluster.pass(6 * ELECTION_MS);
}

describe.each([
  ["the same", false],
  ["different", true],
])("with %s physical databases, a command does the same as in one group", (_, differs) => {
  const cluster = newGatheredCluster();
  const [single, client] = [new RedisNode().connect(), cluster.connect(1)];
  if (differs) {
    for (const [at, evaluator] of cluster.node(1).evaluators.entries()) {
      for (let flushes = 0; flushes < at; flushes++) evaluator.beginLatest().bulk.flushDatabases([0, 1]);
      evaluator.finish();
    }
  }
  test.each(Object.keys(CASES))("%s", (name) => {
    for (const words of [...CASES[name]!, ...DATA, ["DEL", A, B, C]])
      expect([words, client.call(...words)]).toEqual([words, single.call(...words)]);
  });
});

test("a command runs once, without a transaction, also if a script names none of its keys", () => {
  const cluster = newGatheredCluster();
  const [client, transactions] = [cluster.connect(1), transactionsOf(cluster)];
  const script = `redis.call('INCR', '${A}') redis.call('RPUSH', '${B}', 1, 2) return redis.call('RPOPLPUSH', '${B}', '${C}')`;
  const runs = jest.spyOn(cluster.node(1).server.scripts, "begin").mock.calls;
  expect(client.call("MSET", A, 1, B, 1, C, 1)).toBe("OK");
  expect(client.call("DEL", B, C)).toBe(2);
  expect(client.call("EVAL", script, 0)).toBe("2");
  expect(runs).toHaveLength(1);
  client.call("WATCH", B);
  for (const words of [["MULTI"], ["INCR", A], ["LLEN", C]]) client.call(...words);
  expect(client.call("EXEC")).toEqual([3, 1]);
  expect(client.call("BLPOP", C, B, 0)).toEqual([C, "2"]);
  expect(transactions).toEqual([]);
});

test("the commands of a turn share one entry in each group, and an end shares the next one", () => {
  const cluster = newGatheredCluster();
  const { host, evaluators } = cluster.node(1);
  for (const { limits } of evaluators) Object.assign(limits, { lingerMs: 5 });
  const clients = [1, 2, 3, 4].map(() => cluster.connect(1));
  const entries = (): number[] => host.groups.map(({ status }) => status.lastIndex);
  const before = entries();
  for (const round of [1, 2, 3]) {
    for (const client of clients) client.send("MSET", A, round, B, round, C, round);
    cluster.settle();
    expect(clients.map((client) => client.taken())).toEqual(clients.map(() => ["OK"]));
    expect(entries()).toEqual(before.map((index) => index + round));
  }
  cluster.pass(4 * TICK_MS);
  for (const group of GROUPS) expect(readPendingPart(cluster.node(1).host.storage, group)).toBeUndefined();
});

test("the row of a leadership goes when all its partners have committed a later round with the group", () => {
  const cluster = newGatheredCluster();
  const client = cluster.connect(1);
  const partnersAfter = (...keys: string[]): unknown[] => {
    client.call("MSET", ...keys.flatMap((key) => [key, 1]));
    cluster.pass(4 * TICK_MS);
    return readOldHeads(cluster.node(3).host.storage, 1).map(({ groups }) => groups.toSorted());
  };
  expect(partnersAfter(A, B, C)).toEqual([[2, 3]]);
  gatherLeaders(cluster, 2);
  // Group 3 might still have to ask about the first leadership.
  expect(partnersAfter(A, B)).toEqual([[2], [2, 3]]);
  expect(partnersAfter(A, C)).toEqual([[2, 3]]);
});

test("the effects of a round count twice while they are in flight", () => {
  const cluster = newGatheredCluster();
  const { evaluator } = cluster.node(1);
  silence(cluster, 1);
  cluster.connect(1).send("MSET", A, "v".repeat(10_000), B, 1);
  cluster.settle();
  expect(evaluator.backpressure.inFlightBytes).toBeGreaterThan(20_000);
  cluster.hosts.arrives = () => true;
  cluster.pass(ELECTION_MS);
  expect(evaluator.backpressure.inFlightBytes).toBe(0);
});

test("effects of several pieces end whole", () => {
  const cluster = newGatheredCluster();
  const value = "v".repeat(60_000);
  const keys = Array.from({ length: 90 }, (_, at) => `{${[A, B][at % 2]!}}${at}`);
  const client = cluster.connect(1);
  for (const { limits } of cluster.node(1).evaluators)
    Object.assign(limits, { lingerMs: 1e6, maxBatchBytes: 1e7 });
  client.sendAll(...keys.map((key) => ["SET", key, value]));
  cluster.settle();
  expect(client.taken()).toHaveLength(keys.length);
  expect(readPendingPart(cluster.node(1).host.storage, 2)?.pieces).toBe(3);
  loseNode1(cluster);
  expect(cluster.connect(2).call("EXISTS", ...keys)).toBe(keys.length);
});

test("a waiting client of a guest is served before the next command", () => {
  const cluster = newGatheredCluster();
  const [worker, client] = [cluster.connect(1), cluster.connect(1)];
  worker.send("BLPOP", B, 0);
  client.sendAll(["RPUSH", A, "job"], ["LMOVE", A, B, "LEFT", "LEFT"], ["LPOP", B]);
  cluster.settle();
  expect([worker.taken(), client.taken()]).toEqual([[[B, "job"]], [1, "job", null]]);
});

describe("while one group cannot commit its part", () => {
  const stuck = (...commands: readonly (readonly (string | number)[])[]) => {
    const cluster = newGatheredCluster();
    const client = cluster.connect(1);
    client.call("MSET", A, "old", B, "old", C, "old");
    cluster.pass(TICK_MS);
    silence(cluster, 1);
    client.sendAll(...commands);
    cluster.settle();
    return { cluster, client };
  };

  test.each<readonly [string, readonly (readonly string[])[]]>([
    ["a command", [["MSET", A, "new", B, "new"]]],
    [
      "a pipeline",
      [
        ["SET", A, "new"],
        ["SET", B, "new"],
      ],
    ],
    [
      "a command that only reads there",
      [["EVAL", "redis.call('GET', KEYS[1]) redis.call('SET', KEYS[2], 'new')", "2", A, B]],
    ],
  ])("%s shows in no group, and is dropped in all if its node is lost", (_, commands) => {
    const { cluster, client } = stuck(...commands);
    expect(client.taken()).toEqual([]);
    expect(cluster.connect(1).call("GET", B)).toBe("old");
    expect(readPendingPart(cluster.node(1).host.storage, 2)).toBeDefined();
    loseNode1(cluster);
    expect(cluster.connect(2).call("MGET", A, B)).toEqual(["old", "old"]);
  });

  test("a write that rests on the round waits, and other groups go on", () => {
    const { cluster } = stuck(["MSET", A, "new", B, "new"]);
    const later = cluster.connect(1);
    later.send("APPEND", B, "!");
    expect(cluster.connect(1).call("SET", C, "free")).toBe("OK");
    expect(later.taken()).toEqual([]);
    cluster.hosts.arrives = () => true;
    cluster.pass(ELECTION_MS);
    expect(later.taken()).toEqual([4]);
  });

  test("the loss of that group alone makes the commands run again, once and in order", () => {
    const { cluster, client } = stuck(
      ["APPEND", A, "1"],
      ["RENAME", A, B],
      ["APPEND", B, "2"],
      ["APPEND", C, "3"],
    );
    cluster.pass(4 * ELECTION_MS);
    cluster.hosts.arrives = () => true;
    cluster.pass(4 * ELECTION_MS);
    expect(client.taken()).toEqual([4, "OK", 5, 4]);
    expect(client.call("MGET", A, B, C)).toEqual([null, "old12", "old3"]);
  });

  test("a read that has seen an uncommitted write keeps later writes of its other keys behind that one", () => {
    const { cluster } = stuck(["SET", A, "new"], ["MGET", A, B]);
    const later = cluster.connect(1);
    later.send("SET", B, "new");
    cluster.settle();
    expect(later.taken()).toEqual([]);
  });
});

test("an acknowledged round survives the loss of its node before any end is logged", () => {
  const cluster = newGatheredCluster();
  for (const { limits } of cluster.node(1).evaluators) Object.assign(limits, { lingerMs: 1e6 });
  expect(cluster.connect(1).call("MSET", A, 1, B, 2, C, 3)).toBe("OK");
  for (const group of GROUPS) expect(readPendingPart(cluster.node(1).host.storage, group)).toBeDefined();
  loseNode1(cluster);
  expect(cluster.connect(3).call("MGET", A, B, C)).toEqual(["1", "2", "3"]);
});

test("a view and a client that caches keys do not wait for an end that lingers", () => {
  const cluster = newGatheredCluster();
  for (const { limits } of cluster.node(1).evaluators) Object.assign(limits, { lingerMs: 1e6 });
  const [client, cache] = [cluster.connect(1), cluster.connect(1)];
  client.call("MSET", A, 1, B, 2);
  expect(client.call("DBSIZE")).toBe(2);
  for (const words of [
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON"],
    ["GET", B],
  ])
    cache.call(...words);
  client.call("MSET", A, 3, B, 4);
  cluster.settle();
  expect(JSON.stringify(cache.taken())).toContain(B);
});

test("a handover waits for the rounds in flight, and fails no command", () => {
  const cluster = newGatheredCluster();
  const { host } = cluster.node(1);
  const [first, second] = [cluster.connect(1), cluster.connect(1)];
  const terms = host.groups.map(({ term }) => term);
  first.send("MSET", A, 1, B, 1);
  host.settle();
  second.sendAll(["INCR", A], ["INCR", B], ["INCR", C]);
  host.groups[1]!.transferLeadership(2);
  cluster.pass(ELECTION_MS);
  expect([first.taken(), second.taken()]).toEqual([["OK"], [2, 2, 1]]);
  expect(host.groups.map(({ leader, term }, at) => [leader, term - terms[at]!])).toEqual([
    [1, 0],
    [2, 1],
    [1, 0],
  ]);
});

test("groups with different voters share no round: a command is a transaction, and a pipeline waits", () => {
  const cluster = newGatheredCluster();
  jest.spyOn(cluster.node(1).host.groups[1]!, "voterNodes", "get").mockReturnValue("1,4,5 ");
  const [client, transactions] = [cluster.connect(1), transactionsOf(cluster)];
  expect(client.call("RPUSH", A, "x")).toBe(1);
  expect(client.call("RENAME", A, B)).toBe("OK");
  expect(transactions).toHaveLength(1);
  cluster.pass(TICK_MS);
  silence(cluster, 1);
  client.sendAll(["SET", A, "first"], ["SET", B, "second"]);
  cluster.settle();
  expect(cluster.connect(1).call("TYPE", B)).toBe("list");
  cluster.hosts.arrives = () => true;
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK", "OK"]);
});

test("without ordered pipelines, a write does not wait for the one before it", () => {
  const cluster = newGatheredCluster({ settings: { ordersPipelines: false } });
  silence(cluster, 1);
  cluster.connect(1).sendAll(["SET", A, "first"], ["SET", B, "second"]);
  cluster.settle();
  expect(cluster.connect(1).call("GET", B)).toBe("second");
});

test.each([
  [["DBSIZE"], 2],
  [["KEYS", B], [B]],
])("%j may follow a forwarded command over several groups", (words, reply) => {
  const cluster = newGatheredCluster();
  const client = cluster.connect(2);
  client.sendAll(["MSET", A, 1, B, 2], words);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual(["OK", reply]);
});

test("subscribers of other nodes hear the events of a round in their order", () => {
  const cluster = newGatheredCluster();
  const [client, subscriber] = [cluster.connect(1), cluster.connect(3)];
  client.call("CONFIG", "SET", "notify-keyspace-events", "E$");
  subscriber.call("SUBSCRIBE", "__keyevent@0__:set");
  client.sendAll(["SET", A, 1], ["SET", B, 1], ["MSET", C, 1, A, 2], ["SET", B, 2]);
  cluster.pass(ELECTION_MS);
  expect(subscriber.taken().map((message) => (message as string[])[2])).toEqual([A, B, C, A, B]);
});

test("a read over several groups can ask for the latest view, but cannot claim all keys", () => {
  const { evaluator, evaluators, server } = newGatheredCluster().node(1);
  evaluator.beginCommitted();
  expect(evaluator.invite(evaluators[1]!, server.placement)).toBe(true);
  const session = evaluator.activeSession;
  expect([session.claimAllKeys(), session.latestNeeded]).toEqual([false, false]);
  expect([session.inLatestView(), session.latestNeeded]).toEqual([notReady, true]);
});

test.each(["ACL SETUSER ada on", "CONFIG SET slowlog-max-len 7", "FUNCTION FLUSH", "SCRIPT FLUSH"])(
  "%s, which needs all keys, may follow writes to several groups in MULTI",
  (line) => {
    const client = newGatheredCluster().connect(1);
    for (const words of [["MULTI"], ["INCR", A], ["INCR", B], line.split(" ")]) client.call(...words);
    expect(client.call("EXEC")).toEqual([1, 1, "OK"]);
  },
);
