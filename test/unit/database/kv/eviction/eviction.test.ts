// Tests the size limit on one node: which keys each policy evicts, and which commands are refused when none can go.
import { EVICTION_POLICIES } from "../../../../../src/base/primitives/index";
import type { EvictionPolicy } from "../../../../../src/base/primitives/index";
import { bytesPerSlot } from "../../../../../src/database/kv/eviction/shares";
import { RedisNode } from "../../../protocols/redis/redis-node";

const OOM = "OOM command not allowed when used memory > 'maxmemory'.";
const VALUE = "v".repeat(100);

const names = (prefix: string, count = 100): string[] =>
  Array.from({ length: count }, (_, at) => prefix + String(1000 + at));

class Cache {
  readonly node = new RedisNode();
  readonly client = this.node.connect();

  constructor() {
    this.node.server.database.start();
  }

  info(field: string): number {
    return Number(
      new RegExp(`\\b${field}:(\\d+)`).exec(this.client.call("INFO", "memory", "stats") as string)![1],
    );
  }

  fill(keys: readonly string[], ...options: readonly (string | number)[]): void {
    this.client.pipeline(...keys.map((key) => ["SET", key, VALUE, ...options]));
    this.node.advance(100);
  }

  count(keys: readonly string[]): unknown {
    return this.client.call("EXISTS", ...keys);
  }

  /** Sets the limit to a part of the present size. */
  async shrink(share: number, policy: EvictionPolicy): Promise<void> {
    const limit = Math.ceil(this.info("used_data") * share);
    expect(this.client.call("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", policy)).toBe("OK");
    await this.settle();
  }

  async settle(): Promise<void> {
    for (let turn = 0; turn < 300; turn++) {
      this.node.turn();
      await new Promise(setImmediate);
    }
  }
}

test.each(EVICTION_POLICIES.slice(1))(
  "%s evicts as much as necessary, and tells of each key",
  async (policy) => {
    const cache = new Cache();
    const [listener, watcher] = [cache.node.connect(), cache.node.connect()];
    cache.client.call("CONFIG", "SET", "notify-keyspace-events", "Ee");
    listener.call("SUBSCRIBE", "__keyevent@0__:evicted");
    cache.fill(names("k"), "EX", 1000);
    watcher.call("WATCH", ...names("k"));
    await cache.shrink(0.6, policy);
    const evicted = listener.taken().map((message) => (message as string[])[2]!);
    expect([
      cache.count(names("k")),
      cache.info("evicted_keys"),
      evicted.length,
      cache.count(evicted),
    ]).toEqual([60, 40, 40, 0]);
    expect(watcher.pipeline(["MULTI"], ["EXEC"])[1]).toBeNull();
  },
);

test.each(["allkeys-lru", "volatile-lru"] as const)(
  "%s keeps what was read or written last, in any database",
  async (policy) => {
    const cache = new Cache();
    cache.fill(names("r"), "EX", 1000);
    cache.client.call("SELECT", 3);
    cache.fill(names("o", 200), "EX", 1000);
    cache.client.call("SELECT", 0);
    cache.fill(names("w"), "EX", 1000);
    await cache.shrink(1, policy);
    cache.client.call("MGET", ...names("r"));
    await cache.shrink(0.5, policy);
    expect([cache.count(names("r")), cache.count(names("w")), cache.info("evicted_keys")]).toEqual([
      100, 100, 200,
    ]);
  },
);

test("volatile-ttl evicts the keys that expire first", async () => {
  const cache = new Cache();
  cache.fill(names("l"), "EX", 2000);
  cache.fill(names("s"), "EX", 1000);
  await cache.shrink(0.5, "volatile-ttl");
  expect([cache.count(names("s")), cache.count(names("l"))]).toEqual([0, 100]);
});

test.each(["volatile-lru", "volatile-random", "volatile-ttl"] as const)(
  "%s refuses data when only lasting keys are left",
  async (policy) => {
    const cache = new Cache();
    cache.fill(names("l"));
    cache.fill(names("v", 10), "EX", 1000);
    await cache.shrink(0.5, policy);
    expect([cache.count(names("v")), cache.count(names("l"))]).toEqual([0, 100]);
    expect(cache.client.call("SET", "a", 1)).toBe(OOM);
  },
);

