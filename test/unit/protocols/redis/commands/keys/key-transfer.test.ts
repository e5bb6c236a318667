// Tests RENAME, RENAMENX, COPY and MOVE, in one turn and as long writes, and their interruption by a lost leadership or
// a kill.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Sweeper } from "../../../../../../src/database/kv/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const NO_SUCH_KEY = "ERR no such key";
/** More rows than are copied in one turn. */
const MANY = 3000;

function bigHash(client: CommandClient, key: string, fields = MANY, padding = 0): void {
  const pad = ".".repeat(padding);
  for (let from = 0; from < fields; from += 500) {
    const words = Array.from({ length: 500 }, (_, i) => [`f${from + i}`, `v${from + i}${pad}`]).flat();
    client.call("HSET", key, ...words);
  }
}

function hashOf(client: CommandClient, key: string): Map<string, string> {
  const words = client.call("HGETALL", key) as string[];
  return new Map(words.filter((_, i) => i % 2 === 0).map((field, i) => [field, words[2 * i + 1]!]));
}

function expectBigHash(client: CommandClient, key: string, fields = MANY): void {
  const hash = hashOf(client, key);
  expect(hash.size).toBe(fields);
  expect([hash.get("f0"), hash.get("f1234"), hash.get(`f${fields - 1}`)]).toEqual([
    "v0",
    "v1234",
    `v${fields - 1}`,
  ]);
}

/** Number of element rows in storage. */
function elementRows(node: RedisNode): number {
  return node.rows("\x11").length;
}

test("RENAME moves a value with its time to live and replaces the target", () => {
  const client = new RedisNode().connect();
  client.pipeline(
    ["SET", "a", 1, "EX", 100],
    ["HSET", "b", "f", "v"],
    ["SET", "c", "raw"],
    ["HSET", "h", "f", 1],
  );
  expect(client.pipeline(["RENAME", "a", "b"], ["GET", "b"], ["TTL", "b"], ["EXISTS", "a"])).toEqual([
    "OK",
    "1",
    100,
    0,
  ]);
  expect(client.pipeline(["RENAME", "c", "b"], ["GET", "b"], ["TTL", "b"])).toEqual(["OK", "raw", -1]);
  expect(client.pipeline(["RENAME", "h", "b"], ["HGETALL", "b"], ["TYPE", "h"])).toEqual([
    "OK",
    ["f", "1"],
    "none",
  ]);
  expect(
    client.pipeline(["RENAME", "nosuch", "b"], ["RENAME", "nosuch", "nosuch"], ["RENAME", "b", "b"]),
  ).toEqual([NO_SUCH_KEY, NO_SUCH_KEY, "OK"]);
  expect(client.call("HGETALL", "b")).toEqual(["f", "1"]);
});

test("RENAMENX and COPY without REPLACE do not overwrite a key", () => {
  const client = new RedisNode().connect();
  client.pipeline(["SET", "a", 1, "PX", 5000], ["SET", "b", 2]);
  expect(client.pipeline(["RENAMENX", "a", "b"], ["RENAMENX", "a", "a"], ["COPY", "a", "b"])).toEqual([
    0, 0, 0,
  ]);
  expect(client.pipeline(["COPY", "a", "c"], ["PTTL", "c"], ["GET", "a"])).toEqual([1, 5000, "1"]);
  expect(client.pipeline(["COPY", "a", "b", "replace"], ["MGET", "a", "b"])).toEqual([1, ["1", "1"]]);
  expect(client.pipeline(["RENAMENX", "a", "d"], ["MGET", "a", "d"])).toEqual([1, [null, "1"]]);
  expect(client.call("COPY", "nosuch", "d")).toBe(0);
});

test("an expired target can be replaced, and an expired source counts as missing", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["SET", "a", 1], ["HSET", "b", "f", "v"], ["PEXPIRE", "b", 10]);
  node.kv.clock.wall += 10;
  expect(client.pipeline(["RENAMENX", "a", "b"], ["GET", "b"], ["PTTL", "b"])).toEqual([1, "1", -1]);
  client.pipeline(["PEXPIRE", "b", 10]);
  node.kv.clock.wall += 10;
  expect(client.pipeline(["RENAME", "b", "c"], ["COPY", "b", "c"], ["MOVE", "b", 1])).toEqual([
    NO_SUCH_KEY,
    0,
    0,
  ]);
});

