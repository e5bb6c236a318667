// Tests that clients notice nothing of several groups, where that takes more than a transaction over their keys.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { PushReply } from "../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { newShardedCluster } from "../redis-cluster";
import type { ClusterClient, RedisCluster } from "../redis-cluster";

/** A key of group 1, 2 or 3. */
function keyOf(group: number, name = "key"): string {
  for (let i = 0; ; i++) if (slotOfString(`${name}${i}`) % 3 === group - 1) return `${name}${i}`;
}

const [A, B, C] = [keyOf(1), keyOf(2), keyOf(3)];

/** The next reply of a client whose command has been sent. */
function awaited(cluster: RedisCluster, client: ClusterClient, count = 1): Reply {
  const replies: Reply[] = [];
  for (let turn = 0; replies.length < count; turn++) {
    if (turn === 500) throw new Error("no reply");
    cluster.pass(TICK_MS);
    replies.push(...client.taken());
  }
  return replies.at(-1)!;
}

/** From now on, a node keeps the requests of transactions for pages of rows, until the result is called. */
function holdPages(cluster: RedisCluster, node: number): () => void {
  const { transactions } = cluster.node(node);
  const serve = transactions.serve.bind(transactions);
  const held: (() => void)[] = [];
  let isOver = false;
  transactions.serve = (group, request, done) => {
    const go = (): void => serve(group, request, done);
    if (!isOver && request.kind === "read" && request.ranges.length > 0) held.push(go);
    else go();
  };
  return () => {
    isOver = true;
    for (const go of held.splice(0)) go();
  };
}

describe("a write to two groups, while all keys are read in one group and not yet in the other", () => {
  const reads: readonly [name: string, commands: (string | number)[][]][] = [
    ["EXEC", [["MULTI"], ["KEYS", "*"], ["EXEC"]]],
    ["EVAL", [["EVAL", "return {redis.call('KEYS', '*')}", 0]]],
    ["EVAL_RO", [["EVAL_RO", "return {redis.call('KEYS', '*')}", 0]]],
  ];
  test.each(reads)("is not seen in part by %s", (_name, commands) => {
    const cluster = newShardedCluster();
    const [writer, reader] = [cluster.connect(3), cluster.connect(2)];
    const release = holdPages(cluster, 1);
    reader.sendAll(...commands);
    cluster.pass(5 * TICK_MS);
    writer.send("MSET", A, 1, B, 1);
    cluster.pass(5 * TICK_MS);
    release();
    expect(awaited(cluster, reader, commands.length)).toEqual([[]]);
    expect(awaited(cluster, writer)).toBe("OK");
    expect(reader.call("KEYS", "*")).toHaveLength(2);
  });
});

test("a transaction that reads all keys may change them, too", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(3);
  const keys = Array.from({ length: 30 }, (_, i) => `user:${i}`);
  client.sendAll(...keys.map((key) => ["SET", key, 1]), ["SET", A, 1]);
  cluster.pass(ELECTION_MS);
  client.taken();
  const script = `
    local keys = redis.call('KEYS', 'user:*')
    for _, key in ipairs(keys) do redis.call('DEL', key) end
    return {#keys, redis.call('DBSIZE')}`;
  expect(client.call("EVAL", script, 0)).toEqual([30, 1]);
  expect(client.call("KEYS", "*")).toEqual([A]);
});

describe("clients that wait for data are served in the order of their waiting", () => {
  test("whether their keys lie in one group or in several", () => {
    const cluster = newShardedCluster();
    const waits: readonly [node: number, ...keys: string[]][] = [
      [2, A, B],
      [1, A],
      [3, C, A],
      [3, A],
      [1, B, A],
    ];
    const clients = waits.map(([node, ...keys]) => {
      const client = cluster.connect(node);
      client.send("BLPOP", ...keys, 0);
      cluster.pass(5 * TICK_MS);
      return client;
    });
    const pusher = cluster.connect(2);
    for (const client of clients) {
      pusher.call("RPUSH", A, "element");
      cluster.pass(5 * TICK_MS);
      expect(clients.filter((each) => each.taken().length > 0)).toEqual([client]);
    }
  });

  test("and one element goes to each", () => {
    const cluster = newShardedCluster();
    const clients = [1, 2, 3].map((node) => cluster.connect(node));
    for (const client of clients) {
      client.send("BLPOP", B, A, 0);
      cluster.pass(5 * TICK_MS);
    }
    cluster.connect(3).call("RPUSH", A, 1, 2, 3, 4);
    cluster.pass(ELECTION_MS);
    expect(clients.map((client) => client.taken())).toEqual([[[A, "1"]], [[A, "2"]], [[A, "3"]]]);
    expect(clients[0]!.call("LRANGE", A, 0, -1)).toEqual(["4"]);
  });

  test("also when another node leads", () => {
    const cluster = newShardedCluster();
    const clients = [1, 2, 3].map((node) => cluster.connect(node));
    for (const client of clients) {
      client.send("BLPOP", A, B, 0);
      cluster.pass(5 * TICK_MS);
    }
    for (const { host } of cluster.nodes.values()) host.groups[0]!.transferLeadership(3);
    cluster.pass(2 * ELECTION_MS);
    for (const [at, client] of clients.entries()) {
      cluster.connect(1).call("RPUSH", A, at);
      cluster.pass(5 * TICK_MS);
      expect(client.taken()).toEqual([[A, `${at}`]]);
    }
  });
});

