// The rows that describe tables. Every group has a copy of them. ../README.md has the formats.
import { BasaltError } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import {
  MetaField,
  TABLE_DEFINITIONS,
  getU32String,
  metaKey,
  u32String,
} from "../../../../storage/engine/index";
import { utf8Bytes, utf8Text } from "../values/attribute-values";
import type { KeySchema, Table } from "./table";

/** The first byte of every value. */
export const FORMAT = "\x01";

const TABLES = metaKey(MetaField.table);
export const HEAD_ROW: ByteString = `${TABLES}\x00`;
export const DEFINITIONS = TABLE_DEFINITIONS;

export function definitionRow(name: string): ByteString {
  return DEFINITIONS.lower + name;
}

/** Exists while a table uses the id. */
export function idRow(id: number): ByteString {
  return `${TABLES}\x02${u32String(id)}`;
}

export function checkFormat(value: ByteString): void {
  if (value.charAt(0) !== FORMAT)
    throw new BasaltError("CORRUPT_ROW", "A row of a DynamoDB table has an unknown format.");
}

export interface Head {
  readonly lastId: number;
  /** Of the last change of any table. */
  readonly revision: number;
  readonly tables: number;
}

export function encodeHead({ lastId, revision, tables }: Head): ByteString {
  return FORMAT + u32String(lastId) + u32String(revision) + u32String(tables);
}

export function decodeHead(value: ByteString | null): Head {
  if (value === null) return { lastId: 0, revision: 0, tables: 0 };
  checkFormat(value);
  return { lastId: getU32String(value, 1), revision: getU32String(value, 5), tables: getU32String(value, 9) };
}

export function encodeTable(table: Table): ByteString {
  return FORMAT + utf8Bytes(JSON.stringify(table));
}

export function decodeTable(value: ByteString): Table {
  checkFormat(value);
  return JSON.parse(utf8Text(value.slice(1))) as Table;
}

/** Whether background jobs and requests can work with a row that comes from outside. Throws if it cannot be decoded. */
export function isValidTableRow(key: ByteString, value: ByteString): boolean {
  checkFormat(value);
  if (key === HEAD_ROW) return value.length === encodeHead(decodeHead(null)).length;
  if (!key.startsWith(DEFINITIONS.lower)) return key.length === idRow(0).length;
  const table = decodeTable(value) as Table | null;
  if (table === null || key !== definitionRow(table.name)) return false;
  const { indexes, streams = [], tags } = table;
  return (
    [indexes, streams, tags].every((list) => Array.isArray(list)) &&
    [table, ...indexes, ...streams].every(hasId) &&
    [table, ...indexes].every((part) => isKeySchema(part.key) && typeof part.capacity === "object") &&
    indexes.every(({ included }) => Array.isArray(included))
  );
}

function hasId(part: { readonly id: number } | null): boolean {
  return part !== null && part.id >>> 0 === part.id;
}

function isKeySchema(key: KeySchema | null | undefined): boolean {
  const isList = (list: KeySchema["sort"] | undefined): boolean =>
    Array.isArray(list) && list.every((each: { name?: unknown } | null) => typeof each?.name === "string");
  return isList(key?.partition) && isList(key?.sort);
}
