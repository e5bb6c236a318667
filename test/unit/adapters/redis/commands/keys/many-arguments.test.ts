// Commands with very many keys or names take several turns, so that the node goes on with its other work.
import { MAX_ARGUMENTS_AT_ONCE } from "../../../../../../src/adapters/redis/commands/many-arguments";
import type { Reply } from "../../../../../../src/resp/index";
import { RedisNode } from "../../redis-node";

/** Every third name exists. */
const NAMES = Array.from({ length: MAX_ARGUMENTS_AT_ONCE + 123 }, (_, i) => `name${i}`);
const exists = (at: number): boolean => at % 3 === 0;
const PRESENT = NAMES.filter((_, at) => exists(at));
const each = (present: Reply, absent: Reply): Reply[] =>
  NAMES.map((_, at) => (exists(at) ? present : absent));

const MSET = ["MSET", ...PRESENT.flatMap((name) => [name, "1"])];
const CASES: readonly (readonly [name: string, first: string[], fill: string[], expected: Reply])[] = [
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

describe.each(CASES)("%s with very many arguments", (name, first, fill, expected) => {
  const words = [name, ...first, ...NAMES];

  test("lets another client have its reply first", () => {
    const node = new RedisNode();
    const [client, other] = [node.connect(), node.connect()];
    client.call(...fill);
    // Work takes time.
    const { clock } = node.kv;
    clock.monotonicMs = (): number => (clock.monotonic += 0.5);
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
