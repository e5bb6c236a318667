// The check of the rows that a restore brings. A node that reads a corrupt row ends, and background jobs read rows without being asked.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { encodeRecord, recordRow } from "../../../../src/protocols/dynamodb/store/rows/stream-rows";
import { TableStore } from "../../../../src/protocols/dynamodb/store/table-store";
import { OrderedStore } from "../../../../src/protocols/grpc/ordered/ordered-store";
import { isReadableRow } from "../../../../src/server/assembly/restored-rows";
import {
  Space,
  ValueEncoding,
  ValueType,
  encodeValueHeader,
  headerKey,
  notInMemory,
} from "../../../../src/storage/engine/index";
import { RedisNode } from "../../protocols/redis/redis-node";
import { GROUP } from "../../database/kv/kv-node";
import { textOf, vectorsFolder } from "../../vectors";

type Row = readonly [key: string, value: string];

function vectorsOf(file: string): (name: string) => string {
  const vectors = JSON.parse(readFileSync(join(vectorsFolder(), file), "utf8")) as Record<string, string>;
  return (name) => textOf(vectors[name]!);
}

const dynamo = vectorsOf("dynamodb.json");
const ordered = vectorsOf("ordered.json");
const node = new RedisNode();
node.server.database.protocols.push(OrderedStore.prototype, TableStore.prototype);
const KEY = headerKey(0, "k");
const ITEM = dynamo("itemKey");
const RECORD = recordRow(1, ITEM, 0);

const item = (json: string): string => `\x01\0\0\0\x09${json}`;
const nested = (levels: number): string =>
  item(`{"a":${'{"L":['.repeat(levels - 1)}{"S":""}${"]}".repeat(levels - 1)}}`);
const header = (type: number, encoding: keyof typeof ValueEncoding, length: number, rest: string): string =>
  encodeValueHeader({
    type,
    encoding: ValueEncoding[encoding],
    expiryMs: 0,
    versionMs: 1,
    versionCounter: 0,
    length,
    rest,
  });
const refused = (rows: readonly Row[]): Row[] =>
  rows.filter(([key, value]) => !isReadableRow(node.server.database, key, value));

test.each([
  ["an item of an unknown format", ITEM, "\x07"],
  ["an item without JSON", ITEM, item("{")],
  ["an item that is null", ITEM, item("null")],
  ["an attribute that is null", ITEM, item('{"a":null}')],
  ["a string that is a number", ITEM, item('{"a":{"S":1}}')],
  ["a number without digits", ITEM, item('{"a":{"M":{"b":{"NS":["x"]}}}}')],
  ["an item that is too deep", ITEM, nested(20_000)],
  ["an entry of a global index without its format", dynamo("globalEntryKey"), ""],
  ["a token that is cut short", dynamo("tokenKey"), "\x01"],
  ["a stream record without JSON", RECORD, "\x01\0{"],
  ["a stream record without keys", RECORD, "\x01\0{}"],
  ["a stream record of an unknown event", RECORD, '\x01\x09{"keys":{}}'],
  ["an ordered key without content", ordered("headKey"), "\x01"],
  ["an older version that is cut short", ordered("versionKey"), ordered("long").slice(0, -1)],
  ["an intent without a deadline", ordered("intentKey"), ordered("short")],
  ["a transaction in an unknown phase", ordered("transactionKey"), "\x01\x09\0"],
  ["a header whose key is cut short", KEY.slice(0, 8), header(ValueType.string, "inline", 1, "v")],
  ["an element whose key is cut short", String.fromCharCode(Space.element) + KEY.slice(1), ""],
  ["a value of an unknown type", KEY, header(9, "packed", 1, "\x01a")],
  ["a string with the encoding of a collection", KEY, header(ValueType.string, "packed", 1, "v")],
  ["a string that is cut short", KEY, header(ValueType.string, "inline", 2, "v")],
  ["a hash without its times", KEY, header(ValueType.hash, "elementsWithTimes", 1, "")],
  ["a field without a value", KEY, header(ValueType.hash, "packed", 1, "\x01f")],
  ["a member that is cut short", KEY, header(ValueType.set, "packed", 1, "\x09a")],
  ["a set without members", KEY, header(ValueType.set, "packed", 0, "")],
  ["a list without a tree", KEY, header(ValueType.list, "elements", 200, "\x02\0\0\0\0")],
  ["a sorted set without a tree", KEY, header(ValueType.sortedSet, "elements", 200, "")],
  ["a stream without facts", KEY, header(ValueType.stream, "packed", 0, "")],
])("a restore refuses %s", (_, key, value) => {
  expect(isReadableRow(node.server.database, key, value)).toBe(false);
});

