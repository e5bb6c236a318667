// Commands on one key, within a transaction that has begun in another group. The groups have different ids for their databases.
import { slotOfString } from "../../../../../src/base/primitives/index";
import { PushReply } from "../../../../../src/formats/resp/index";
import { TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newGatheredCluster, newShardedCluster } from "../redis-cluster";
import type { Words } from "./spanning-cases";

const NAMES = Array.from({ length: 600 }, (_, at) => `m${at}`);
const [A, B, C] = [0, 1, 2].map((at) => NAMES.find((key) => slotOfString(key) % 3 === at)) as [
  string,
  string,
  string,
];
const pairs = (count: number, value = "v"): string[] =>
  NAMES.slice(0, count).flatMap((name) => [name, value]);
const expiring = (count: number, expired: number): Words[] => [
  ["HSET", B, ...pairs(count)],
  ["HPEXPIRE", B, TICK_MS, "FIELDS", expired, ...NAMES.slice(0, expired)],
];
const script = (call: string): Words => [
  "EVAL",
  `redis.call('SET', KEYS[1], 1) return redis.call(${call})`,
  2,
  A,
  B,
];

const CASES: readonly (readonly [name: string, before: readonly Words[], within: readonly Words[]])[] = [
  [
    "reads of expired fields",
    expiring(5, 2),
    [
      ["HLEN", B],
      ["HGETALL", B],
    ],
  ],
  [
    "reads of many expired fields",
    expiring(600, 590),
    [
      ["HLEN", B],
      ["HGET", B, "m0"],
      ["HKEYS", B],
    ],
  ],
  [
    "writes of expired fields",
    expiring(600, 590),
    [
      ["HSETNX", B, "m0", 1],
      ["HINCRBY", B, "m589", 1],
      ["HLEN", B],
    ],
  ],
  [
    "a busy hash",
    [["HSET", B, ...pairs(100, "v".repeat(30))]],
    NAMES.slice(0, 40).map((name) => ["HSET", B, name, 1]),
  ],
  [
    "long strings",
    [["SET", B, "x".repeat(70_000)]],
    [
      ["SET", B, "y".repeat(9000)],
      ["APPEND", B, "z".repeat(9000)],
      ["SET", B, "w".repeat(40_000)],
    ],
  ],
  ["PFCOUNT, which stores its result", [["PFADD", B, 1, 2, 3]], [["PFCOUNT", B]]],
  ["OBJECT IDLETIME", [["SET", B, 1]], [["OBJECT", "IDLETIME", B]]],
  [
    "SPOP",
    [["SADD", B, ...NAMES]],
    [["EVAL", "return redis.call('SADD', KEYS[1], unpack(redis.call('SPOP', KEYS[1], 9)))", 1, B]],
  ],
  [
    "a deleted consumer group",
    [
      ["XADD", B, 1, "f", "v"],
      ["XGROUP", "CREATE", B, "g", 0],
      ["XREADGROUP", "GROUP", "g", "c", "STREAMS", B, ">"],
    ],
    [
      ["XGROUP", "DESTROY", B, "g"],
      ["XGROUP", "CREATE", B, "g", 0],
      ["XPENDING", B, "g"],
    ],
  ],
  [
    "PUBLISH",
    [],
    [
      ["SET", B, 1],
      ["PUBLISH", "channel", "text"],
    ],
  ],
  [
    "SCRIPT LOAD",
    [],
    [
      ["SET", B, 1],
      ["SCRIPT", "LOAD", "return 1"],
    ],
  ],
  [
    "ACL SETUSER",
    [],
    [
      ["SET", B, 1],
      ["ACL", "SETUSER", "ada"],
    ],
  ],
  [
    "CONFIG SET",
    [],
    [
      ["SET", B, 1],
      ["CONFIG", "SET", "maxmemory-policy", "allkeys-lru"],
    ],
  ],
  [
    "PFCOUNT in a script that only reads",
    [["PFADD", B, 1]],
    [["EVAL_RO", "return redis.call('PFCOUNT', KEYS[2])", 2, A, B]],
  ],
  ["DBSIZE in a script", [["SET", C, 1]], [script("'DBSIZE'")]],
  ["RANDOMKEY in a script", [], [script("'RANDOMKEY'")]],
  ["FLUSHDB in a script", [["SET", C, 1]], [script("'FLUSHDB'")]],
];

describe.each([
  ["one leader", newGatheredCluster],
  ["three leaders", newShardedCluster],
])("with %s", (_, newCluster) => {
  const [cluster, single] = [newCluster(), new RedisCluster()];
  single.lead(1);
  for (const { evaluators } of cluster.nodes.values()) {
    for (const [at, evaluator] of evaluators.entries()) {
      for (let flushes = 0; evaluator.available && flushes < at; flushes++) {
        evaluator.beginLatest().bulk.flushDatabases([0]);
        evaluator.finish();
      }
    }
  }

  test.each(CASES)("%s: the replies and the data are those of one group", (_name, before, within) => {
    const [found, expected] = [cluster, single].map((each) => {
      const client = each.connect(1);
      for (const words of [["DEL", A, B, C], ...before]) client.call(...words);
      each.pass(3 * TICK_MS);
      for (const words of [["MULTI"], ["GET", A], ...within]) client.call(...words);
      return [client.call("EXEC"), client.call("DEBUG", "DIGEST")];
    });
    expect(expected![0]).toHaveLength(1 + within.length);
    expect(found).toEqual(expected);
  });

  test.each([1, 2])("NOLOOP hides only a client's own changes from it (node %i)", (node) => {
    const clients = [cluster.connect(node), cluster.connect(node)];
    for (const client of clients) {
      client.call("HELLO", 3);
      client.call("CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP");
    }
    cluster.pass(10 * TICK_MS);
    const outdated = () =>
      clients.map((client) =>
        client
          .taken()
          .flatMap((reply) => (reply instanceof PushReply ? reply.items[1] : []))
          .sort(),
      );
    outdated();
    for (const [words, keys] of [
      [
        ["MSET", A, 1, B, 2, C, 3],
        [A, B, C],
      ],
      [
        ["RENAME", B, C],
        [B, C],
      ],
      [
        ["DEL", A, C],
        [A, C],
      ],
    ] as const) {
      clients[0]!.send(...words);
      cluster.pass(10 * TICK_MS);
      expect([words, outdated()]).toEqual([words, [[], keys.toSorted()]]);
    }
    for (const client of clients) client.close();
  });
});

test("a message waits for its client's earlier writes in all groups", () => {
  const cluster = newGatheredCluster();
  const [client, subscriber] = [cluster.connect(1), cluster.connect(1)];
  subscriber.call("SUBSCRIBE", "channel");
  cluster.hosts.arrives = () => false;
  client.sendAll(["SET", A, 1], ["SET", B, 1], ["PUBLISH", "channel", "text"]);
  cluster.settle();
  expect(subscriber.taken()).toEqual([]);
  cluster.hosts.arrives = () => true;
  cluster.pass(1000);
  expect([client.taken(), subscriber.taken()]).toEqual([["OK", "OK", 1], [["message", "channel", "text"]]]);
});
