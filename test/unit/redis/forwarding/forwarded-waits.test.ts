// A blocked client of a follower gets the same reply as one of the leader.
import { TICK_MS } from "../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";

const CASES = [
  ["the key that got data first", "BLPOP a b 0", ["MULTI", "RPUSH b 1", "RPUSH a 2", "EXEC"], ["b", "1"]],
  ["no error for another key with a wrong type", "BLPOP a b 0", ["SET a 1", "RPUSH b 1"], ["b", "1"]],
  [
    "the news that its stream is gone",
    "XREADGROUP GROUP g c BLOCK 0 STREAMS s >",
    ["DEL s"],
    "UNBLOCKED the stream key no longer exists",
  ],
] as const;

function replyOn(node: number, waiting: string, others: readonly string[]): unknown[] {
  const cluster = new RedisCluster();
  cluster.lead(1);
  const [writer, waiter] = [cluster.connect(1), cluster.connect(node)];
  writer.call("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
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