test("a restore accepts the rows of tables and of ordered keys", () => {
  const scalars = '"b":{"B":""},"t":{"BOOL":false},"n":{"NULL":true},"m":{"M":{}}';
  const sets = '"ss":{"SS":["a"]},"ns":{"NS":["-0.5","10"]},"bs":{"BS":["AA=="]}';
  const keys = { id: { N: "1" } };
  const rows: Row[] = [
    ...[dynamo("item"), item(`{${scalars},${sets}}`), nested(32)].map((value): Row => [ITEM, value]),
    ...["localEntryKey", "globalEntryKey"].map((name): Row => [dynamo(name), "\x01"]),
    [dynamo("tokenKey"), dynamo("token")],
    [RECORD, encodeRecord({ event: "EXPIRE", size: 8, keys, before: keys })],
    ...["deleted", "short", "long"].map((name): Row => [ordered("headKey"), ordered(name)]),
    ...["open", "committed", "rolledBack"].map((name): Row => [ordered("transactionKey"), ordered(name)]),
    [ordered("markerKey"), ordered("deleted")],
    [ordered("intentKey"), ordered("intent")],
    [ordered("longValueKey"), ""],
  ];
  expect(refused(rows)).toEqual([]);
});

function rowsIn(space: number): Row[] {
  const range = { lower: String.fromCharCode(space), upper: String.fromCharCode(space + 1) };
  const page = node.kv.storage.scan(GROUP, { ...range, maxRows: 10_000, maxBytes: 1 << 24 }, "anywhere");
  return page === notInMemory ? [] : page.keys.map((key, at) => [key, page.values[at]!]);
}

test("a restore accepts the rows of every type of Redis, in every encoding", () => {
  const client = node.connect();
  for (const size of [2, 300]) {
    const names = Array.from({ length: size }, (_, i) => `name ${i}`);
    const pairs = names.flatMap((name, i) => [i, name]);
    const replies = client.pipeline(
      ["SET", `string ${size}`, "v".repeat(size * 300)],
      ["SETBIT", `bits ${size}`, size * 3000, 1],
      ["PFADD", `counter ${size}`, ...names],
      ["SADD", `set ${size}`, ...names],
      ["ZADD", `scores ${size}`, ...pairs],
      ["HSET", `hash ${size}`, ...pairs],
      ["HSET", `timed ${size}`, ...pairs],
      ["HEXPIRE", `timed ${size}`, 100, "FIELDS", 1, 0],
      ...names.map((name, i) => [i % 2 === 0 ? "LPUSH" : "RPUSH", `list ${size}`, name]),
      ...names.map((name) => ["XADD", `stream ${size}`, "*", "field", name]),
      ["COPY", `stream ${size}`, `trimmed ${size}`],
      ["XTRIM", `trimmed ${size}`, "MAXLEN", 0],
      ["XGROUP", "CREATE", `empty ${size}`, "group", 0, "MKSTREAM"],
    );
    expect(replies.filter((reply) => typeof reply === "string" && reply.startsWith("ERR"))).toEqual([]);
  }
  node.turn();
  expect(rowsIn(Space.header)).toHaveLength(22);
  expect(refused([...rowsIn(Space.header), ...rowsIn(Space.element)])).toEqual([]);
});
