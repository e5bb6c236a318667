// A blocked client of a follower gets the same reply as one of the leader.
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster, newShardedCluster } from "../redis-cluster";

const CASES = [
  ["the key that got data first", "BLPOP a b 0", ["MULTI", "RPUSH b 1", "RPUSH a 2", "EXEC"], ["b", "1"]],
  ["no error for another key with a wrong type", "BLPOP a b 0", ["SET a 1", "RPUSH b 1"], ["b", "1"]],
  [
    "the news that its stream is gone",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS s >",
    ["DEL s"],
    "UNBLOCKED the stream key no longer exists",
  ],
  [
    "the news that one of its streams is gone",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS t s > >",
    ["DEL s"],
    "UNBLOCKED the stream key no longer exists",
  ],
  [
    "the news that one of its groups is gone",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS t s > >",
    ["XGROUP DESTROY s g"],
    "NOGROUP the consumer group this client was blocked on no longer exists",
  ],
  [
    "no error for another stream that has got a wrong type",
    "XREAD BLOCK 0 STREAMS t s 0 0",
    ["SET t 1", "XADD s 1-0 f v"],
    [["s", [["1-0", ["f", "v"]]]]],
  ],
] as const;

function replyOn(node: number, waiting: string, others: readonly string[]): unknown[] {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const [writer, waiter] = [cluster.connect(1), cluster.connect(node)];
  for (const key of ["s", "t"]) writer.call("XGROUP", "CREATE", key, "g", "$", "MKSTREAM");
  waiter.send(...waiting.split(" "));
  cluster.pass(2 * TICK_MS);
  writer.sendAll(...others.map((line) => line.split(" ")));
  cluster.pass(4 * TICK_MS);
  return waiter.taken();
}

test.each(CASES)("a blocked client gets %s", (_name, waiting, others, reply) => {
  expect([1, 2].map((node) => replyOn(node, waiting, others))).toEqual([[reply], [reply]]);
});

test("a client that comes too late for one key takes the data of another", () => {
  expect(replyOn(2, "BLPOP a b 0", ["RPUSH b 1", "RPUSH a 2", "DEL b"])).toEqual([["a", "2"]]);
});

test("a client that waits for streams of several groups gets the news that one is gone", () => {
  const cluster = newShardedCluster();
  const [writer, waiter] = [cluster.connect(1), cluster.connect(2)];
  for (const key of ["a", "foo"]) writer.call("XGROUP", "CREATE", key, "g", "$", "MKSTREAM");
  waiter.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "a", "foo", ">", ">");
  cluster.pass(10 * TICK_MS);
  writer.call("DEL", "foo");
  cluster.pass(10 * TICK_MS);
  expect(waiter.taken()).toEqual(["UNBLOCKED the stream key no longer exists"]);
  // The next command has not waited.
  expect(waiter.call("XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "a", "foo", ">", ">")).toMatch(
    /^NOGROUP No such key 'foo'/,
  );
});

test("a client that has created its consumer in several groups has begun to wait", () => {
  const cluster = newShardedCluster();
  const [writer, waiter, monitor] = [cluster.connect(1), cluster.connect(2), cluster.connect(2)];
  for (const key of ["a", "foo"]) writer.call("XGROUP", "CREATE", key, "g", "$", "MKSTREAM");
  monitor.call("MONITOR");
  // The first transaction creates the consumer. The second one, which would wait, is late.
  const coordinator = cluster.node(2).server.coordinator!;
  const run = coordinator.run.bind(coordinator);
  let goOn: (() => void) | undefined;
  jest.spyOn(coordinator, "run").mockImplementationOnce((command, ended) =>
    run(command, (end) => {
      goOn = () => ended(end);
    }),
  );
  const read = "XREADGROUP GROUP g c BLOCK 0 STREAMS a foo > >".split(" ");
  waiter.send(...read);
  cluster.pass(10 * TICK_MS);
  expect(writer.call("XINFO", "CONSUMERS", "foo", "g")).toHaveLength(1);
  writer.call("DEL", "foo");
  goOn!();
  cluster.pass(10 * TICK_MS);
  expect(waiter.taken()).toEqual(["UNBLOCKED the stream key no longer exists"]);
  expect(monitor.taken().filter((line) => String(line).includes("XREADGROUP"))).toHaveLength(1);
  expect(waiter.call(...read)).toMatch(/^NOGROUP No such key 'foo'/);
});

test("a command has still waited when it runs again because its reply was lost with the leadership", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const [writer, waiter] = [cluster.connect(1), cluster.connect(1)];
  writer.call("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
  const read = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >".split(" ");
  waiter.sendAll(read, read);
  cluster.pass(2 * TICK_MS);
  cluster.hosts.isolate(1);
  writer.send("XADD", "s", "NOMKSTREAM", "*", "f", "v");
  cluster.pass(3 * ELECTION_MS);
  expect(cluster.connect(2).call("DEL", "s")).toBe(1);
  cluster.hosts.heal();
  cluster.pass(2 * ELECTION_MS);
  expect(waiter.taken()).toEqual([
    "UNBLOCKED the stream key no longer exists",
    expect.stringMatching(/^NOGROUP No such key/),
  ]);
});

test("a command has not begun to wait if the write before it is lost with the leadership", () => {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const waiter = cluster.connect(1);
  cluster.hosts.isolate(1);
  waiter.sendAll(["SET", "first", "1"], ["BLPOP", "list", "0"]);
  cluster.pass(3 * ELECTION_MS);
  // This happens before the SET, and so before the BLPOP.
  const other = cluster.connect(2);
  expect([other.call("SET", "list", "text"), other.call("GET", "first")]).toEqual(["OK", null]);
  cluster.hosts.heal();
  cluster.pass(2 * ELECTION_MS);
  expect(waiter.taken()).toEqual(["OK", expect.stringMatching(/^WRONGTYPE/)]);
});
