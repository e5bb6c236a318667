// Tests sets: random commands against plain sets of JavaScript, for small and large sets and with rows that are not in
// memory; random removal; and results that are stored row by row.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Space } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const ELEMENTS = String.fromCharCode(Space.element);

function membersOf(client: CommandClient, ...words: (string | number)[]): string[] {
  const members = client.call(...words) as string[];
  expect(new Set(members).size).toBe(members.length);
  return [...members].sort();
}

/** Adds members named by the numbers [from, to). */
function add(client: CommandClient, key: string, from: number, to: number): void {
  const members = Array.from({ length: to - from }, (_, i) => `m${from + i}`);
  expect(client.call("SADD", key, ...members)).toBe(to - from);
}

test.each([1, 2, 3, 4])("operations on sets of every size agree with a simple model (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const node = new RedisNode({ hotRowsBytes: seed % 2 === 0 ? 0 : 1e6 });
  if (seed % 2 === 0) node.isInMemory = () => random.chance(0.7);
  const client = node.connect();
  const model = new Map(["a", "b", "c", "d"].map((key) => [key, new Set<string>()]));
  const keys = [...model.keys()];
  for (let i = 0; i < 250; i++) {
    const [first, ...others] = Array.from({ length: random.between(2, 4) }, () => random.pick(keys));
    const set = model.get(first!)!;
    const sets = others.map((key) => model.get(key)!);
    const size = random.chance(0.1) ? 200 : random.between(1, 6);
    const members = Array.from({ length: size }, () => `m${random.below(random.pick([10, 300]))}`);
    const results = {
      SINTER: [...sets[0]!].filter((member) => sets.every((other) => other.has(member))),
      SUNION: [...new Set(sets.flatMap((other) => [...other]))],
      SDIFF: [...sets[0]!].filter((member) => !sets.slice(1).some((other) => other.has(member))),
    };
    const name = random.pick(["SINTER", "SUNION", "SDIFF"] as const);
    const result = results[name];
    const action = random.below(10);
    if (action < 4) {
      const fresh = new Set(members.filter((member) => !set.has(member)));
      expect(client.call("SADD", first!, ...members)).toBe(fresh.size);
      for (const member of members) set.add(member);
    } else if (action < 6) {
      const removed = new Set(members.filter((member) => set.delete(member)));
      expect(client.call("SREM", first!, ...members)).toBe(removed.size);
    } else if (action < 8) {
      expect(membersOf(client, name, ...others)).toEqual([...result].sort());
      expect(client.call("SINTERCARD", others.length, ...others)).toBe(results.SINTER.length);
    } else {
      expect(client.call(`${name}STORE`, first!, ...others)).toBe(result.length);
      model.set(first!, new Set(result));
    }
    expect(client.call("SCARD", first!)).toBe(model.get(first!)!.size);
  }
  for (const [key, set] of model) expect(membersOf(client, "SMEMBERS", key)).toEqual([...set].sort());
});

test("results with thousands of members are computed and stored over several turns", () => {
  const node = new RedisNode({ maxBatchBytes: 64 * 1024 });
  const client = node.connect();
  add(client, "a", 0, 3000);
  add(client, "b", 1500, 4500);
  client.pipeline(["SADD", "old", "x"], ["EXPIRE", "old", 100]);
  expect(client.call("SUNIONSTORE", "old", "a", "b")).toBe(4500);
  expect(client.call("SINTERSTORE", "common", "a", "b")).toBe(1500);
  expect(client.call("SDIFFSTORE", "a", "a", "b")).toBe(1500);
  expect(client.pipeline(["TTL", "old"], ["SCARD", "a"], ["SISMEMBER", "a", "m1499"])).toEqual([-1, 1500, 1]);
  expect(membersOf(client, "SUNION", "a", "b")).toEqual(membersOf(client, "SMEMBERS", "old"));
  expect(client.call("SINTERCARD", 2, "old", "b", "LIMIT", 1200)).toBe(1200);
});

test("an operation in a transaction sees the sets as the earlier commands have left them", () => {
  const client = new RedisNode().connect();
  add(client, "a", 0, 2000);
  const replies = client.pipeline(
    ["MULTI"],
    ["SREM", "a", "m0"],
    ["SADD", "a", "new"],
    ["SUNIONSTORE", "copy", "a", "b"],
    ["SISMEMBER", "copy", "new"],
    ["SISMEMBER", "copy", "m0"],
    ["EXEC"],
  );
  expect(replies.at(-1)).toEqual([1, 1, 2000, 1, 0]);
});

test.each([100, 2500])("SPOP empties a set of %i members, and returns each of them once", (size) => {
  const node = new RedisNode();
  const client = node.connect();
  add(client, "s", 0, size);
  const popped: string[] = [];
  for (const count of [1, 7, size / 2]) popped.push(...(client.call("SPOP", "s", count) as string[]));
  for (let i = 0; i < 20; i++) popped.push(client.call("SPOP", "s") as string);
  expect(client.call("SCARD", "s")).toBe(size - popped.length);
  popped.push(...(client.call("SPOP", "s", size) as string[]));
  expect(new Set(popped).size).toBe(size);
  expect(popped).toHaveLength(size);
  expect(client.pipeline(["EXISTS", "s"], ["SPOP", "s"], ["SPOP", "s", 3])).toEqual([0, null, []]);
});

