// The generic commands on JSON documents, filters, sketches and time series, and their formats.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isReadableRow } from "../../../../../../src/protocols/redis/readable-rows";
import { Crc64, PAYLOAD_END_BYTES, payloadEnd } from "../../../../../../src/formats/rdb/index";
import { Space } from "../../../../../../src/storage/engine/index";
import { textOf, vectorsFolder } from "../../../../vectors";
import { RedisNode } from "../../redis-node";
import { ask, damagedPayloads, storedRows } from "./stored-rows";

const LONG = "x".repeat(17_000);

const TYPES = [
  {
    name: "ReJSON-RL",
    category: "json",
    create: 'JSON.SET k $ {"a":[]}',
    change: "JSON.ARRAPPEND k $.a 1",
    read: "JSON.GET k",
  },
  {
    name: "ReJSON-RL",
    category: "json",
    create: `JSON.SET k $ {"a":["${LONG}"]}`,
    change: "JSON.ARRAPPEND k $.a 1",
    read: "JSON.GET k",
  },
  {
    name: "MBbloom--",
    category: "bloom",
    create: "BF.RESERVE k 0.01 100",
    change: "BF.ADD k a",
    read: "BF.EXISTS k a",
  },
  {
    name: "MBbloomCF",
    category: "cuckoo",
    create: "CF.RESERVE k 100",
    change: "CF.ADD k a",
    read: "CF.COUNT k a",
  },
  {
    name: "CMSk-TYPE",
    category: "cms",
    create: "CMS.INITBYDIM k 10 2",
    change: "CMS.INCRBY k a 3",
    read: "CMS.QUERY k a",
  },
  {
    name: "TopK-TYPE",
    category: "topk",
    create: "TOPK.RESERVE k 2",
    change: "TOPK.ADD k a",
    read: "TOPK.LIST k WITHCOUNT",
  },
  {
    name: "TDIS-TYPE",
    category: "tdigest",
    create: "TDIGEST.CREATE k",
    change: "TDIGEST.ADD k 4",
    read: "TDIGEST.QUANTILE k 0.5",
  },
  {
    name: "TSDB-TYPE",
    category: "timeseries",
    create: "TS.CREATE k LABELS room hall",
    change: "TS.INCRBY k 2 TIMESTAMP 5",
    read: "TS.RANGE k - + AGGREGATION twa,max 10",
  },
];