test("COPY and MOVE to another database leave the keys of the first one alone", () => {
  const client = new RedisNode().connect();
  client.pipeline(["HSET", "h", "f", "v"], ["EXPIRE", "h", 50], ["SET", "s", 1]);
  expect(client.pipeline(["COPY", "h", "h", "DB", 3], ["HSET", "h", "g", "w"], ["MOVE", "s", 3])).toEqual([
    1, 1, 1,
  ]);
  expect(
    client.pipeline(["EXISTS", "s"], ["MOVE", "h", 3], ["SELECT", 3], ["HGETALL", "h"], ["TTL", "h"]),
  ).toEqual([0, 0, "OK", ["f", "v"], 50]);
  expect(client.pipeline(["GET", "s"], ["MOVE", "s", 3], ["COPY", "s", "s", "DB", 3])).toEqual([
    "1",
    "ERR source and destination objects are the same",
    "ERR source and destination objects are the same",
  ]);
});

test("a copy and its source can be changed independently", () => {
  const client = new RedisNode().connect();
  const text = "x".repeat(200_000);
  client.pipeline(["SET", "long", text], ["COPY", "long", "copy"], ["SETRANGE", "long", 100_000, "Y"]);
  expect(client.pipeline(["GET", "copy"], ["GETRANGE", "long", 99_999, 100_001])).toEqual([text, "xYx"]);
  client.pipeline(["APPEND", "copy", "end"], ["DEL", "long"]);
  expect(client.call("GET", "copy")).toBe(`${text}end`);
});

test("a value with many rows is copied completely, and each replaced value leaves a tombstone", () => {
  const node = new RedisNode({ maxBatchBytes: 64 * 1024 });
  const client = node.connect();
  bigHash(client, "h");
  client.pipeline(["EXPIRE", "h", 77], ["HSET", "target", "old", "x".repeat(10_000)]);
  const tombstones = node.rows("\x40").length;
  expect(client.pipeline(["RENAME", "h", "target"], ["EXISTS", "h"], ["TTL", "target"])).toEqual([
    "OK",
    0,
    77,
  ]);
  expectBigHash(client, "target");
  // One tombstone for the source, one for the old value of the target.
  expect(node.rows("\x40").length).toBe(tombstones + 2);
  expect(client.pipeline(["COPY", "target", "again"], ["COPY", "target", "target", "DB", 1])).toEqual([1, 1]);
  client.pipeline(["HSET", "target", "f1234", "changed"], ["HDEL", "target", "f0"]);
  expectBigHash(client, "again");
  client.call("SELECT", 1);
  expectBigHash(client, "target");
});

test("a long rename ignores an expired target and aborts transactions that watch either key", () => {
  const node = new RedisNode({ maxBatchBytes: 64 * 1024 });
  const client = node.connect();
  const watcher = node.connect();
  bigHash(client, "h", 6000, 200);
  client.pipeline(["HSET", "t", "f", "v"], ["PEXPIRE", "t", 10]);
  node.kv.clock.wall += 10;
  for (const [words, key] of [
    [["RENAMENX", "h", "t"], "h"],
    [["RENAMENX", "t", "h"], "h"],
  ] as const) {
    watcher.call("WATCH", key);
    expect(client.call(...words)).toBe(1);
    expect(watcher.pipeline(["MULTI"], ["PING"], ["EXEC"])[2]).toBe(null);
  }
  expect(client.pipeline(["HLEN", "h"], ["EXISTS", "t"], ["TTL", "h"])).toEqual([6000, 0, -1]);
});

test("a long string is renamed with its gaps, which take no rows", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(["SETRANGE", "s", 30_000_000, "tail"], ["SETRANGE", "s", 0, "head".repeat(300_000)]);
  expect(client.pipeline(["RENAME", "s", "t"], ["STRLEN", "t"], ["EXISTS", "s"])).toEqual([
    "OK",
    30_000_004,
    0,
  ]);
  expect(client.pipeline(["GETRANGE", "t", 0, 3], ["GETRANGE", "t", 1_199_996, 1_200_001])).toEqual([
    "head",
    "head\0\0",
  ]);
  expect(client.call("GETRANGE", "t", -5, -1)).toBe("\0tail");
  expect(node.rows("\x11").length).toBeLessThan(60);
});

