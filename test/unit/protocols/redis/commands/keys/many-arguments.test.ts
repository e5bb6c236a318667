// Commands with very many keys or names take several turns, so that the node goes on with its other work.
import { MAX_ARGUMENTS_AT_ONCE } from "../../../../../../src/protocols/redis/commands/many-arguments";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";

/** Every third name exists. */
const NAMES = Array.from({ length: MAX_ARGUMENTS_AT_ONCE + 123 }, (_, i) => `name${i}`);
const exists = (at: number): boolean => at % 3 === 0;
const PRESENT = NAMES.filter((_, at) => exists(at));
const each = (present: Reply, absent: Reply): Reply[] =>
  NAMES.map((_, at) => (exists(at) ? present : absent));

const MSET = ["MSET", ...PRESENT.flatMap((name) => [name, "1"])];
const COUNT = String(NAMES.length);
const LAST = NAMES.at(-1)!;
const CASES: readonly (readonly [
  name: string,
  first: string[],
  fill: string[],
  expected: Reply,
  last?: string[],
])[] = [
  ["BITOP", ["OR", "key"], MSET, 1],
  ["SUNION", [], ["SADD", LAST, "member"], ["member"]],
  ["ZUNION", [COUNT], ["ZADD", LAST, "1", "member"], ["member"]],
  ["BLPOP", [], ["RPUSH", LAST, "element"], [LAST, "element"], ["0"]],
  ["LMPOP", [COUNT], ["RPUSH", LAST, "element"], [LAST, ["element"]], ["LEFT"]],
  ["BZPOPMIN", [], ["ZADD", LAST, "1", "member"], [LAST, "member", "1"], ["0"]],
  [
    "XREAD",
    ["STREAMS"],
    ["XADD", LAST, "1-1", "a", "b"],
    [[LAST, [["1-1", ["a", "b"]]]]],
    NAMES.map(() => "0"),
  ],
  ["DEL", [], MSET, PRESENT.length],
  ["EXISTS", [], MSET, PRESENT.length],
  ["HMGET", ["key"], ["HSET", "key", ...PRESENT.flatMap((name) => [name, "1"])], each("1", null)],
  ["SMISMEMBER", ["key"], ["SADD", "key", ...PRESENT], each(1, 0)],
  [
    "GEOHASH",
    ["key"],
    ["GEOADD", "key", ...PRESENT.flatMap((name) => ["13.361389", "38.115556", name])],
    each("sqc8b49rny0", null),
  ],
  ["ZMSCORE", ["key"], ["ZADD", "key", ...PRESENT.flatMap((name) => ["1", name])], each("1", null)],
];

describe.each(
  CASES.map(([name, first, fill, expected, last = []]) => ({ name, first, fill, expected, last })),
)("$name with very many arguments", ({ name, first, fill, expected, last }) => {
  const words = [name, ...first, ...NAMES, ...last];

  test("lets another client have its reply first", () => {
    const node = new RedisNode();
    const [client, other] = [node.connect(), node.connect()];
    client.call(...fill);
    // Work takes time.
    const { clock } = node.kv;
    clock.monotonicMs = (): number => {
      clock.monotonic += 0.5;
      return clock.monotonic;
    };
    client.send(words);
    node.kv.settle();
    expect([other.call("PING"), client.taken()]).toEqual(["PONG", []]);
    expect(client.pipeline(["PING"])[0]).toEqual(expected);
  });

  test("has the same reply in a transaction whose rows are on disk", () => {
    const node = new RedisNode({ hotRowsBytes: 0 });
    const client = node.connect();
    client.call(...fill);
    node.turn();
    let reads = 0;
    node.isInMemory = (): boolean => ++reads % 700 !== 0;
    expect(client.pipeline(["MULTI"], words, ["EXEC"])[2]).toEqual([expected]);
  });
});

describe("beside a long entry of a stream", () => {
  const ids = Array.from({ length: 200 }, (_, at) => `100-${at + 1}`);
  const streams = ["COUNT", "1", "STREAMS", ...ids.map(() => "key"), ...ids];
  const add = (id: string, value = "v".repeat(100)): string[] => ["XADD", "key", id, "f", value];

  test.each([
    ["XDEL", ["key", ...ids]],
    ["XCLAIM", ["key", "group", "other", "0", ...ids]],
    ["XAUTOCLAIM", ["key", "group", "other", "0", "100-1", "COUNT", "200"]],
    ["XREADGROUP", ["GROUP", "group", "consumer", "STREAMS", "key", "100-0"]],
    ["XREAD", streams],
  ])("%s pauses between its searches for deleted ids", (name, words) => {
    const node = new RedisNode();
    const client = node.connect();
    const others = (first: number): string[][] =>
      Array.from({ length: 50 }, (_, at) => add(`${first + at}-0`));
    client.pipeline(
      ...others(1),
      add("100-0", "v".repeat(300_000)),
      ...ids.map((id) => add(id)),
      ...others(200),
      ["XGROUP", "CREATE", "key", "group", "0"],
      ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", "key", ">"],
      ["XDEL", "key", ...ids],
    );
    const { clock } = node.kv;
    clock.monotonicMs = (): number => {
      clock.monotonic += 0.5;
      return clock.monotonic;
    };
    client.send([name, ...words]);
    node.kv.settle();
    expect(client.taken()).toEqual([]);
    expect(client.pipeline(["PING"])).toEqual([name === "XDEL" ? 0 : expect.any(Array), "PONG"]);
  });
});

