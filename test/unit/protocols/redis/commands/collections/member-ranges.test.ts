// Ranges by member over elements with different scores. The expected values are those of redis-server 7.0.15.
import { RedisNode } from "../../redis-node";

test("ranges by member follow the members if they ascend with the scores", () => {
  const client = new RedisNode().connect();
  client.call("ZADD", "z", 1, "ant", 2, "bee", 3, "cat");
  expect(client.call("ZRANGEBYLEX", "z", "[bee", "(cat")).toEqual(["bee"]);
  expect(client.call("ZRANGEBYLEX", "z", "[bee", "+")).toEqual(["bee", "cat"]);
  expect(client.call("ZREVRANGEBYLEX", "z", "[bee", "-")).toEqual(["bee", "ant"]);
  expect(client.call("ZLEXCOUNT", "z", "(ant", "[cat")).toBe(2);
  expect(client.call("ZRANGESTORE", "copy", "z", "[bee", "(cat", "BYLEX")).toBe(1);
  expect(client.call("ZREMRANGEBYLEX", "z", "[ant", "[ant")).toBe(1);
  expect(client.call("ZRANGE", "z", 0, -1)).toEqual(["bee", "cat"]);
});

test("a small set whose members do not ascend is walked from the end where the range begins", () => {
  const client = new RedisNode().connect();
  client.call("ZADD", "z", 1, "a", 2, "c", 3, "x", 4, "b", 5, "d");
  expect(client.call("ZRANGEBYLEX", "z", "[b", "[d")).toEqual(["c"]);
  expect(client.call("ZREVRANGEBYLEX", "z", "[d", "[b")).toEqual(["d", "b", "x", "c"]);
  expect(client.call("ZRANGEBYLEX", "z", "[x", "+")).toEqual([]);
});

test("a large set is searched, also if its rows are not in memory", () => {
  const node = new RedisNode();
  const client = node.connect();
  const member = (at: number): string => `m${String(at).padStart(5, "0")}`;
  client.call("ZADD", "z", ...Array.from({ length: 5000 }, (_, at) => [at >> 1, member(at)]).flat());
  expect(client.call("ZLEXCOUNT", "z", `(${member(100)}`, `[${member(4000)}`)).toBe(3900);
  node.kv.evaluator.leadership.following();
  node.kv.lead(node.kv.group.term + 1);
  node.isInMemory = () => false;
  client.send(["ZRANGEBYLEX", "z", `[${member(3333)}`, `(${member(3335)}`]);
  for (let turn = 0; turn < 100; turn++) node.turn();
  expect(client.taken()).toEqual([[member(3333), member(3334)]]);
});