test("during the rename of a large value, other clients see either the old key or the new one", () => {
  const node = new RedisNode();
  const client = node.connect();
  const reader = node.connect();
  bigHash(client, "h", 20_000);
  node.kv.settle();
  // Every step takes longer than its share of a turn.
  const { clock } = node.kv;
  clock.monotonicMs = () => {
    clock.monotonic += 3;
    return clock.monotonic;
  };
  client.send(["RENAME", "h", "target"]);
  const seen = new Set<string>();
  for (let turn = 0; turn < 2000 && client.taken().length === 0; turn++) {
    reader.send(["HLEN", "h"], ["HLEN", "target"]);
    node.turn();
    const replies = reader.taken();
    if (replies.length === 2) seen.add(replies.join(" "));
  }
  expect(seen).toContain("20000 0");
  for (const lengths of seen) expect(["20000 0", "0 20000"]).toContain(lengths);
  expect(client.pipeline(["HLEN", "h"], ["HLEN", "target"])).toEqual([0, 20_000]);
});

test("a transaction copies a large value together with its other changes", () => {
  const client = new RedisNode().connect();
  bigHash(client, "h");
  expect(
    client
      .pipeline(
        ["MULTI"],
        ["HSET", "h", "more", 1],
        ["RENAME", "h", "t"],
        ["HLEN", "t"],
        ["COPY", "t", "u"],
        ["EXEC"],
      )
      .pop(),
  ).toEqual([1, "OK", MANY + 1, 1]);
  expect(hashOf(client, "t")).toEqual(hashOf(client, "u"));
  expect(client.pipeline(["HGET", "u", "more"], ["EXISTS", "h"])).toEqual(["1", 0]);
});

/** A node that has staged a part of a large rename and has not finished it. */
function interrupted(): { node: RedisNode; client: CommandClient; staged: number } {
  const node = new RedisNode();
  const client = node.connect();
  bigHash(client, "h", 20_000, 200);
  client.pipeline(["SET", "target", "old"]);
  node.kv.settle();
  const { clock } = node.kv;
  clock.monotonicMs = () => {
    clock.monotonic += 3;
    return clock.monotonic;
  };
  client.send(["RENAME", "h", "target"]);
  for (let turn = 0; turn < 2000 && elementRows(node) === 20_000; turn++) node.turn();
  return { node, client, staged: elementRows(node) - 20_000 };
}

function expectNothingHappened(client: CommandClient): void {
  expect(client.pipeline(["GET", "target"], ["HLEN", "h"])).toEqual(["old", 20_000]);
  expect(hashOf(client, "h").size).toBe(20_000);
}

test("a rename that loses leadership leaves the old value, and its garbage is reclaimed", () => {
  const { node, client, staged } = interrupted();
  expect(staged).toBeGreaterThan(0);
  node.kv.evaluator.leadership.following();
  expect(client.taken()).toEqual([expect.stringMatching(/^(TRYAGAIN|UNKNOWN)/)]);
  node.kv.lead(node.kv.group.term + 1);
  const other = node.connect();
  expectNothingHappened(other);
  const sweeper = new Sweeper(node.kv.evaluator, {
    storage: node.kv.storage,
    scheduler: node.kv.scheduler,
    group: node.kv.group.id,
    rowsPerSecond: 1_000_000,
  });
  sweeper.start();
  for (let second = 0; second < 20; second++) {
    node.kv.scheduler.pass(1000);
    node.turn();
  }
  sweeper.stop();
  expect(elementRows(node)).toBe(20_000);
  expectNothingHappened(other);
  expect(other.call("RENAME", "h", "target")).toBe("OK");
  expect(hashOf(other, "target").size).toBe(20_000);
});

test("a rename that is interrupted by a kill leaves the old value and can be repeated", () => {
  const { node, staged } = interrupted();
  expect(staged).toBeGreaterThan(0);
  node.kv.storage.crash(new SeededRandom(1), { kind: "kill" });
  const again = new RedisNode({ disk: node.kv.disk });
  expect(elementRows(again)).toBeGreaterThan(20_000);
  const client = again.connect();
  expectNothingHappened(client);
  expect(client.pipeline(["RENAME", "h", "target"], ["EXISTS", "h"])).toEqual(["OK", 0]);
  expect(hashOf(client, "target").size).toBe(20_000);
});

test("a rename that was answered survives a kill", () => {
  const node = new RedisNode();
  const client = node.connect();
  bigHash(client, "h");
  expect(client.pipeline(["HSET", "target", "old", 1], ["RENAME", "h", "target"])).toEqual([1, "OK"]);
  node.kv.storage.crash(new SeededRandom(2), { unsynced: "lost" });
  const again = new RedisNode({ disk: node.kv.disk }).connect();
  expectBigHash(again, "target");
  expect(again.call("EXISTS", "h")).toBe(0);
});