test("more keys than a function can have arguments do not end the node", () => {
  const client = new RedisNode().connect();
  const keys = new Array<string>(140_000).fill("key");
  const replies = client.pipeline(
    ["BITOP", "OR", "result", ...keys],
    ["ZINTER", String(keys.length), ...keys],
  );
  expect(replies).toEqual([0, []]);
});

test("a wrong score among very many changes nothing", () => {
  const client = new RedisNode().connect();
  const words = ["ZADD", "key", ...NAMES.flatMap((name) => [name === LAST ? "x" : "1", name])];
  expect(client.pipeline(words, ["EXISTS", "key"])).toEqual(["ERR value is not a valid float", 0]);
});

test("an entry of a stream keeps very many fields in order", () => {
  const client = new RedisNode().connect();
  const fields = NAMES.flatMap((name) => [name, "1"]);
  client.call("XADD", "key", "1-1", "a", "b");
  const replies = client.pipeline(
    ["XADD", "key", "MAXLEN", "1", "2-1", ...fields],
    ["XRANGE", "key", "-", "+"],
  );
  expect(replies).toEqual(["2-1", [["2-1", fields]]]);
});

test("a consumer reads more of its pending entries than one step holds", () => {
  const client = new RedisNode().connect();
  const entries = Array.from({ length: 2100 }, (_, at): [string, string[]] => [`${at + 1}-0`, ["a", "b"]]);
  client.pipeline(...entries.map(([id, fields]) => ["XADD", "key", id, ...fields]), [
    "XGROUP",
    "CREATE",
    "key",
    "group",
    "0",
  ]);
  const read = (...words: string[]): Reply | undefined =>
    client.pipeline(["XREADGROUP", "GROUP", "group", "consumer", ...words])[0];
  expect(read("STREAMS", "key", ">")).toEqual([["key", entries]]);
  expect(read("STREAMS", "key", "100")).toEqual([["key", entries.slice(100)]]);
  expect(read("COUNT", "1001", "STREAMS", "key", "0")).toEqual([["key", entries.slice(0, 1001)]]);
});

describe("WATCH", () => {
  test.each([NAMES[0]!, LAST, "another"])("of very many keys, and a change of %s", (key) => {
    const node = new RedisNode();
    const [client, other] = [node.connect(), node.connect()];
    expect(client.pipeline(["WATCH", ...NAMES])).toEqual(["OK"]);
    other.call("SET", key, "1");
    expect(client.pipeline(["MULTI"], ["PING"], ["EXEC"])[2]).toEqual(key === "another" ? ["PONG"] : null);
  });

  test.each(["0", "1"])(
    "of one name in two swapped databases notices a change in database %s",
    (database) => {
      const node = new RedisNode();
      const [client, other] = [node.connect(), node.connect()];
      client.pipeline(["WATCH", "key"], ["SELECT", "1"], ["WATCH", "key"]);
      other.pipeline(["SWAPDB", "0", "1"], ["SELECT", database], ["SET", "key", "1"], ["DEL", "key"]);
      expect(client.pipeline(["MULTI"], ["PING"], ["EXEC"])[2]).toBeNull();
    },
  );
});

test("no message follows the reply to an UNSUBSCRIBE of very many channels", () => {
  const node = new RedisNode();
  const [client, other] = [node.connect(), node.connect()];
  const { clock } = node.kv;
  clock.monotonicMs = (): number => {
    clock.monotonic += 0.5;
    return clock.monotonic;
  };
  client.send(["SUBSCRIBE", ...NAMES]);
  client.send(["UNSUBSCRIBE"]);
  for (let turn = 0; turn < 100; turn++) {
    other.call("PUBLISH", LAST, "hello");
    node.turn();
  }
  const replies = client.taken();
  expect(replies).toContainEqual(["message", LAST, "hello"]);
  expect(replies.slice(-NAMES.length)).toEqual(
    NAMES.map((name, at) => ["unsubscribe", name, NAMES.length - at - 1]),
  );
});
