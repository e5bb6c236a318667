// Commands over several groups that a client sends without waiting for the replies. They share transactions, but each has the reply that a
// server with one group gives.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { Arrivals } from "../../../../../src/cluster/control/reports/arrivals";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import { RedisNode } from "../redis-node";
import type { Words } from "./spanning-cases";

const GROUPS = [1, 2, 3];

/** A key of the given group. */
function keyOf(group: number, name: string): string {
  for (let i = 0; ; i++) {
    const key = `${name}${i}`;
    if (slotOfString(key) % GROUPS.length === group - 1) return key;
  }
}

const [A, B, C] = GROUPS.map((group) => keyOf(group, "k")) as [string, string, string];
/** Like a script of a job queue: the key of the job is not among its KEYS. */
const ADD_JOB = `
  local id = redis.call('INCR', KEYS[1])
  if redis.call('EXISTS', 'job:' .. id) == 1 then return -1 end
  redis.call('HSET', 'job:' .. id, 'data', ARGV[1])
  redis.call('RPUSH', KEYS[2], id)
  return id`;

function addJob(data: number): Words {
  return ["EVAL", ADD_JOB, 2, A, B, data];
}

/** The replies of a cluster and of a single server to the same pipeline, and the transactions that the cluster needed. */
function runBoth(commands: readonly Words[]): { transactions: number; reads: number } {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const { server, transactions } = cluster.node(1);
  const request = transactions.request.bind(transactions);
  let reads = 0;
  transactions.request = (node, group, message, done): void => {
    if (message.kind === "read") reads++;
    request(node, group, message, done);
  };
  client.sendAll(...commands);
  cluster.pass(ELECTION_MS);
  const single = new RedisNode().connect();
  expect(client.taken()).toEqual(commands.map((words) => single.call(...words)));
  for (const key of [A, B, C]) expect(client.call("DUMP", key)).toEqual(single.call("DUMP", key));
  return { transactions: server.coordinator!.statistics.committed, reads };
}

test("the scripts of a pipeline share one transaction, and their keys are read together", () => {
  const { transactions, reads } = runBoth(Array.from({ length: 50 }, (_, data) => addJob(data)));
  expect(transactions).toBe(1);
  // Two groups have the named keys. Then three have those of the jobs.
  expect(reads).toBe(5);
});

test("so does the same script if its named keys happen to lie in one group", () => {
  const jobs = Array.from({ length: 50 }, (_, data): Words => [
    "EVAL",
    ADD_JOB,
    2,
    A,
    data % 3 === 1 ? `{${A}}list` : B,
    data,
  ]);
  expect(runBoth(jobs).transactions).toBe(1);
});

test("another script of one group runs on its leader", () => {
  const other: Words = ["EVAL", "return redis.call('INCR', KEYS[1])", 1, C];
  expect(runBoth([addJob(1), other, addJob(2)]).transactions).toBe(2);
});

test("errors stay with their commands", () => {
  const { transactions } = runBoth([
    ["MSET", A, 1, B, "text"],
    ["RENAME", C, A],
    ["EVAL", "return redis.call('INCR', KEYS[2])", 2, A, B],
    ["EVAL", "return {redis.call('INCR', KEYS[1]), {ok = 'fine'}, false}", 2, A, B],
    ["MGET", A, B, C],
    ["EVAL", "this is no script", 2, A, B],
    ["DEL", A, C],
  ]);
  expect(transactions).toBe(1);
});

test("commands that cannot join run in their turn", () => {
  runBoth([
    ["MSET", A, 1, B, 2],
    ["MSET", A, 2, B],
    ["INCR", A],
    ["COPY", A, C],
    ["BLPOP", A, B, 1],
    ["MSETNX", A, 1, B, 2],
    ["SELECT", 1],
    ["MSET", A, 5, B, 5],
    ["MGET", A, B, C],
    ["SELECT", 0],
    ["MGET", A, B, C],
    ["MULTI"],
    ["MSET", A, 7, B, 7],
    ["COPY", A, C, "REPLACE"],
    ["EXEC"],
    ["NO-COMMAND", A, B],
    ["FLUSHALL"],
    ["MGET", A, B, C],
  ]);
});

test("commands that are too much for one transaction run one by one", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const value = "x".repeat(20 * 1024 * 1024);
  client.sendAll(...Array.from({ length: 5 }, () => ["MSETNX", A, value, B, 1]), ["STRLEN", A]);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual([1, 0, 0, 0, 0, value.length]);
});

test("a command over several groups takes effect only when the client's earlier write is committed", () => {
  const cluster = newShardedCluster();
  const [writer, reader] = [cluster.connect(1), cluster.connect(2)];
  // Node 1 can still send transactions to the others, but its own group commits nothing.
  cluster.hosts.isolate(1);
  writer.sendAll(["SET", A, "first"], ["MSET", B, "second", C, "second"]);
  cluster.pass(2 * TICK_MS);
  expect(reader.call("GET", B)).toBeNull();
  cluster.hosts.heal();
  cluster.pass(ELECTION_MS);
  expect(writer.taken()).toEqual(["OK", "OK"]);
  expect(reader.call("MGET", A, B)).toEqual(["first", "second"]);
});

