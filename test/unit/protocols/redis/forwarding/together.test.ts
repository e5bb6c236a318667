// A client's node forwards to another node that leads several groups.
import { SHARED_SERVICE } from "../../../../../src/protocols/redis/path/forwarding/shared-messages";
import type { Script } from "../../../../../src/protocols/redis/scripting/script-engine";
import { slotOfString } from "../../../../../src/base/primitives/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import type { Intercepted } from "../in-process-forwarding";
import { gatherLeaders, moveSlot, newShardedCluster } from "../redis-cluster";
import type { ClusterClient, RedisCluster } from "../redis-cluster";
import type { Words } from "../several-groups/spanning-cases";

const KEYS = [0, 1, 2].map((rest) =>
  Array.from({ length: 30 }, (_, at) => `key ${at}`).find((key) => slotOfString(key) % 3 === rest)!,
);
const [A, B, C] = KEYS as [string, string, string];

/** Node 1 leads all groups. The first message of the given kind is held back. */
function ledByOne(held?: "request" | "answer") {
  const cluster = newShardedCluster({ hasRounds: true });
  gatherLeaders(cluster, 1);
  const requests: Intercepted[] = [];
  const answers: Intercepted[] = [];
  cluster.forwarding.intercept = (message) => {
    const kind = message.answer === undefined ? "request" : "answer";
    const count = (kind === "request" ? requests : answers).push(message);
    if (kind !== held || count > 1) message.pass();
  };
  return { cluster, requests, answers };
}

/** Each key is counted up by a client of its own, in the same turn. The result gives the replies that have arrived. */
function countEach(cluster: RedisCluster): () => unknown[] {
  const clients = KEYS.map(() => cluster.connect(2));
  clients.forEach((client, at) => client.send("INCRBY", KEYS[at]!, at + 1));
  cluster.pass(2 * TICK_MS);
  return () => clients.flatMap((client) => client.taken());
}

describe("the writes of several clients", () => {
  test("they need one request and one answer", () => {
    const { cluster, requests, answers } = ledByOne();
    expect(countEach(cluster)()).toEqual([1, 2, 3]);
    expect([requests.length, answers.length]).toEqual([1, 1]);
  });

  test.each(["request", "answer"] as const)("run once if the %s is lost with its leader", (held) => {
    const { cluster } = ledByOne(held);
    const replies = countEach(cluster);
    cluster.hosts.isolate(1);
    cluster.pass(6 * ELECTION_MS);
    expect(replies()).toEqual([1, 2, 3]);
    expect(cluster.connect(2).call("MGET", ...KEYS)).toEqual(["1", "2", "3"]);
  });

  test.each(["request", "answer"] as const)(
    "run once if one group gets another leader before the %s arrives",
    (held) => {
      const { cluster, requests, answers } = ledByOne(held);
      const replies = countEach(cluster);
      gatherLeaders(cluster, 3, [2]);
      expect(replies()).toEqual([2]);
      (held === "request" ? requests : answers)[0]!.pass();
      cluster.pass(2 * TICK_MS);
      expect(replies()).toEqual([1, 3]);
      expect(cluster.connect(2).call("MGET", ...KEYS)).toEqual(["1", "2", "3"]);
    },
  );

  test("a write does not run under the ticket of the group to which its key has moved", () => {
    const { cluster, requests } = ledByOne("request");
    const replies = countEach(cluster);
    moveSlot(cluster, A, 2);
    cluster.forwarding.intercept = (message) =>
      message.request === requests[0]!.request ? message.lose() : message.pass();
    requests[0]!.pass();
    cluster.pass(ELECTION_MS);
    expect(replies()).toEqual([1, 2, 3]);
  });
});

