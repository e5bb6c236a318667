// Tests that commands wait while a transaction over several groups has locked their keys, whichever way they read or write.
import { KeyLock } from "../../../../../src/database/kv/locks/key-locks";
import { RedisNode } from "../redis-node";

type Words = readonly string[];

const LONG = "x".repeat(2_000_000);
const HLC_TIME = { ms: 1, counter: 0 };
const attempt = { started: HLC_TIME, node: 1, process: 1, number: 1, age: HLC_TIME };

/** A node with keys of every type. */
function filled(key = ""): RedisNode {
  const node = new RedisNode();
  const client = node.connect();
  if (key === "long") client.call("SET", "long", LONG);
  client.pipeline(
    ["SET", "string", "1"],
    ["HSET", "hash", "field", "1"],
    ["RPUSH", "list", "b", "a"],
    ["SADD", "set", "a"],
    ["ZADD", "sorted", "1", "a"],
    ["XADD", "stream", "1-0", "field", "1"],
    ["SET", "free", "1"],
  );
  return node;
}

function lock(node: RedisNode, userKey: string, isWritten = true): KeyLock {
  const { locks } = node.kv.evaluator;
  const held = new KeyLock({
    attempt,
    keys: [{ database: 0, userKey, isWritten }],
    locksAll: false,
    expiresMs: 0,
  });
  locks.add(held);
  return held;
}

/** Replies that come within some turns. */
function repliesOf(node: RedisNode, ...commands: readonly Words[]): unknown[] {
  const client = node.connect();
  client.send(...commands);
  for (let turn = 0; turn < 20; turn++) node.turn();
  return client.taken();
}

const WRITES: readonly (readonly [key: string, ...command: string[]])[] = [
  ["string", "SET", "string", "2"],
  ["absent", "SET", "absent", "2"],
  ["string", "SET", "string", "2", "EX", "9"],
  ["string", "SET", "string", "2", "GET"],
  ["string", "SET", "string", LONG],
  ["string", "SETEX", "string", "9", "2"],
  ["absent", "SETNX", "absent", "2"],
  ["string", "GETSET", "string", "2"],
  ["string", "MSET", "free", "1", "string", "2"],
  ["string", "MSET", "free", LONG, "string", "2"],
  ["absent", "MSETNX", "absent", "2"],
  ["string", "APPEND", "string", "2"],
  ["long", "APPEND", "long", "2"],
  ["string", "INCR", "string"],
  ["string", "SETRANGE", "string", "1", "2"],
  ["string", "SETBIT", "string", "1", "1"],
  ["string", "BITFIELD", "string", "SET", "u8", "0", "1"],
  ["string", "BITOP", "NOT", "string", "free"],
  ["absent", "PFADD", "absent", "a"],
  ["absent", "PFMERGE", "absent", "none"],
  ["string", "DEL", "string"],
  ["string", "GETDEL", "string"],
  ["string", "EXPIRE", "string", "9"],
  ["string", "RENAME", "string", "other"],
  ["string", "RENAME", "free", "string"],
  ["string", "COPY", "free", "string", "REPLACE"],
  ["string", "MOVE", "string", "1"],
  ["hash", "HSET", "hash", "field", "2"],
  ["list", "LPUSH", "list", "2"],
  ["list", "BLPOP", "list", "0"],
  ["list", "LMOVE", "list", "other", "LEFT", "LEFT"],
  ["list", "SORT", "set", "ALPHA", "STORE", "list"],
  ["set", "SADD", "set", "2"],
  ["set", "SUNIONSTORE", "set", "none"],
  ["sorted", "ZADD", "sorted", "2", "b"],
  ["sorted", "ZUNIONSTORE", "sorted", "1", "none"],
  ["stream", "XADD", "stream", "*", "field", "2"],
  ["string", "EVAL", "return redis.call('SET', KEYS[1], '2')", "1", "string"],
  ["string", "FLUSHDB"],
  ["string", "FLUSHALL"],
  ["string", "SWAPDB", "0", "1"],
];

const READS: readonly (readonly [key: string, ...command: string[]])[] = [
  ["string", "GET", "string"],
  ["long", "GET", "long"],
  ["string", "MGET", "free", "string"],
  ["string", "EXISTS", "string"],
  ["hash", "HGETALL", "hash"],
  ["list", "LRANGE", "list", "0", "-1"],
  ["string", "KEYS", "*"],
  ["string", "DBSIZE"],
  ["string", "SCAN", "0"],
];

test.each(WRITES)("while %s is locked, %s waits: %s", (key, ...command) => {
  const node = filled(key);
  const held = lock(node, key);
  expect(repliesOf(node, command)).toEqual([]);
  node.kv.evaluator.locks.end(held);
  expect(repliesOf(node, command).length).toBe(1);
});

test.each(READS)("while %s is locked, %s waits only if it is locked for writing: %s", (key, ...command) => {
  const node = filled(key);
  const reading = lock(node, key, false);
  expect(repliesOf(node, command).length).toBe(1);
  node.kv.evaluator.locks.end(reading);
  lock(node, key);
  expect(repliesOf(node, command)).toEqual([]);
});

test("a write also waits for a key that is only locked for reading", () => {
  const node = filled();
  lock(node, "string", false);
  expect(repliesOf(node, ["SET", "string", "2"])).toEqual([]);
});

test("RESTORE waits for a lock", () => {
  const node = filled();
  const dump = String(node.connect().call("DUMP", "string"));
  lock(node, "string");
  expect(repliesOf(node, ["RESTORE", "string", "0", dump, "REPLACE"])).toEqual([]);
});

test("a transaction of one group waits for the locks that its commands meet, and has no effect before", () => {
  const node = filled();
  const held = lock(node, "string");
  const replies = ["MULTI", "EXEC"].map((word) => [word]);
  expect(repliesOf(node, replies[0]!, ["SET", "free", "2"], ["SET", "string", "2"], replies[1]!)).toEqual([
    "OK",
    "QUEUED",
    "QUEUED",
  ]);
  expect(repliesOf(node, ["GET", "free"])).toEqual(["1"]);
  node.kv.evaluator.locks.end(held);
  node.turn();
  expect(repliesOf(node, ["MGET", "free", "string"])).toEqual([["2", "2"]]);
});
