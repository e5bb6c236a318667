// Tests SORT beyond what is compared with redis-server: collections that take several turns, long strings behind patterns,
// and refusals.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { RedisNode } from "../../redis-node";

test("thousands of elements are sorted over several turns, by themselves and by weights that are on disk", () => {
  const random = new SeededRandom(1);
  const node = new RedisNode({ hotRowsBytes: 0, maxBatchBytes: 64 * 1024 });
  const client = node.connect();
  const numbers = random.shuffle(Array.from({ length: 3000 }, (_, i) => String(i)));
  client.call("SADD", "s", ...numbers);
  client.call("HSET", "weights", ...numbers.slice(0, 50).flatMap((number) => [number, -Number(number)]));
  node.isInMemory = () => random.chance(0.9);
  const sorted = [...numbers].sort((a, b) => Number(a) - Number(b));
  expect(client.call("SORT_RO", "s")).toEqual(sorted);
  expect(client.call("SORT", "s", "DESC", "LIMIT", 10, 5)).toEqual(sorted.reverse().slice(10, 15));
  expect(client.call("SORT", "s", "STORE", "stored")).toBe(3000);
  expect(client.call("SORT", "stored", "BY", "nosort")).toEqual(sorted.reverse());
});

test("patterns lead to strings of any length", () => {
  const client = new RedisNode().connect();
  const long = "x".repeat(200_000);
  client.pipeline(["SADD", "s", "a", "b"], ["SET", "text:a", long], ["SETRANGE", "text:b", 100_000, "end"]);
  const padded = `${"\0".repeat(100_000)}end`;
  expect(client.call("SORT", "s", "ALPHA", "GET", "text:*")).toEqual([long, padded]);
  expect(client.call("SORT", "s", "ALPHA", "BY", "text:*")).toEqual(["b", "a"]);
});

test("a number beyond the doubles is refused, and a result that takes too much memory, too", () => {
  const client = new RedisNode({ limits: { maxResultBytes: 1000 } }).connect();
  client.pipeline(["SADD", "s", "1e400"], ["SADD", "long", "x".repeat(1000)]);
  expect(client.call("SORT", "s")).toBe("ERR One or more scores can't be converted into double");
  expect(client.call("SORT", "long", "ALPHA")).toMatch(/^ERR the result takes more than/);
});