test("only the stand-ins of clients with state outlast a silence", () => {
  const { cluster } = ledByOne();
  const { server, standIns } = cluster.node(1);
  const [pipelining, watching, waiting] = [cluster.connect(2), cluster.connect(2), cluster.connect(2)];
  pipelining.withStandIn().sendAll(["SET", A, 1], ["GET", A]);
  watching.call("WATCH", "watched");
  waiting.send("BLPOP", "queue", 0);
  cluster.pass(2 * TICK_MS);
  expect(standIns.count).toBe(3);
  for (let second = 0; second < 3; second++) {
    cluster.pass(1000);
    server.tick();
  }
  expect(standIns.count).toBe(2);
  pipelining.sendAll(["INCR", A], ["RPUSH", "queue", "job"]);
  watching.sendAll(["MULTI"], ["EXISTS", "watched"], ["EXEC"]);
  cluster.pass(4 * TICK_MS);
  expect(pipelining.taken()).toEqual(["OK", "1", 2, 1]);
  expect([watching.taken().at(-1), waiting.taken()]).toEqual([[0], [["queue", "job"]]]);
});

const COUNT_BOTH = "redis.call('INCR', KEYS[1]) return redis.call('INCR', ARGV[1])";
/** The commands, their replies, and the values of all keys afterwards. */
const WHOLE: readonly [string, Words[], unknown[], unknown[]][] = [
  ["MSETNX", [["MSETNX", A, 1, B, 2]], [1], ["1", "2", null]],
  ["a script", [["EVAL", COUNT_BOTH, 2, B, C, A]], [1], ["1", "1", null]],
  [
    "EXEC",
    [["MULTI"], ["INCR", C], ["INCR", A], ["EXEC"]],
    ["OK", "QUEUED", "QUEUED", [1, 1]],
    ["1", null, "1"],
  ],
  [
    "a pipeline",
    [
      ["GET", A],
      ["DEL", C],
      ["INCR", B],
      ["RENAME", B, C],
      ["EVAL", COUNT_BOTH, 1, C, A],
      ["GET", C],
      ["INCR", B],
    ],
    [null, 0, 1, "OK", 1, "2", 1],
    ["1", "1", "2"],
  ],
];

/** Returns a client of node 2. All nodes know the script, so its first call does not need a stand-in. */
function connect(cluster: RedisCluster, way: (typeof WAYS)[number]): ClusterClient {
  for (const { server } of cluster.nodes.values())
    server.scripts.remember(server.scripts.scriptOf(COUNT_BOTH) as Script);
  return way === "a stand-in" ? cluster.connect(2).withStandIn() : cluster.connect(2);
}

const WAYS = ["the shared request", "a stand-in"] as const;
const CASES = WHOLE.flatMap(([name, ...rest]) => WAYS.map((way) => [name, way, ...rest] as const));

describe.each(CASES)("%s over several groups, through %s", (_, way, commands, replies, values) => {
  test("travels in one request, and needs no transaction", () => {
    const { cluster, requests } = ledByOne();
    const client = connect(cluster, way);
    client.sendAll(...commands);
    cluster.pass(2 * TICK_MS);
    expect([client.taken(), requests.length]).toEqual([replies, 1]);
    expect(cluster.node(1).standIns.count).toBe(way === "a stand-in" ? 1 : 0);
    expect(client.call("MGET", ...KEYS)).toEqual(values);
    for (const { server } of cluster.nodes.values()) expect(server.coordinator!.statistics.committed).toBe(0);
  });

  test.each([
    ["request", "connection"],
    ["answer", "connection"],
    ["request", "leader"],
    ["answer", "leader"],
  ] as const)("runs once if the %s is lost with its %s", (held, lost) => {
    const { cluster, requests } = ledByOne(held);
    const client = connect(cluster, way);
    client.sendAll(...commands);
    cluster.pass(2 * TICK_MS);
    if (lost === "leader") cluster.hosts.isolate(1);
    else requests[0]!.lose();
    cluster.pass(6 * ELECTION_MS);
    expect(client.taken()).toEqual(replies);
    expect(client.call("MGET", ...KEYS)).toEqual(values);
  });

  test("runs once if the leaders part while it is on its way", () => {
    const { cluster, requests } = ledByOne("request");
    const client = connect(cluster, way);
    client.sendAll(...commands);
    cluster.pass(TICK_MS);
    const other = (requests[0]!.request.ticket!.group % 3) + 1;
    gatherLeaders(cluster, 3, [other]);
    requests[0]!.pass();
    cluster.pass(ELECTION_MS);
    expect(client.taken()).toEqual(replies);
    expect(client.call("MGET", ...KEYS)).toEqual(values);
  });
});