describe("clients of one node that change the same key", () => {
  function clientsOf(count: number) {
    const cluster = newShardedCluster();
    const clients = Array.from({ length: count }, () => cluster.connect(1));
    const finish = () => (cluster.pass(ELECTION_MS), clients.map((client) => client.taken()));
    return { cluster, clients, finish, statistics: cluster.node(1).server.coordinator!.statistics };
  }

  test("share a transaction while they wait, and each gets its own replies", () => {
    const { clients, finish, statistics } = clientsOf(4);
    clients[0]!.send(...addJob(0));
    clients[1]!.sendAll(addJob(1), addJob(2));
    clients[2]!.send("EVAL", "return redis.error_reply('OWN error')", 2, A, B);
    clients[3]!.send(...addJob(3));
    expect(finish()).toEqual([[1], [2, 3], ["OWN error"], [4]]);
    expect(statistics).toMatchObject({ committed: 1, refused: 0 });
  });

  test("keep their databases and their rights", () => {
    const { clients, finish } = clientsOf(4);
    clients[0]!.call("ACL", "SETUSER", "limited", "on", "nopass", "+@all", `~${A}`, `~${B}`);
    clients[2]!.call("AUTH", "limited", "any");
    clients[3]!.call("SELECT", 1);
    for (const client of clients) client.send(...addJob(0));
    const [first, second, limited, elsewhere] = finish();
    expect([first, second, elsewhere]).toEqual([[expect.any(Number)], [expect.any(Number)], [1]]);
    expect(limited).toEqual([expect.stringMatching(/No permissions to access a key/)]);
  });

  test("go on when the one that runs leaves, and one that waits", () => {
    const { clients, finish } = clientsOf(4);
    clients.forEach((client, data) => client.send(...addJob(data)));
    for (const client of clients.slice(0, 2)) client.close();
    expect(finish().slice(2)).toEqual([[1], [2]]);
  });

  test("run wholly or not at all, whenever CLIENT KILL ends them", () => {
    const { cluster } = clientsOf(0);
    for (let steps = 0; steps < 12; steps++) {
      const killer = cluster.connect(1);
      for (let data = 0; data < 3; data++) cluster.connect(1).send(...addJob(data));
      for (let step = 0; step < steps; step++) {
        cluster.hop();
        cluster.hosts.settle();
      }
      expect(killer.call("CLIENT", "KILL", "TYPE", "normal")).toBeGreaterThanOrEqual(3);
      cluster.pass(10 * TICK_MS);
      expect(killer.call("LLEN", B)).toBe(Number(killer.call("GET", A)));
    }
  });

  test("take effect although their reply exceeds the limit of their output", () => {
    const { cluster, clients, finish } = clientsOf(1);
    cluster.connect(1).call("CONFIG", "SET", "client-output-buffer-limit", "normal 1000 0 0");
    const script = "redis.call('MSET', KEYS[1], 1, KEYS[2], 2) return string.rep('x', 200000)";
    clients[0]!.send("EVAL", script, 2, A, B);
    finish();
    expect(cluster.connect(1).call("MGET", A, B)).toEqual(["1", "2"]);
  });

  test("run one by one if they are too much for one transaction", () => {
    const { cluster, clients, finish, statistics } = clientsOf(3);
    // The scripts name two keys each.
    const coordinator = cluster.node(1).server.coordinator!;
    const run = coordinator.run.bind(coordinator);
    jest.spyOn(coordinator, "run").mockImplementation((command, done) => {
      if (command.keys.length === 2) return run(command, done);
      const refused = run(command, () => done("tooLarge"));
      refused.cancel();
      return refused;
    });
    clients.forEach((client, data) => client.send(...addJob(data)));
    expect(finish().flat().sort()).toEqual([1, 2, 3]);
    expect(statistics).toMatchObject({ committed: 3, leaderless: 1 });
  });
});

test("a transaction that runs again publishes once, and does not hold up the subscribers of its node", () => {
  const cluster = newShardedCluster();
  const subscribers = [1, 2].map((node) => cluster.connect(node));
  for (const subscriber of subscribers) subscriber.call("SUBSCRIBE", "news");
  const script =
    "redis.call('PUBLISH', 'news', redis.call('INCR', 'shared')) redis.call('MSET', KEYS[1], 1, KEYS[2], 1)";
  for (const name of ["a", "b", "c"])
    cluster.connect(1).send("EVAL", script, 2, keyOf(1, name), keyOf(2, name));
  cluster.pass(ELECTION_MS);
  expect(cluster.node(1).server.coordinator!.statistics.refused).toBeGreaterThan(0);
  for (const subscriber of subscribers)
    expect(subscriber.taken().sort()).toEqual(["1", "2", "3"].map((count) => ["message", "news", count]));
});

test("blind writes of several clients share a transaction, also if a client leaves", () => {
  const cluster = newShardedCluster();
  const clients = Array.from({ length: 6 }, () => cluster.connect(1));
  const pairs = clients.map(
    (_, at) => [keyOf(1, `one${at}:`), keyOf(at === 5 ? 3 : 2, `two${at}:`)] as const,
  );
  pairs.forEach(([one, two], at) => clients[at]!.send("MSET", one, at, two, at));
  clients[0]!.close();
  cluster.pass(TICK_MS);
  expect(clients.slice(1).flatMap((client) => client.taken())).toEqual(Array(5).fill("OK"));
  expect(cluster.node(1).server.coordinator!.statistics).toMatchObject({ committed: 1, refused: 0 });
  expect(String(clients[1]!.call("MGET", ...pairs.flat()))).toBe("0,0,1,1,2,2,3,3,4,4,5,5");
});

test("the balancer hears of every command of a shared transaction, so that a busy client does not look idle", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  const arrivals = new Arrivals();
  Object.assign(cluster.node(1).server.placement, { arrivals });
  client.sendAll(...Array.from({ length: 20 }, (_, at) => addJob(at)));
  cluster.pass(ELECTION_MS);
  const { perSecond, spanningPerSecond } = arrivals.take(1000)!;
  expect([perSecond, spanningPerSecond]).toEqual([20, 20]);
});