describe.each(TYPES)("$name", ({ name, category, create, change, read }) => {
  test("is copied, renamed, moved and restored, and expires", () => {
    const node = new RedisNode();
    node.isInMemory = () => false;
    const client = node.connect();
    const [, empty, , , full] = ask(client, `${create}; ${read}; PEXPIRE k 1000; ${change}; ${read}`);
    expect(full).not.toEqual(empty);
    const payload = client.call("DUMP", "k") as string;
    expect(ask(client, `TYPE k; SCAN 0 TYPE ${name}; GET k`)).toEqual([
      name,
      ["0", ["k"]],
      expect.stringMatching(/^WRONGTYPE/),
    ]);
    expect(ask(client, `COPY k copy; DEL k; RENAME copy k; MOVE k 1; SELECT 1; ${read}`)).toEqual([
      1,
      1,
      "OK",
      1,
      "OK",
      full,
    ]);
    node.advance(1000);
    expect([
      client.call("EXISTS", "k"),
      client.call("RESTORE", "k", 0, payload),
      ...ask(client, read),
    ]).toEqual([0, "OK", full]);
    expect(ask(client, `SET k 1; ${change}`)).toEqual(["OK", expect.stringMatching(/^WRONGTYPE/)]);
  });

  test("has a header that the restore of a backup accepts, a size and an encoding", () => {
    const node = new RedisNode();
    const [, , bytes, encoding] = ask(
      node.connect(),
      `${create}; ${change}; MEMORY USAGE k; OBJECT ENCODING k`,
    );
    node.turn();
    const { keys, values } = node.page(String.fromCharCode(Space.header));
    expect(keys.map((key, at) => isReadableRow(key, values[at]!))).toEqual([true]);
    expect(bytes).toBeGreaterThan(create.includes(LONG) ? LONG.length : values[0]!.length);
    expect(encoding).toBe("raw");
  });

  test("works in transactions and scripts, and its changes are seen by WATCH and by subscribers", () => {
    const node = new RedisNode();
    const [client, watcher, subscriber] = [node.connect(), node.connect(), node.connect()];
    const expected = ask(client, `${create}; ${change}; ${read}; DEL k`);
    expect(ask(client, `MULTI; ${create}; ${change}; ${read}; DEL k; EXEC`).at(-1)).toEqual(expected);
    const inScript = (line: string): unknown =>
      client.call("EVAL", "return redis.call(unpack(ARGV))", 1, "k", ...line.split(" "));
    expect([create, change, read].map(inScript)).toEqual(expected.slice(0, 3));
    ask(client, "CONFIG SET notify-keyspace-events Kd");
    subscriber.call("SUBSCRIBE", "__keyspace@0__:k");
    watcher.call("WATCH", "k");
    ask(client, change.replace(/ a$/, " b"));
    expect(ask(watcher, "MULTI; PING; EXEC").at(-1)).toBeNull();
    expect(subscriber.taken()).toEqual([
      ["message", "__keyspace@0__:k", change.split(" ")[0]!.toLowerCase()],
    ]);
  });

  test("has a category of its own, and its commands read or write", () => {
    const client = new RedisNode().connect();
    ask(client, `ACL SETUSER own on nopass ~k +@${category}; ACL SETUSER reader on nopass ~* +@read`);
    const mayRun = (user: string, line: string): boolean =>
      ask(client, `ACL DRYRUN ${user} ${line}`)[0] === "OK";
    expect([change, read, "GET k", read.replace(" k", " other")].map((line) => mayRun("own", line))).toEqual([
      true,
      true,
      false,
      false,
    ]);
    expect([change, read].map((line) => mayRun("reader", line))).toEqual([false, true]);
  });

  test("a damaged payload is refused, or gives a value on which commands work", () => {
    const client = new RedisNode().connect();
    ask(client, `${create}; ${change}`);
    for (const damaged of damagedPayloads(client.call("DUMP", "k") as string)) {
      expect(client.call("RESTORE", "k", 0, damaged, "REPLACE")).toMatch(/^(OK|ERR )/);
      expect(JSON.stringify(ask(client, `${change}; ${read}`))).not.toMatch(/internal/i);
    }
  });
});

test("RESTORE names a module type that it cannot read", () => {
  const value = Buffer.concat([Buffer.of(7, 0x81), Buffer.from("MBbloom--AQ", "base64url"), Buffer.of(0)]);
  const payload = Buffer.concat([value, payloadEnd(new Crc64().add(value))]).toString("latin1");
  expect(new RedisNode().connect().call("RESTORE", "k", 0, payload)).toMatch(/^ERR Bad data .* MBbloom--$/);
});

interface Vector {
  readonly commands: readonly string[];
  readonly type: number;
  readonly encoding: number;
  readonly length: number;
  readonly rest: string;
  readonly rows: Readonly<Record<string, string>>;
  readonly serialized: string;
}

test.each(JSON.parse(readFileSync(join(vectorsFolder(), "documents.json"), "utf8")) as Vector[])(
  "$commands writes the rows of the vectors",
  ({ commands, type, encoding, length, rest, rows, serialized }) => {
    const bytesOf = (hex: string): string => hex.split("LONG").map(textOf).join(LONG);
    const node = new RedisNode();
    const client = node.connect();
    ask(client, commands.join("; ").replace("LONG", LONG));
    expect(storedRows(node, "k")).toEqual({
      header: expect.objectContaining({ type, encoding, length, rest: bytesOf(rest) }) as object,
      rows: new Map(Object.entries(rows).map(([key, row]) => [bytesOf(key), bytesOf(row)])),
    });
    expect((client.call("DUMP", "k") as string).slice(0, -PAYLOAD_END_BYTES)).toBe(bytesOf(serialized));
  },
);
