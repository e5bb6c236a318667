// Tests scripts that change the same keys many times in a turn. Their headers are then held (src/database/kv/batches/held-changes.ts).
//
// The same commands run on a second server in transactions, where nothing is held. Both servers must give the same replies, and
// must store the same data.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { HeldChanges } from "../../../../../src/database/kv/batches/held-changes";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ReplyError } from "../../../../../src/formats/resp/index";
import { RedisNode } from "../redis-node";

type Words = readonly (string | number)[];

/** Runs the commands in its arguments, each behind the number of its words. */
const RUNS_ALL = `
local replies, at = {}, 1
while at <= #ARGV do
  local count = tonumber(ARGV[at])
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + count))
  at = at + count + 1
end
return replies`;

const script = (...commands: Words[]): Words => [
  "EVAL",
  RUNS_ALL,
  0,
  ...commands.flatMap((words) => [words.length, ...words]),
];

function command(random: SeededRandom): Words {
  const key = (type: string): string =>
    `a key with a long name:${random.chance(0.03) ? "text" : type}${random.below(3)}`;
  const any = (): string => key(random.pick(["text", "hash", "list", "scores", "stream"]));
  const name = `m${random.below(12)}`;
  const value = random.chance(0.05) ? "v".repeat(random.below(6000)) : String(random.below(20));
  if (random.chance(0.04))
    return random.pick<Words>([
      ["DBSIZE"],
      ["SWAPDB", 0, 1],
      ["SELECT", random.below(2)],
      ["COPY", any(), any(), "DB", 1, "REPLACE"],
      ["RENAME", any(), any()],
      ["MSET", key("text"), 1, key("text"), 2],
      ["DEL", any(), any()],
      ["PEXPIRE", any(), 1 + random.below(30)],
      ["EXISTS", `cold ${random.below(1000)}`],
    ]);
  return random.pick<Words>([
    ["SET", key("text"), value],
    ["GET", key("text")],
    ["INCR", key("text")],
    ["INCRBY", key("text"), -7],
    ["HSET", key("hash"), name, value],
    ["HSET", key("hash"), name, value, `m${random.below(12)}`, 1],
    ["HMGET", key("hash"), name, "m1"],
    ["HDEL", key("hash"), name],
    ["HGETALL", key("hash")],
    ["LPUSH", key("list"), value],
    ["RPUSH", key("list"), value, value],
    ["RPOPLPUSH", key("list"), key("list")],
    ["LREM", key("list"), random.below(3) - 1, value],
    ["LRANGE", key("list"), 0, 3],
    ["ZADD", key("scores"), random.below(9), name],
    ["ZREM", key("scores"), name],
    ["ZRANGEBYSCORE", key("scores"), 2, 5],
    ["XADD", key("stream"), "MAXLEN", "~", 5, "*", name, value],
    ["XTRIM", key("stream"), "MAXLEN", 8],
    ["XLEN", key("stream")],
  ]);
}

test.each([1, 2, 3])("scripts with held headers do the same as transactions, seed %i", (seed) => {
  const random = new SeededRandom(seed);
  const nodes = [new RedisNode(), new RedisNode()];
  const [held, plain] = nodes.map((node) => node.connect());
  const changes = jest.spyOn(HeldChanges.prototype, "change");
  for (const client of [held!, plain!]) client.call("CONFIG", "SET", "stream-node-max-entries", 4);
  for (let turn = 0; turn < 120; turn++) {
    const runs = Array.from({ length: 6 }, () =>
      Array.from({ length: 1 + random.below(8) }, () => command(random)),
    );
    const sent = runs.map((run) => (run.length === 1 && run[0]![0] !== "SELECT" ? run[0]! : script(...run)));
    const expected = sent.map(
      (words): Reply => (plain!.pipeline(["MULTI"], words, ["EXEC"])[2] as Reply[])[0]!,
    );
    expect(held!.pipeline(...sent)).toEqual(
      expected.map((reply) => (reply instanceof ReplyError ? reply.message : reply)),
    );
    for (const node of nodes) node.advance(5);
  }
  expect(changes.mock.calls.length).toBeGreaterThan(500);
  changes.mockRestore();
  const [first, second] = nodes.map((node) => node.connect().call("DEBUG", "DIGEST"));
  expect(first).toBe(second);
});

function queueNode() {
  const node = new RedisNode();
  const client = node.connect();
  client.call("RPUSH", "queue", "first");
  return { node, client };
}

test("a batch has one operation for a key that many scripts have changed", () => {
  const { node, client } = queueNode();
  const before = node.kv.evaluator.statistics.operationsTotal;
  const replies = client.pipeline(
    ...Array.from({ length: 5 }, () => script(["RPUSH", "queue", "x"], ["LPOP", "queue"])),
  );
  expect(replies).toEqual([[2, "first"], ...Array.from({ length: 4 }, () => [2, "x"])]);
  expect(node.kv.evaluator.statistics.operationsTotal - before).toBe(1);
});

test.each<Words>([["PING"], ["GET", "n"], ["DBSIZE"], ["SET", "n", 50]])(
  "a script that is taken back after %s leaves the changes of earlier scripts",
  (...between) => {
    const { client } = queueNode();
    const undone = jest.spyOn(HeldChanges.prototype, "rollback");
    // So many fields make a long write, which begins again.
    const long = ["HSET", "large", ...Array.from({ length: 2100 }, (_, at) => at)];
    const replies = client.pipeline(
      script(["INCR", "n"], ["RPUSH", "queue", "a"]),
      script(["INCR", "n"], ["LPOP", "queue"], between, ["INCR", "n"], long),
    );
    expect(replies).toEqual([
      [1, 2],
      [2, "first", expect.anything(), between[0] === "SET" ? 51 : 3, 1050],
    ]);
    expect(client.call("LRANGE", "queue", 0, -1)).toEqual(["a"]);
    expect(undone).toHaveBeenCalled();
    undone.mockRestore();
  },
);

test("a held change fails a transaction that watches its key, and serves a client that waits for it", () => {
  const { node, client } = queueNode();
  const [watcher, waiter] = [node.connect(), node.connect()];
  watcher.call("WATCH", "queue");
  waiter.send(["BLPOP", "a", "b", 0]);
  node.turn();
  client.call(...script(["RPUSH", "b", "early"], ["RPUSH", "a", "late"], ["LPOP", "queue"]));
  expect(waiter.taken()).toEqual([["b", "early"]]);
  expect(watcher.pipeline(["MULTI"], ["GET", "x"], ["EXEC"])[2]).toBeNull();
});
