// Every group has a copy of the libraries, scripts, tables, indexes and feeds. After a recovery these copies may differ, and later changes
// would not make them equal. So the command compares their digests, and has them replaced.
//
// The newest copy of the tables wins, because an older one would turn items into garbage, and use their ids again. For the rest, group 1 wins.
import { createHash } from "node:crypto";
import { deflateSync, inflateSync } from "node:zlib";
import { Layout } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { TableCopies } from "../../../database/facade/index";
import { MetaField, USER_ROWS, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { rowsBelow } from "../group-rows";

export type SharedRows = ReadonlyMap<ByteString, ByteString>;

export const TABLE_ROWS = [metaKey(MetaField.table)];
export const OTHER_SHARED_ROWS = USER_ROWS.inEveryGroup.filter((prefix) => !TABLE_ROWS.includes(prefix));

const ROWS = Layout.of({ key: Layout.text(Layout.varint), value: Layout.text(Layout.varint) })
  .list(Layout.varint)
  .format(1);
const MAX_UNPACKED_BYTES = 64 * 1024 * 1024;

export function sharedRowsOf(
  storage: Pick<Storage, "scan">,
  group: number,
  prefixes: readonly ByteString[],
): SharedRows {
  return new Map(prefixes.flatMap((prefix) => [...rowsBelow(storage, prefix, group)]));
}

export function digestOf(rows: SharedRows): string {
  const hash = createHash("sha256");
  for (const [key, value] of rows)
    hash.update(`${key.length} ${value.length} ${key}`).update(value, "latin1");
  return hash.digest("base64");
}

/** Compressed, so that ten thousand tables fit into one message. */
export function packTables(rows: SharedRows): Uint8Array {
  return deflateSync(ROWS.toMessage(Array.from(rows, ([key, value]) => ({ key, value }))));
}

/** The bytes come from outside. */
export function unpackTables(bytes: Uint8Array, copies: TableCopies | undefined): SharedRows | "damaged" {
  try {
    const rows = ROWS.ofMessage(inflateSync(bytes, { maxOutputLength: MAX_UNPACKED_BYTES }));
    const tables = new Map(rows?.map(({ key, value }) => [key, value]));
    const areTables = rows?.every(({ key }) => key.startsWith(TABLE_ROWS[0]!)) === true;
    return areTables && copies?.areValid(tables) === true ? tables : "damaged";
  } catch {
    return "damaged";
  }
}
