// The rows and messages of tables against test/vectors/dynamodb.json, which was computed without Basalt's own code.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { canonicalNumber } from "../../../../src/protocols/dynamodb/store/index";
import type { Item } from "../../../../src/protocols/dynamodb/store/index";
import { cursorPrefix } from "../../../../src/protocols/dynamodb/store/operations/backfill";
import { jsonCodec } from "../../../../src/database/dispatch/index";
import { encodeToken } from "../../../../src/protocols/dynamodb/store/operations/tokens";
import * as items from "../../../../src/protocols/dynamodb/store/rows/item-rows";
import * as tables from "../../../../src/protocols/dynamodb/store/rows/table-rows";
import { bytesOf } from "../../../../src/base/primitives/index";
import { slotOfRow, u32String } from "../../../../src/storage/engine/index";
import { textOf, vectorsFolder } from "../../vectors";

const HEX = JSON.parse(readFileSync(join(vectorsFolder(), "dynamodb.json"), "utf8")) as Record<
  string,
  string
>;
const vector = (name: string): string => textOf(HEX[name]!);
const ITEM: Item = { pk: { S: "é\0" }, sk: { N: "-1.5" }, x: { B: "AP8=" }, l: { L: [{ NULL: true }] } };
const TABLE = tables.decodeTable(vector("definition"));
const HEAD = { lastId: 9, revision: 3, tables: 1 };

test("rows are written as the vectors say", () => {
  const rows = {
    headKey: tables.HEAD_ROW,
    head: tables.encodeHead(HEAD),
    definitionKey: tables.definitionRow("things"),
    definition: tables.encodeTable(TABLE),
    idKey: tables.idRow(7),
    itemKey: items.itemRow(TABLE, ITEM),
    item: items.Image.of(ITEM).value,
    expiringItem: items.Image.of(ITEM).valueWithExpiry(1767225600000),
    localEntryKey: items.entryRow(TABLE, TABLE.indexes[0]!, ITEM),
    globalEntryKey: items.entryRow(TABLE, TABLE.indexes[1]!, ITEM),
    tokenKey: items.tokenRow("token"),
    token: encodeToken(1767225600000, "d".repeat(32)),
    cursorKey: cursorPrefix(2) + u32String(9),
  };
  for (const [name, row] of Object.entries(rows)) expect([name, row]).toEqual([name, vector(name)]);
});

test("rows are read as the vectors say, and entries lie in the slot of their item", () => {
  expect(tables.decodeHead(vector("head"))).toEqual(HEAD);
  expect(TABLE).toMatchObject({ isProtected: true, tags: [["ü", "1"]] });
  for (const name of ["item", "expiringItem"])
    expect(items.Image.decode(vector(name))).toMatchObject({ size: 20, item: ITEM });
  for (const index of TABLE.indexes) {
    const entry = vector(`${index.kind}EntryKey`);
    expect(items.itemRowOfEntry(TABLE, index, entry)).toBe(vector("itemKey"));
    expect(slotOfRow(entry)).toBe(slotOfRow(vector("itemKey")));
  }
});

test.each(Object.keys(HEX).filter((name) => name.startsWith("number ")))("%s", (name) => {
  expect(items.keyPart({ N: canonicalNumber(name.split(" ")[1]!) })).toBe(vector(name));
});

test("a message", () => {
  const reads = [{ table: { name: "things", id: 7 }, row: "\x12\xff" }];
  expect(jsonCodec().encodeInput(reads)).toEqual(bytesOf(vector("message")));
  expect(jsonCodec().decodeInput(bytesOf(vector("message")))).toEqual(reads);
});

test("an unknown format is refused", () => {
  for (const decode of [tables.decodeHead, tables.decodeTable, (value: string) => items.Image.decode(value)])
    expect(() => decode("\x02{}")).toThrow("unknown format");
  expect(() => jsonCodec().decodeInput(bytesOf("\x02{}"))).toThrow("unknown format");
});