test("a client that caches keys gets one message for FLUSHALL", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(2);
  client.sendAll(["HELLO", 3], ["CLIENT", "TRACKING", "ON"], ["MGET", A, B, C]);
  cluster.pass(ELECTION_MS);
  client.taken();
  const other = cluster.connect(1);
  for (const command of ["FLUSHALL", "FLUSHDB"]) {
    expect(other.call(command)).toBe("OK");
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual([new PushReply(["invalidate", null])]);
  }
  expect(other.call("SCRIPT", "LOAD", "return 1")).toHaveLength(40);
  cluster.pass(ELECTION_MS);
  expect(client.taken()).toEqual([]);
});

test("after SCRIPT FLUSH, no node knows a script any more", () => {
  const cluster = newShardedCluster();
  const clients = [1, 2, 3].map((node) => cluster.connect(node));
  for (const client of clients) {
    for (const key of [A, B, C]) expect(client.call("EVAL", "return 7", 1, key)).toBe(7);
  }
  expect(clients[0]!.call("SCRIPT", "FLUSH")).toBe("OK");
  cluster.pass(TICK_MS);
  const digest = "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9";
  for (const client of clients) {
    for (const key of [A, B, C]) expect(client.call("EVALSHA", digest, 1, key)).toMatch(/^NOSCRIPT/);
  }
});

test("FAILOVER hands over all groups that the node leads", () => {
  const cluster = newShardedCluster();
  for (const { host } of cluster.nodes.values()) host.groups[1]!.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const leads = (): number[] =>
    [1, 2, 3].map((id) => cluster.node(id).evaluators.filter(({ available }) => available).length);
  expect(leads()).toEqual([2, 0, 1]);
  expect(cluster.connect(2).call("FAILOVER")).toBe("ERR FAILOVER is not valid when server is a replica.");
  expect(cluster.connect(1).call("FAILOVER", "TO", "10.0.0.2", 6379)).toBe("OK");
  cluster.pass(2 * ELECTION_MS);
  expect(leads()).toEqual([0, 2, 1]);
});

test("a command over several groups adds no data if the disk of one of their leaders is short", () => {
  const cluster = newShardedCluster();
  const client = cluster.connect(1);
  cluster.node(1).disk.shortLeader = 2;
  expect(client.call("MSET", A, 1, B, 1)).toMatch(/^OOM /);
  expect(client.call("MSET", A, 1, C, 1)).toBe("OK");
  expect(client.call("DEL", A, B)).toBe(1);
});

test.each([1, 2, 3])(
  "EXEC on node %i skips only the commands that its user has lost since they were queued",
  (node) => {
    const cluster = newShardedCluster();
    const [client, administrator] = [cluster.connect(node), cluster.connect(1)];
    const setRules = (...rules: string[]) => {
      administrator.send("ACL", "SETUSER", "ada", ...rules);
      cluster.pass(ELECTION_MS);
    };
    for (const counter of [B, A]) {
      setRules("on", "nopass", "~*", "+@all");
      for (const words of [["AUTH", "ada", ""], ["MULTI"], ["SET", B, "7"], ["INCR", counter]])
        client.call(...words);
      setRules("-set");
      expect(client.call("EXEC")).toEqual([
        expect.objectContaining({ message: expect.stringMatching(/^NOPERM ACLs rules changed/) }),
        1,
      ]);
    }
  },
);