test("MSET and MGET travel in shared requests", () => {
  const { cluster, requests } = ledByOne();
  const client = cluster.connect(2);
  expect([client.call("MSET", A, 1, B, 2), client.call("MGET", C, B, A)]).toEqual(["OK", [null, "2", "1"]]);
  expect(requests.map(({ request }) => request.operation)).toEqual([SHARED_SERVICE, SHARED_SERVICE]);
});

test.each([false, true])("EXEC runs where its client watches a key (changed: %s)", (isChanged) => {
  const { cluster } = ledByOne();
  const client = cluster.connect(2);
  client.call("WATCH", C);
  if (isChanged) cluster.connect(3).call("SET", C, 5);
  client.sendAll(["MULTI"], ["INCR", A], ["INCR", B], ["EXEC"]);
  cluster.pass(2 * TICK_MS);
  expect(client.taken().at(-1)).toEqual(isChanged ? null : [1, 1]);
  expect(cluster.node(2).server.coordinator!.statistics.committed).toBe(0);
});

test("a long write in a pipeline gets a ticket for its own group", () => {
  const { cluster, requests } = ledByOne();
  const { clock } = cluster.node(1).host;
  clock.monotonicMs = () => {
    clock.monotonic += 0.05;
    return clock.monotonic;
  };
  const client = cluster.connect(2).withStandIn();
  client.sendAll(
    ["SET", A, 1],
    ["INCR", B],
    ["EVAL", "for i = 1, 3e6 do end return redis.call('INCR', KEYS[1])", 1, C],
  );
  cluster.pass(4 * ELECTION_MS);
  expect(client.taken()).toEqual(["OK", 1, 1]);
  expect(requests.map(({ request }) => request.ticket!.group)).toEqual([1, 3]);
});

test.each(WAYS)(
  "through %s, a receipt does not outlive the uncommitted value that a read has seen in another group",
  (way) => {
    const { cluster, requests } = ledByOne("request");
    const client = connect(cluster, way);
    client.sendAll(["INCR", A], ["GET", B], ["INCR", A]);
    cluster.pass(TICK_MS);
    const [host, guest] = cluster.node(1).evaluators;
    cluster.connect(1).send("SET", B, "uncommitted");
    requests[0]!.pass();
    expect(host!.overlay.open.round).toBeDefined();
    expect(host!.overlay.open.round).toBe(guest!.overlay.open.round);
    cluster.pass(2 * TICK_MS);
    expect(client.taken()).toEqual([1, "uncommitted", 2]);
  },
);

const GET_UNNAMED = "return redis.call('get', ARGV[1])";
const READS: readonly (readonly [read: Words, reply: unknown])[] = [
  [["GET", B], null],
  [["EXISTS", C, B], 0],
  [["EXISTS", `{${A}}other`, B], 0],
  [["EVAL", GET_UNNAMED, 1, A, B], null],
];

test.each((["this node", ...WAYS] as const).flatMap((way) => READS.map((each) => [way, ...each] as const)))(
  "through %s, a pipelined %j does not overtake the write before it",
  (way, read, reply) => {
    const { cluster, requests } = ledByOne("request");
    const [first, second] = [
      way === "this node" ? cluster.connect(1) : connect(cluster, way),
      cluster.connect(1),
    ];
    second.call("SCRIPT", "LOAD", GET_UNNAMED);
    // Group 1 commits nothing for a while.
    const { timing } = cluster.node(1).evaluator.batches;
    const slow = jest.spyOn(timing, "holdsBack").mockReturnValue(true);
    first.sendAll(["SET", A, 1], read);
    cluster.pass(TICK_MS);
    requests[0]?.pass();
    cluster.pass(TICK_MS);
    second.send("SET", B, 1);
    cluster.pass(2 * TICK_MS);
    // With its OK, the second client could now miss A, although the first one has missed B.
    expect(second.taken()).toEqual([]);
    slow.mockRestore();
    timing.schedule();
    cluster.pass(2 * TICK_MS);
    expect([first.taken(), second.taken(), second.call("GET", A)]).toEqual([["OK", reply], ["OK"], "1"]);
  },
);
