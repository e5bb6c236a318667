// Long commands on whole keys let go of their group, so that they hold up only the writers of their own keys.
import { deleteOrphans } from "../../../../../../src/database/kv/sweeper/orphans";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { Space, elementPrefixLength } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

type Words = readonly (string | number)[];

const COUNT = 12_000;
const MEMBERS = Array.from({ length: COUNT }, (_, at) => `m${at}`);
const SET = ["SADD", "k", ...MEMBERS];
const SORTED = ["ZADD", "k", ...MEMBERS.flatMap((member, at) => [at, member])];
const LIST = ["RPUSH", "k", ...MEMBERS];

class Scene {
  readonly node = new RedisNode();
  readonly slow = this.node.connect();
  readonly other = this.node.connect();

  /** Returns when the command has let go of its group for the first time. */
  constructor(setup: readonly Words[], words: (client: CommandClient) => Words) {
    for (const each of setup) this.other.pipeline(each);
    const command = words(this.other);
    // Every step of a command seems to take long.
    const { clock } = this.node.kv;
    clock.monotonicMs = () => {
      clock.monotonic += 7;
      return clock.monotonic;
    };
    this.slow.send(command);
    for (let turn = 0; turn < 1000 && this.node.server.preparations.size === 0; turn++) this.node.turn();
    expect(this.node.server.preparations.size).toBe(1);
  }

  replyOf(client: CommandClient, eachTurn?: () => void): Reply {
    for (let turn = 0; turn < 100_000; turn++) {
      const [reply] = client.taken();
      if (reply !== undefined) return reply;
      eachTurn?.();
      this.node.turn();
    }
    throw new Error("no reply");
  }
}

test.each<[string, Words, (client: CommandClient) => Words, Words, Reply]>([
  ["RENAME", SET, () => ["RENAME", "k", "to"], ["SCARD", "to"], COUNT],
  ["COPY", SORTED, () => ["COPY", "k", "to"], ["ZRANK", "to", "m11999"], COUNT - 1],
  ["MOVE", SET, () => ["MOVE", "k", 1], ["EXISTS", "k"], 0],
  [
    "RESTORE",
    SET,
    (client) => ["RESTORE", "to", 0, client.call("DUMP", "k") as string],
    ["SCARD", "to"],
    COUNT,
  ],
  ["SUNIONSTORE", SET, () => ["SUNIONSTORE", "to", "k", "absent"], ["SISMEMBER", "to", "m7"], 1],
  ["ZUNIONSTORE", SORTED, () => ["ZUNIONSTORE", "k", 2, "k", "k"], ["ZSCORE", "k", "m7"], "14"],
  ["SORT", LIST, () => ["SORT", "k", "ALPHA", "STORE", "to"], ["LINDEX", "to", -1], "m9999"],
  [
    "BITOP",
    ["SETBIT", "k", 80_000_000, 1],
    () => ["BITOP", "NOT", "to", "k"],
    ["BITPOS", "to", 0],
    80_000_000,
  ],
  [
    "SORT with GET #",
    LIST,
    () => ["SORT", "k", "BY", "nosort", "GET", "#", "STORE", "to"],
    ["LLEN", "to"],
    COUNT,
  ],
  ["LPOP", LIST, () => ["LPOP", "k", COUNT - 1], ["LRANGE", "k", 0, -1], ["m11999"]],
  ["LMPOP", LIST, () => ["LMPOP", 1, "k", "RIGHT", "COUNT", COUNT - 1], ["LRANGE", "k", 0, -1], ["m0"]],
  ["ZPOPMIN", SORTED, () => ["ZPOPMIN", "k", 7000], ["ZRANK", "k", "m11999"], 4999],
  ["LREM", LIST, () => ["LREM", "k", 0, "m11999"], ["LLEN", "k"], COUNT - 1],
  ["ZREMRANGEBYRANK", SORTED, () => ["ZREMRANGEBYRANK", "k", 0, 6999], ["ZRANK", "k", "m11999"], 4999],
])("another key is written during %s", (_, setup, words, question, answer) => {
  const scene = new Scene([setup], words);
  expect([scene.other.call("SET", "unrelated", 1), scene.slow.taken()]).toEqual(["OK", []]);
  scene.replyOf(scene.slow);
  expect(scene.other.call(...question)).toEqual(answer);
  expect(scene.node.server.preparations.size).toBe(0);
});

test("very many elements are removed from a copy, which keeps the time to live", () => {
  const members = Array.from({ length: 52_000 }, (_, at) => `m${at}`);
  const popping = new Scene(
    [
      ["SADD", "k", ...members],
      ["EXPIRE", "k", 1000],
    ],
    () => ["SPOP", "k", 25_000],
  );
  expect([popping.other.call("SET", "unrelated", 1), popping.slow.taken()]).toEqual(["OK", []]);
  const popped = popping.replyOf(popping.slow) as string[];
  const [rest, count, ttl] = popping.other.pipeline(["SMEMBERS", "k"], ["SCARD", "k"], ["TTL", "k"]);
  expect([popped.length, count, new Set([...popped, ...(rest as string[])]).size]).toEqual([
    25_000, 27_000, 52_000,
  ]);
  expect(ttl).toBeGreaterThan(0);

  const sorted = ["ZADD", "k", ...members.flatMap((member, at) => [at, member])];
  const trimming = new Scene([sorted], () => ["ZREMRANGEBYSCORE", "k", 1, 25_000]);
  expect(trimming.replyOf(trimming.slow)).toBe(25_000);
  expect(trimming.other.call("ZRANGE", "k", 0, 1)).toEqual(["m0", "m25001"]);
});

