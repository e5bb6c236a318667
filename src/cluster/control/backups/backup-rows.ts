// The rows of a backup: how its files frame them, which of them belong to no key, and their sum.
import { ACCESS_KEY_PREFIX } from "../../../database/access/index";
import { BasaltError, Layout, murmur3 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { LOGICAL_DATABASES } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import {
  MAX_ROW_KEY_BYTES,
  MetaField,
  OperationReader,
  OperationTag,
  USER_ROWS,
  hasDatabase,
  metaKey,
} from "../../../storage/engine/index";
import { isIntact } from "../moves/chunk";
import type { Chunk } from "../moves/chunk";
import type { RowSum } from "./backup-calls";

/** A restore brings the definitions of tables in a step of their own. */
export const TABLE_ROWS = metaKey(MetaField.table);
export const ROWS_OF_EVERY_GROUP = USER_ROWS.inEveryGroup.filter((prefix) => prefix !== TABLE_ROWS);
export const ROWS_OF_FIRST_GROUP = [...USER_ROWS.inFirstGroup, ACCESS_KEY_PREFIX];

/** The length of the operations, their number, and their checksum. */
export const FRAME_HEAD = Layout.of({ length: Layout.u32, count: Layout.u32, checksum: Layout.u32 });
export const FRAME_HEAD_BYTES = 12;
export const NO_ROWS: RowSum = { rows: 0, sum: 0 };
const SUM_MODULUS = 2 ** 48;
/** space ‖ database u32 ‖ slot u16 */
const MIN_REDIS_KEY_BYTES = 7;

export function frameOf({ operations, count, checksum }: Chunk): Buffer {
  return Buffer.concat([FRAME_HEAD.toMessage({ length: operations.length, count, checksum }), operations]);
}

export interface EncodedRow {
  readonly key: ByteString;
  /** Its put is [start, end) of the chunk's operations. The value ends there, too. */
  readonly start: number;
  readonly valueStart: number;
  readonly end: number;
}

/** Throws BasaltError CORRUPT_PAYLOAD unless the chunk is intact, and consists of puts. */
export function rowsOf(chunk: Chunk): EncodedRow[] {
  const { operations, count } = chunk;
  if (!isIntact(chunk)) throw corrupt("its checksum is wrong");
  const reader = new OperationReader(operations, 0, operations.length, count);
  const rows: EncodedRow[] = [];
  for (let start = 0; reader.next(); start = reader.at) {
    const { tag, keyStart, keyEnd, valueStart } = reader;
    if (tag !== OperationTag.put || keyEnd - keyStart > MAX_ROW_KEY_BYTES)
      throw corrupt("an operation is no put of a row");
    rows.push({ key: operations.toString("latin1", keyStart, keyEnd), start, valueStart, end: reader.at });
  }
  return rows;
}

/** Whether the row belongs to a key, in a database that exists. */
export function isKeyRow(key: ByteString): boolean {
  if (!hasDatabase(key.charCodeAt(0))) return KeySet.ALL.hasRow(key) === true;
  const isKnown =
    key.length >= MIN_REDIS_KEY_BYTES && key.startsWith("\0\0\0", 1) && key.charCodeAt(4) < LOGICAL_DATABASES;
  return isKnown && KeySet.ALL.hasRow(key) === true;
}

export function hasPrefix(key: ByteString, prefixes: readonly ByteString[]): boolean {
  return prefixes.some((prefix) => key.startsWith(prefix));
}

export function addRows({ rows, sum }: RowSum, chunk: Chunk): RowSum {
  const { operations, count } = chunk;
  const reader = new OperationReader(operations, 0, operations.length, count);
  let total = sum;
  for (let start = 0; reader.next(); start = reader.at)
    total += murmur3(operations, start, reader.at, 0) >>> 0;
  return { rows: rows + count, sum: total % SUM_MODULUS };
}

function corrupt(problem: string): BasaltError {
  return new BasaltError("CORRUPT_PAYLOAD", `A chunk of rows is damaged: ${problem}.`);
}
