// Tests hashes: their rows, deletion in constant time, the last field, and long reads of large hashes by HGETALL.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Space, TombstoneKind } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);
const HEADERS = String.fromCharCode(Space.header);
const TOMBSTONES = String.fromCharCode(Space.tombstone, TombstoneKind.collection);

function pairsOf(reply: unknown): Map<string, string> {
  const items = reply as string[];
  const pairs = new Map<string, string>();
  for (let i = 0; i < items.length; i += 2) pairs.set(items[i]!, items[i + 1]!);
  expect(pairs.size * 2).toBe(items.length);
  return pairs;
}

test("a field counts once and keeps its last value", () => {
  const client = new RedisNode().connect();
  expect(client.call("HSET", "h", "a", 1, "b", 2, "a", 3)).toBe(2);
  expect(client.call("HSET", "h", "a", 4, "c", 5, "c", 6)).toBe(1);
  expect(pairsOf(client.call("HGETALL", "h"))).toEqual(
    new Map([
      ["a", "4"],
      ["b", "2"],
      ["c", "6"],
    ]),
  );
  expect(client.pipeline(["HLEN", "h"], ["HGET", "h", "a"], ["HGET", "h", "z"])).toEqual([3, "4", null]);
  expect(client.call("HDEL", "h", "a", "a", "z")).toBe(1);
  expect(client.call("HLEN", "h")).toBe(2);
});

test("deleting the last field deletes the key", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("HSET", "h", "a", 1, "b", 2);
  expect(client.call("HDEL", "h", "b", "a", "z")).toBe(2);
  expect(client.pipeline(["EXISTS", "h"], ["TYPE", "h"], ["HLEN", "h"], ["HGETALL", "h"])).toEqual([
    0,
    "none",
    0,
    [],
  ]);
  expect(node.rows(HEADERS)).toHaveLength(0);
});

test("HSET, DEL and HSET in one batch leave only the last hash", () => {
  const node = new RedisNode();
  const client = node.connect();
  const replies = client.pipeline(
    ["HSET", "h", "old", 1],
    ["DEL", "h"],
    ["HSET", "h", "new", 2],
    ["HGETALL", "h"],
  );
  expect(replies).toEqual([1, 1, 1, ["new", "2"]]);
  expect(client.call("HGETALL", "h")).toEqual(["new", "2"]);
});

test("deleting or overwriting a hash costs the same for any size and leaves its rows to the sweeper", () => {
  const node = new RedisNode();
  const client = node.connect();
  const fields = Array.from({ length: 500 }, (_, i) => [`f${i}`, i]).flat();
  client.call("HSET", "h", ...fields);
  node.turn();
  const before = node.kv.evaluator.statistics.operationsTotal;
  expect(client.call("DEL", "h")).toBe(1);
  expect(node.kv.evaluator.statistics.operationsTotal - before).toBe(2);
  expect(node.rows(TOMBSTONES)).toHaveLength(1);
  expect(node.rows(ELEMENTS)).toHaveLength(500);
  client.call("HSET", "h", "f1", "again");
  expect(client.call("HGETALL", "h")).toEqual(["f1", "again"]);
  expect(client.pipeline(["SET", "h", "text"], ["GET", "h"], ["HGET", "h", "f1"])).toEqual([
    "OK",
    "text",
    "WRONGTYPE Operation against a key holding the wrong kind of value",
  ]);
});

test("the cost of HSET and HDEL depends on their fields and not on the size of the hash", () => {
  const node = new RedisNode();
  const client = node.connect();
  const fields = Array.from({ length: 3000 }, (_, i) => [`f${i}`, i]).flat();
  client.call("HSET", "h", ...fields);
  node.turn();
  const operations = (...words: string[]): number => {
    const before = node.kv.evaluator.statistics.operationsTotal;
    client.call(...words);
    return node.kv.evaluator.statistics.operationsTotal - before;
  };
  expect(operations("HSET", "h", "f7", "changed")).toBe(1);
  expect(operations("HSET", "h", "fresh", "x")).toBe(2);
  expect(operations("HDEL", "h", "f8", "f9", "absent")).toBe(3);
  expect(operations("HDEL", "h", "absent")).toBe(0);
});