test("a set of up to 128 members needs no rows of its own", () => {
  const node = new RedisNode();
  const client = node.connect();
  add(client, "s", 0, 128);
  expect(node.rows(ELEMENTS)).toHaveLength(0);
  add(client, "s", 128, 129);
  expect(node.rows(ELEMENTS)).toHaveLength(129);
});

test.each([
  ["SINTERSTORE", ["same", "s", "s"], ["SREM", "same", "m1"], ["SCARD", "same"]],
  ["SUNIONSTORE", ["same", "s"], ["SPOP", "same"], ["SCARD", "same"]],
  ["ZUNIONSTORE", ["same", 1, "s"], ["ZPOPMIN", "same"], ["ZCOUNT", "same", 1, 1]],
  ["ZINTERSTORE", ["same", 1, "s"], ["ZINCRBY", "same", 1, "m1"], ["ZCOUNT", "same", 1, 1]],
])(
  "the result of %s stays packed up to 2,048 members, until it is changed",
  (command, words, change, count) => {
    const node = new RedisNode();
    const client = node.connect();
    add(client, "s", 0, 2048);
    expect(client.call(command, ...words)).toBe(2048);
    expect(node.rows(ELEMENTS)).toHaveLength(2048);
    client.call(...change);
    expect(node.rows(ELEMENTS).length).toBeGreaterThan(4094);
    expect(client.call(...count)).toBe(2047);
    add(client, "s", 2048, 2049);
    const before = node.rows(ELEMENTS).length;
    expect(client.call(command, ...words)).toBe(2049);
    expect(node.rows(ELEMENTS).length).toBeGreaterThan(before + 2048);
  },
);

describe("a packed hash of 6 KB", () => {
  function changedOften(change: readonly (string | number)[], ...first: (string | number)[][]): RedisNode {
    const node = new RedisNode();
    const client = node.connect();
    for (const words of first) expect(client.call(...words)).toBe("OK");
    client.call("HSET", "key", "hits", 0);
    for (let at = 0; at < 100; at++) client.call("HSET", "key", `field ${at}`, "v".repeat(50));
    client.call("EXPIRE", "key", 100);
    const contents = (client.call("HGETALL", "key") as string[]).sort();
    expect(node.rows(ELEMENTS)).toHaveLength(0);
    for (let time = 0; time < 8; time++) client.call(...change);
    expect((client.call("HGETALL", "key") as string[]).sort()).toEqual(contents);
    expect(client.call("TTL", "key")).toBe(100);
    return node;
  }

  test.each(["HINCRBY", "HSET"])("writes little if %s of one field goes on", (command) => {
    const node = changedOften([command, "key", "hits", 0]);
    const { statistics } = node.kv.evaluator;
    const before = statistics.bytesTotal;
    node.connect().pipeline([command, "key", "hits", 1], ["EXPIRE", "key", 50]);
    expect(statistics.bytesTotal - before).toBeLessThan(200);
  });

  test("keeps its order under EXPIRE, and its size under a limit", () => {
    expect(changedOften(["EXPIRE", "key", 100]).rows(ELEMENTS)).toHaveLength(0);
    const limit = ["CONFIG", "SET", "maxmemory", "1gb"];
    expect(changedOften(["HINCRBY", "key", "hits", 0], limit).rows(ELEMENTS)).toHaveLength(0);
  });
});

test.each([
  ["SSCAN", ["SUNIONSTORE", "same", "s"], ["SADD", "same", "new"], 1],
  ["ZSCAN", ["ZUNIONSTORE", "same", 1, "s"], ["ZADD", "same", 1, "new"], 2],
])(
  "%s of a packed result has pages, also while the result moves to rows",
  (command, store, change, width) => {
    const client = new RedisNode().connect();
    add(client, "s", 0, 1500);
    client.call(...store);
    const found: string[] = [];
    let cursor = "0";
    do {
      const [next, page] = client.call(command, "same", cursor, "COUNT", 100) as [string, string[]];
      expect(page.length).toBeLessThanOrEqual(101 * width);
      found.push(...page.filter((name, at) => at % width === 0 && name !== "new"));
      if (found.length === 500) client.call(...change);
      cursor = next;
    } while (cursor !== "0");
    expect(found.sort()).toEqual((client.call("SMEMBERS", "s") as string[]).sort());
  },
);

test("OBJECT ENCODING names the encoding of Redis 7.2", () => {
  const client = new RedisNode().connect();
  const encodingOf = (...members: string[]): unknown => {
    client.pipeline(["DEL", "s"], ["SADD", "s", ...members]);
    return client.call("OBJECT", "ENCODING", "s");
  };
  const numbers = Array.from({ length: 513 }, (_, i) => String(i - 200));
  expect(encodingOf(...numbers.slice(1))).toBe("intset");
  expect(encodingOf(...numbers)).toBe("hashtable");
  expect(encodingOf("1", "01")).toBe("listpack");
  expect(encodingOf("x".repeat(65))).toBe("hashtable");
});
