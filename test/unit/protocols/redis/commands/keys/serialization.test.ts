// Tests DUMP and RESTORE: every encoding of Redis, values that take several turns, and damaged payloads.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Crc64, RdbOutput, RdbType, payloadEnd } from "../../../../../../src/formats/rdb/index";
import { redisValues } from "../../../../formats/rdb/redis-values";
import { RedisNode } from "../../redis-node";
import type { CommandClient, RedisNodeOptions } from "../../redis-node";

const BAD_DATA = "ERR Bad data format";
const READS: Readonly<Record<string, readonly string[]>> = {
  string: ["GET"],
  list: ["LRANGE", "0", "-1"],
  set: ["SMEMBERS"],
  hash: ["HGETALL"],
  zset: ["ZRANGE", "0", "-1", "WITHSCORES"],
};

/** Entries, groups, consumers and pending entries. Redis 7.0 does not store when a consumer was active. */
function streamOf(client: CommandClient, key: string): unknown {
  const info = client.call("XINFO", "STREAM", key, "FULL", "COUNT", 0) as unknown[];
  const at = info.indexOf("last-generated-id");
  return JSON.stringify(info.slice(at)).replace(/"active-time",\d+/g, "");
}

function contentOf(client: CommandClient, key: string): unknown {
  if (client.call("TYPE", key) === "stream") return streamOf(client, key);
  const [name = "", ...options] = READS[String(client.call("TYPE", key))] ?? [];
  return client.call(name, key, ...options);
}

/** A serialized value with its end. */
function payloadOf(type: number, write: (output: RdbOutput) => void): string {
  const output = new RdbOutput(true);
  output.byte(type);
  write(output);
  const value = output.take();
  return Buffer.concat([value, payloadEnd(new Crc64().add(value))]).toString("latin1");
}

test("every encoding of Redis is restored, and DUMP gives a value that is restored again", () => {
  const client = new RedisNode().connect();
  for (const { name, kind, payload, strings } of redisValues()) {
    expect([name, client.call("RESTORE", "a", 0, hex(payload), "REPLACE")]).toEqual([name, "OK"]);
    expect(client.call("TYPE", "a")).toBe(kind);
    const content = contentOf(client, "a");
    client.pipeline(["RESTORE", "b", 0, String(client.call("DUMP", "a")), "REPLACE"]);
    expect(contentOf(client, "b")).toEqual(content);
    if (kind === "stream") continue;
    const items = typeof content === "string" ? [content] : (content as string[]);
    // The vectors have the scores as Redis 7.0 prints them.
    const numbers = (texts: readonly string[]): string[] =>
      texts.map((text) => (kind === "zset" && /^-?\d[\d.e+-]*$/.test(text) ? String(Number(text)) : text));
    expect(numbers([...items]).sort()).toEqual(numbers([...strings]).sort());
  }
});

test.each<[string, RedisNodeOptions]>([
  ["in memory", {}],
  ["on disk", { hotRowsBytes: 0, maxBatchBytes: 64 * 1024 }],
])("large values %s are dumped and restored over several turns", (_, options) => {
  const random = new SeededRandom(1);
  const node = new RedisNode(options);
  const client = node.connect();
  const names = Array.from({ length: 3000 }, (_each, i) => `member ${i}`);
  client.call("SET", "string", "abc".repeat(700_000));
  client.call("SETRANGE", "gaps", 3_000_000, "end");
  client.call("RPUSH", "list", ...names, "x".repeat(100_000));
  client.call("SADD", "set", ...names);
  client.call("HSET", "hash", ...names.flatMap((name) => [name, name.repeat(3)]));
  client.call("ZADD", "zset", ...names.flatMap((name) => [random.below(50), name]));
  client.pipeline(...names.map((name, i) => ["XADD", "stream", i + 1, "name", name, `f${i % 7}`, i]));
  client.pipeline(["XGROUP", "CREATE", "stream", "g", 0], ["XGROUP", "CREATE", "stream", "h", 70]);
  client.call("XREADGROUP", "GROUP", "g", "ada", "COUNT", 2000, "STREAMS", "stream", ">");
  client.call("XREADGROUP", "GROUP", "g", "bob", "STREAMS", "stream", ">");
  if (options.hotRowsBytes === 0) node.isInMemory = () => random.chance(0.9);
  for (const key of ["string", "gaps", "list", "set", "hash", "zset", "stream"]) {
    const payload = String(client.call("DUMP", key));
    expect(client.call("RESTORE", "copy", 0, payload, "REPLACE")).toBe("OK");
    const digests = client.call("DEBUG", "DIGEST-VALUE", key, "copy") as string[];
    expect(digests[0]).toBe(digests[1]);
    expect(digests[0]).not.toMatch(/^0*$/);
  }
});

test("a value beyond 16 MiB is dumped in two passes, with the right length and checksum", () => {
  const client = new RedisNode({ hotRowsBytes: 0 }).connect();
  const part = "0123456789abcdef".repeat(65_536);
  for (let i = 0; i < 18; i++) client.call("APPEND", "string", part);
  const payload = String(client.call("DUMP", "string"));
  expect(payload.length).toBeGreaterThan(18 * 2 ** 20);
  expect(client.call("RESTORE", "copy", 0, payload)).toBe("OK");
  const digests = client.call("DEBUG", "DIGEST-VALUE", "string", "copy") as string[];
  expect(digests[0]).toBe(digests[1]);
});