test.each([999, 1001, 5000])(
  "HGETALL returns all %i fields, whether or not their rows are in memory",
  (count) => {
    const random = new SeededRandom(count);
    const node = new RedisNode({ hotRowsBytes: 0 });
    node.isInMemory = () => random.chance(0.5);
    const client = node.connect();
    const expected = new Map<string, string>();
    for (let i = 0; i < count; i++)
      expected.set(`field ${i}`, random.bytes(random.below(40)).toString("latin1"));
    expect(client.call("HSET", "h", ...[...expected].flat())).toBe(count);
    const [all, answer] = client.pipeline(["HGETALL", "h"], ["PING"]);
    expect(pairsOf(all)).toEqual(expected);
    expect(answer).toBe("PONG");
    // After a write on the same connection, HGETALL must see that write.
    client.pipeline(["HSET", "h", "field 0", "new"], ["HDEL", "h", "field 1"]);
    const replies = client.pipeline(["HSET", "h", "field 2", "newer"], ["HGETALL", "h"]);
    expected.set("field 0", "new").set("field 2", "newer").delete("field 1");
    expect(pairsOf(replies[1])).toEqual(expected);
  },
);

test("HGETALL reads a hash with large values correctly", () => {
  const client = new RedisNode().connect();
  const value = "v".repeat(400 * 1024);
  client.call("HSET", "h", "a", value, "b", value, "c", value, "d", value);
  expect([...pairsOf(client.call("HGETALL", "h")).values()].every((found) => found === value)).toBe(true);
});

test("a client that disconnects during HGETALL leaves no memory in use", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("HSET", "h", ...Array.from({ length: 5000 }, (_, i) => [`f${i}`, i]).flat());
  client.send(["HGETALL", "h"]);
  node.kv.settle();
  client.close();
  for (let i = 0; i < 20; i++) node.turn();
  expect(node.pool.lentBytes).toBe(0);
  expect(node.connect().call("HLEN", "h")).toBe(5000);
});

test("a field of 64 KiB is accepted and a longer one is refused", () => {
  const client = new RedisNode().connect();
  const field = "f".repeat(64 * 1024);
  expect(client.call("HSET", "h", field, 1)).toBe(1);
  expect(client.call("HGET", "h", `${field}x`)).toBeNull();
  expect(client.call("HSET", "h", `${field}x`, 2)).toBe(1);
  expect(client.call("HMGET", "h", field, `${field}x`)).toEqual(["1", "2"]);
  expect(client.call("HDEL", "h", field)).toBe(1);
});

test("a field that is too long for any hash counts as missing", () => {
  const client = new RedisNode().connect();
  const field = "f".repeat(600_000);
  client.call("HSET", "h", "a", 1, "b", 2);
  expect(client.pipeline(["HGET", "h", field], ["HDEL", "h", field, "a"], ["HLEN", "h"])).toEqual([
    null,
    1,
    1,
  ]);
});

test("a small hash lies in its header row, and gets a row for each field when it outgrows that", () => {
  const node = new RedisNode();
  const client = node.connect();
  for (let i = 0; i < 128; i++) client.call("HSET", "h", `f${i}`, i);
  expect([node.rows(HEADERS).length, node.rows(ELEMENTS).length]).toEqual([1, 0]);
  client.call("EXPIRE", "h", 100);
  client.call("HSET", "h", "f128", 128);
  expect([node.rows(HEADERS).length, node.rows(ELEMENTS).length]).toEqual([1, 129]);
  expect(client.pipeline(["HLEN", "h"], ["TTL", "h"], ["HGET", "h", "f7"])).toEqual([129, 100, "7"]);
  client.pipeline(["HSET", "wide", "a", 1], ["HSET", "wide", "b", "x".repeat(8192)]);
  expect(node.rows(ELEMENTS)).toHaveLength(131);
});

test.each([1, 2, 3, 4])("random commands on hashes of every size agree with a map (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const node = new RedisNode({ hotRowsBytes: seed % 2 === 0 ? 0 : 1e6 });
  const client = node.connect();
  const expected = new Map<string, string>();
  const range = random.pick([5, 140, 300]);
  for (let i = 0; i < 400; i++) {
    const fields = Array.from({ length: random.between(1, 12) }, () => `f${random.below(range)}`);
    if (random.chance(0.6)) {
      const size = expected.size;
      const pairs = fields.map((field) => [field, "v".repeat(random.below(90))] as const);
      for (const [field, value] of pairs) expected.set(field, value);
      expect(client.call("HSET", "h", ...pairs.flat())).toBe(expected.size - size);
    } else if (random.chance(0.7)) {
      const removed = new Set(fields.filter((field) => expected.delete(field)));
      expect(client.call("HDEL", "h", ...fields)).toBe(removed.size);
    } else {
      expect(client.call("HMGET", "h", ...fields)).toEqual(
        fields.map((field) => expected.get(field) ?? null),
      );
    }
    if (random.chance(0.05)) expect(pairsOf(client.call("HGETALL", "h"))).toEqual(expected);
    if (random.chance(0.02)) node.turn();
    if (random.chance(0.01)) {
      client.call("DEL", "h");
      expected.clear();
    }
  }
  expect(client.call("HLEN", "h")).toBe(expected.size);
  expect(pairsOf(client.call("HGETALL", "h"))).toEqual(expected);
});