test("a pop that begins again drops the reply that it had begun", () => {
  const scene = new Scene([LIST], () => ["LPOP", "k", COUNT]);
  scene.other.call("EVAL", "return redis.call('LPUSH', 'k', 'late')", 0);
  expect(scene.replyOf(scene.slow)).toEqual(["late", ...MEMBERS.slice(0, -1)]);
  expect(scene.slow.call("LRANGE", "k", 0, -1)).toEqual(["m11999"]);
});

test("nobody sees a part of a long pop, nor of its reply", () => {
  const sorted = ["ZADD", "k", ...MEMBERS.flatMap((member) => [1, member])];
  const scene = new Scene([sorted], () => ["ZMPOP", 1, "k", "MAX", "COUNT", COUNT]);
  expect([scene.other.call("ZCARD", "k"), scene.slow.taken()]).toEqual([COUNT, []]);
  expect(scene.replyOf(scene.slow)).toEqual([
    "k",
    [...MEMBERS]
      .sort()
      .reverse()
      .map((member) => [member, "1"]),
  ]);
});

test("readers see the old state until the end, and writers of both keys wait for it", () => {
  const scene = new Scene([SET], () => ["RENAME", "k", "to"]);
  const [source, target] = [scene.node.connect(), scene.node.connect()];
  source.send(["SADD", "k", "late"]);
  target.send(["SADD", "to", "late"]);
  expect(scene.other.pipeline(["SCARD", "k"], ["EXISTS", "to"])).toEqual([COUNT, 0]);
  expect([source.taken(), target.taken()]).toEqual([[], []]);
  expect([scene.slow, source, target].map((client) => scene.replyOf(client))).toEqual(["OK", 1, 1]);
  expect(scene.other.pipeline(["SCARD", "k"], ["SCARD", "to"])).toEqual([1, COUNT + 1]);
});

test.each<[string, Words, Words, Reply, number]>([
  [
    "a script changes its source",
    ["COPY", "k", "to"],
    ["EVAL", "return redis.call('SADD', 'k', 'late')", 0],
    1,
    COUNT + 1,
  ],
  ["the database is flushed", ["COPY", "k", "to"], ["FLUSHDB"], 0, 0],
  [
    "a script creates its target",
    ["RENAMENX", "k", "to"],
    ["EVAL", "return redis.call('SADD', 'to', 'a')", 0],
    0,
    1,
  ],
])("a transfer begins again if %s", (_, words, change, reply, members) => {
  const scene = new Scene([SET], () => words);
  scene.other.call(...change);
  expect([scene.replyOf(scene.slow), scene.other.call("SCARD", "to")]).toEqual([reply, members]);
});

test("MOVE does not replace a key that another database has got meanwhile", () => {
  const scene = new Scene([SET], () => ["MOVE", "k", 1]);
  scene.other.pipeline(["SELECT", 1], ["EVAL", "return redis.call('SET', 'k', 'mine')", 0]);
  expect([scene.replyOf(scene.slow), scene.other.call("GET", "k")]).toEqual([0, "mine"]);
});

test("a source that expires meanwhile is not copied", () => {
  const scene = new Scene([SET, ["EXPIRE", "k", 1000]], () => ["COPY", "k", "to"]);
  scene.node.kv.clock.wall += 2_000_000;
  expect([scene.replyOf(scene.slow), scene.other.call("EXISTS", "to")]).toEqual([0, 0]);
});

test("the sweeper spares the staged rows, and the command's header outlasts the hot rows", () => {
  const scene = new Scene([SET], () => ["RENAME", "k", "to"]);
  const { evaluator } = scene.node.kv;
  let checks = 0;
  scene.replyOf(scene.slow, () => {
    if (evaluator.busy || scene.node.server.preparations.size === 0) return;
    expect(evaluator.overlay.cache.headers.reuses).toBe(false);
    const rows = scene.node.rows(String.fromCharCode(Space.element));
    for (const prefix of new Set(rows.map((row) => row.slice(0, elementPrefixLength(row))))) {
      evaluator.beginLatest(3);
      expect(deleteOrphans(evaluator, prefix)).toBe(false);
      evaluator.finish();
      checks++;
    }
  });
  expect(checks).toBeGreaterThan(1);
  expect(scene.other.call("SMEMBERS", "to")).toHaveLength(COUNT);
  expect(evaluator.overlay.cache.headers.reuses).toBe(true);
});