test("repeated names and empty collections are refused and leave nothing behind", () => {
  const client = new RedisNode().connect();
  const names = [...Array.from({ length: 1500 }, (_, i) => `member ${i}`), "member 7"];
  const bad = [
    payloadOf(RdbType.set, (output) => strings(output, names)),
    payloadOf(RdbType.set, (output) => strings(output, ["a", "a"])),
    payloadOf(RdbType.set, (output) => strings(output, [])),
    payloadOf(RdbType.list, (output) => strings(output, [])),
    payloadOf(RdbType.hash, (output) => {
      output.length(2);
      for (const text of ["a", "1", "a", "2"]) output.string(text);
    }),
    payloadOf(RdbType.sortedSet, (output) => {
      output.length(2);
      for (const score of [1, 2]) {
        output.string("a");
        output.double(score);
      }
    }),
    payloadOf(RdbType.module, (output) => output.raw("\x81")),
    payloadOf(99, () => undefined),
    // A string that says it is longer than it is, and one that claims 4 GB.
    payloadOf(RdbType.string, (output) => output.raw("\x05abc")),
    payloadOf(RdbType.string, (output) => output.raw("\x80\xff\xff\xff\xff")),
    payloadOf(RdbType.string, (output) => output.raw("\xc3\x01\x80\x10\x00\x00\x00a")),
  ];
  for (const payload of bad) expect(client.call("RESTORE", "a", 0, payload)).toBe(BAD_DATA);
  client.call("SET", "a", "old");
  for (const payload of bad) expect(client.call("RESTORE", "a", 0, payload, "REPLACE")).toBe(BAD_DATA);
  expect(client.call("GET", "a")).toBe("old");
});

function strings(output: RdbOutput, texts: readonly string[]): void {
  output.length(texts.length);
  for (const text of texts) output.string(text);
}

test("a name that occurs twice is found among more names than can be remembered, too", () => {
  const client = new RedisNode({ limits: { maxResultBytes: 256 * 1024 } }).connect();
  const names = Array.from({ length: 3000 }, (_, i) => String(i));
  const payload = (texts: readonly string[]): string =>
    payloadOf(RdbType.set, (output) => strings(output, texts));
  expect(client.call("RESTORE", "a", 0, payload([...names, names.at(-1)!]))).toBe(BAD_DATA);
  expect(client.call("RESTORE", "a", 0, payload(names))).toBe("OK");
  expect(client.call("SCARD", "a")).toBe(3000);
});

test("a member beyond the limit is refused", () => {
  const client = new RedisNode().connect();
  const payload = payloadOf(RdbType.set, (output) => strings(output, ["x".repeat(2 ** 24 + 1)]));
  expect(client.call("RESTORE", "a", 0, payload)).toMatch(/^ERR .*16 MiB for one value/);
  expect(client.call("EXISTS", "a")).toBe(0);
});

test("a restored key gets its time to live, and one that has expired replaces the old key by nothing", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("SET", "a", "foo");
  const payload = String(client.call("DUMP", "a"));
  expect(client.call("RESTORE", "a", 5000, payload)).toBe("BUSYKEY Target key name already exists.");
  expect(client.call("RESTORE", "b", 5000, payload)).toBe("OK");
  expect(client.call("PTTL", "b")).toBe(5000);
  const now = node.kv.clock.wall;
  expect(client.call("RESTORE", "b", now + 9000, payload, "ABSTTL", "REPLACE", "IDLETIME", 5)).toBe("OK");
  expect(client.call("PTTL", "b")).toBe(9000);
  expect(client.call("RESTORE", "b", 1, payload, "ABSTTL", "REPLACE", "FREQ", 5)).toBe("OK");
  expect(client.call("EXISTS", "b")).toBe(0);
  expect(client.call("DUMP", "b")).toBeNull();
});

test("SYNC sends a dump file to programs that copy the data, and refuses replicas", () => {
  const client = new RedisNode().connect();
  client.call("SET", "a", "foo");
  expect(client.call("SYNC")).toBe(
    "ERR Basalt has no Redis replicas. To get a copy of the data, use basalt export or redis-cli --rdb",
  );
  expect(client.call("REPLCONF", "rdb-only", 1)).toBe("OK");
});

function hex(text: string): string {
  return Buffer.from(text, "hex").toString("latin1");
}

test("a stream of short and long entries survives DUMP and RESTORE", () => {
  const client = new RedisNode().connect();
  for (let id = 1; id <= 200; id++) client.call("XADD", "x", id, "f", "v".repeat(id % 100 < 50 ? 1 : 30_000));
  expect(client.call("RESTORE", "y", 0, client.call("DUMP", "x") as string)).toBe("OK");
  expect(client.call("XRANGE", "y", "-", "+")).toEqual(client.call("XRANGE", "x", "-", "+"));
});