test("a large value counts with all its rows, so that no further key goes", async () => {
  const cache = new Cache();
  cache.client.call("HSET", "hash", ...names("f", 1000).flatMap((field) => [field, VALUE]));
  cache.client.call("SET", "long", VALUE.repeat(1500));
  cache.node.advance(100);
  cache.fill(names("k"));
  await cache.shrink(0.1, "allkeys-lru");
  expect([cache.count(["hash", "long"]), cache.count(names("k"))]).toEqual([0, 100]);
});

test("nothing is evicted while clients are paused", async () => {
  const cache = new Cache();
  cache.fill(names("k"));
  cache.client.call("CLIENT", "PAUSE", 100_000, "WRITE");
  await cache.shrink(0.5, "allkeys-random");
  expect(cache.count(names("k"))).toBe(100);
  cache.client.call("CLIENT", "UNPAUSE");
  await cache.settle();
  expect(cache.count(names("k"))).toBe(50);
});

test("writes wait while eviction is far behind, and then go on", async () => {
  const cache = new Cache();
  cache.fill(names("k"));
  await cache.shrink(1, "allkeys-lru");
  // The evictor needs promises, which do not run between these turns.
  cache.client.pipeline(...names("b", 40).map((key) => ["SET", key, VALUE.repeat(500)]));
  for (let turn = 0; turn < 20; turn++) cache.node.turn();
  cache.client.send(["SET", "a", 1]);
  for (let turn = 0; turn < 20; turn++) cache.node.turn();
  expect(cache.client.taken()).toEqual([]);
  await cache.settle();
  expect(cache.client.taken()).toEqual(["OK"]);
});

test.each(["allkeys-lfu", "volatile-lfu"] as const)(
  "%s keeps keys that are used often, although others are newer",
  async (policy) => {
    const cache = new Cache();
    cache.client.call("CONFIG", "SET", "maxmemory-policy", policy);
    cache.fill(names("h"), "EX", 1000);
    cache.client.call("MGET", ...names("h"));
    cache.fill(names("n"), "EX", 1000);
    await cache.shrink(0.5, policy);
    expect([cache.count(names("h")), cache.count(names("n"))]).toEqual([100, 0]);
  },
);

test("OBJECT IDLETIME counts from the last use, and inspections are none", () => {
  const { client, node } = new Cache();
  const idle = (key = "a"): unknown => client.call("OBJECT", "IDLETIME", key);
  client.call("SET", "a", 1);
  node.advance(5100);
  client.pipeline(["TTL", "a"], ["TYPE", "a"], ["EXISTS", "a"], ["OBJECT", "ENCODING", "a"]);
  expect([idle(), idle(), client.call("TOUCH", "a"), idle()]).toEqual([5, 5, 1, 0]);
  client.call("RESTORE", "b", 0, client.call("DUMP", "a") as string, "IDLETIME", 1000);
  expect([idle("b"), client.call("GET", "b"), idle("b")]).toEqual([1000, "1", 0]);
});

test("OBJECT FREQ grows by lfu-log-factor, and falls by lfu-decay-time", () => {
  const { client, node } = new Cache();
  const after = (count: number, ...command: string[]): unknown => {
    client.pipeline(...Array.from({ length: count }, () => command));
    return client.call("OBJECT", "FREQ", "a");
  };
  client.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu", "lfu-log-factor", 0, "lfu-decay-time", 2);
  expect([
    after(1, "SET", "a", "1"),
    after(10, "GET", "a"),
    after(3, "SET", "a", "1"),
    after(2, "INCR", "a"),
  ]).toEqual([5, 15, 18, 20]);
  node.advance(7 * 60_000);
  expect([after(1, "TTL", "a"), after(300, "GET", "a")]).toEqual([17, 255]);
  expect(client.call("OBJECT", "IDLETIME", "a")).toMatch(/^ERR An LFU maxmemory policy is selected/);
  expect(after(1, "RESTORE", "a", "0", client.call("DUMP", "a") as string, "REPLACE", "FREQ", "100")).toBe(
    100,
  );
  client.pipeline(["DEL", "a"], ["CONFIG", "SET", "lfu-log-factor", 10]);
  expect(after(1, "SET", "a", "1")).toBe(5);
  // Redis documents 18 for a thousand uses.
  expect(Math.abs((after(1000, "GET", "a") as number) - 18)).toBeLessThan(7);
});

