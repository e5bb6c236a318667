// Tests that a packed collection which small changes write again and again moves to rows, and keeps its content.
import { Space } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);
const NAMES = Array.from({ length: 100 }, (_, i) => `${i}`.padEnd(50, "x"));

const KINDS = [
  { type: "hash", fill: ["HSET", "k", ...NAMES.flatMap((name, i) => [name, i])], read: ["HKEYS", "k"] },
  { type: "set", fill: ["SADD", "k", ...NAMES], read: ["SMEMBERS", "k"] },
  {
    type: "zset",
    fill: ["ZADD", "k", ...NAMES.flatMap((name, i) => [i, name])],
    read: ["ZRANGE", "k", 0, -1],
  },
] as const;

test.each(KINDS.slice(1))(
  "a long $type that often gets a new time to live moves to rows",
  ({ fill, read }) => {
    const node = new RedisNode();
    const client = node.connect();
    client.call(...fill);
    for (let i = 1; i < 8; i++) client.call("EXPIRE", "k", 100 * i);
    const digest = client.call("DEBUG", "DIGEST-VALUE", "k");
    expect(node.rows(ELEMENTS)).toHaveLength(0);
    expect(client.pipeline(["MULTI"], ["EXPIRE", "k", 800], ["TTL", "k"], ["EXEC"]).at(-1)).toEqual([1, 800]);
    expect(node.rows(ELEMENTS).length).toBeGreaterThanOrEqual(100);
    expect((client.call(...read) as string[]).sort()).toEqual([...NAMES].sort());
    expect(client.call("DEBUG", "DIGEST-VALUE", "k")).toEqual(digest);
  },
);

test.each([
  ["HDEL", KINDS[0]],
  ["SREM", KINDS[1]],
] as const)("a long value moves to rows at the eighth %s", (command, { fill, read }) => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline([...fill], ["EXPIREAT", "k", 4_000_000_000]);
  for (let i = 0; i < 20; i++) expect(client.call(command, "k", "absent")).toBe(0);
  for (const name of NAMES.slice(0, 6)) expect(client.call(command, "k", name)).toBe(1);
  expect(node.rows(ELEMENTS)).toHaveLength(0);
  for (const name of NAMES.slice(6, 10)) expect(client.call(command, "k", name)).toBe(1);
  expect(node.rows(ELEMENTS)).toHaveLength(90);
  expect((client.call(...read) as string[]).sort()).toEqual(NAMES.slice(10).sort());
  expect(client.call("EXPIRETIME", "k")).toBe(4_000_000_000);
});

test("a hash that is built field by field keeps its order", () => {
  const client = new RedisNode().connect();
  for (const name of NAMES) client.call("HSET", "k", name, 1);
  expect(client.call("HKEYS", "k")).toEqual(NAMES);
});

test("a long sorted set moves to rows at its eighth change", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call(...KINDS[2].fill);
  for (const name of NAMES.slice(0, 7)) client.call("ZINCRBY", "k", 100, name);
  expect(node.rows(ELEMENTS)).toHaveLength(0);
  expect(client.call("ZPOPMIN", "k")).toEqual([NAMES[7], "7"]);
  expect(node.rows(ELEMENTS).length).toBeGreaterThan(99);
  expect(client.call("ZRANGE", "k", 0, -1)).toEqual([...NAMES.slice(8), ...NAMES.slice(0, 7)]);
});