const FIELDS = names("f", 1000).flatMap((field) => [field, VALUE]);
const REMOVALS = [
  ["DEL", "big"],
  ["UNLINK", "big"],
  ["SET", "big", "x"],
  ["MSET", "big", "x"],
  ["RENAME", "k1000", "big"],
  ["PEXPIRE", "big", "1"],
  ["HPEXPIRE", "big", "1", "FIELDS", "1000", ...names("f", 1000)],
].map((command) => [command[0]!, command] as const);

describe.each([0, 100])("beside %d other large values", (others) => {
  test.each(REMOVALS)("the room that %s frees costs no live key", async (_name, command) => {
    const cache = new Cache();
    cache.fill(names("k"));
    for (const key of names("o", others)) cache.client.call("HSET", key, ...FIELDS.slice(0, 400));
    cache.client.call("HSET", "big", ...FIELDS);
    await cache.shrink(1.01, "allkeys-lru");
    cache.client.call(...command);
    cache.node.advance(2);
    cache.client.call("HSET", "new", ...FIELDS);
    await cache.settle();
    expect(cache.info("evicted_keys")).toBe(0);
    expect(cache.info("used_data")).toBeLessThanOrEqual(cache.info("maxmemory"));
  });
});

test("a write directly after a deletion gets its room instead of OOM", async () => {
  const cache = new Cache();
  cache.client.call("HSET", "big", ...FIELDS);
  await cache.shrink(0.9, "noeviction");
  expect(cache.client.call("SET", "a", 1)).toBe(OOM);
  cache.client.send(["DEL", "big"], ["SET", "a", 1]);
  await cache.settle();
  expect(cache.client.taken()).toEqual([1, "OK"]);
});

test("noeviction refuses commands that add data, until there is room", () => {
  const cache = new Cache();
  const { client } = cache;
  cache.fill(["a", "b", "c"]);
  const queued = cache.node.connect();
  queued.pipeline(["MULTI"], ["SET", "d", 1]);
  client.call("CONFIG", "SET", "max-data", 100);
  expect(client.call("SET", "d", 1)).toBe(OOM);
  expect(queued.call("EXEC")).toMatch(/^EXECABORT .*OOM/);
  const set = "return redis.call('SET', 'd', 1)";
  expect(client.call("EVAL", set, 0)).toContain(OOM);
  expect(client.call("EVAL", "#!lua\nreturn 1", 0)).toBe(OOM);
  expect(client.call("EVAL", `#!lua flags=allow-oom\n${set}`, 0)).toBe("OK");
  expect(client.call("EVAL", `redis.call('DEL', 'c') ${set}`, 0)).toBe("OK");
  expect(client.pipeline(["RENAME", "a", "e"], ["GET", "e"], ["DEL", "b"])).toEqual(["OK", VALUE, 1]);
  expect(client.pipeline(["FLUSHALL"], ["SET", "d", 1])).toEqual(["OK", "OK"]);
});

test("the room that small groups leave goes to the others", () => {
  const sizes = [10, 45, 60].map((bytes, group) => ({ group, bytes, canEvict: true }));
  expect([115, 110, 90, 15].map((limit) => bytesPerSlot(limit, sizes, () => 1))).toEqual([
    Infinity,
    55,
    40,
    5,
  ]);
  expect(bytesPerSlot(85, sizes, (group) => (group === 2 ? 2 : 1))).toBe(25);
  expect(bytesPerSlot(90, [...sizes, { group: 3, bytes: 91, canEvict: false }], () => 1)).toBeLessThan(0);
});

test("a full node takes writes again as soon as it has keys to evict", async () => {
  const cache = new Cache();
  cache.fill(names("k"));
  await cache.shrink(0.5, "noeviction");
  expect(cache.client.call("SET", "new", VALUE)).toBe(OOM);
  expect(
    cache.client.pipeline(["CONFIG", "SET", "maxmemory-policy", "allkeys-lru"], ["SET", "new", VALUE]),
  ).toEqual(["OK", "OK"]);
  const { dataLimit } = cache.node.server.database;
  dataLimit.changed();
  expect(dataLimit.isFull).toBe(false);
});

test("a blocked reader learns that its stream was evicted, although no command follows", async () => {
  const cache = new Cache();
  const reader = cache.node.connect();
  cache.client.call("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
  reader.send(["XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "s", ">"]);
  cache.node.advance(100);
  await cache.shrink(0.1, "allkeys-lru");
  expect(reader.taken()).toEqual(["UNBLOCKED the stream key no longer exists"]);
});
