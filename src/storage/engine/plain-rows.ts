// Plain rows are the rows of all protocols other than Redis: those in the spaces from 0x12 to 0x2f. They have no header and no
// database, and each one is locked and watched by itself. This file knows the parts of them that other rooms need: what decides the
// owner of a row, and where its commit time stands. README.md, "Key spaces", has the layout.
import type { ByteString } from "../../base/primitives/index";
import { VERSION_BYTES, getU32String, u32String } from "./keys";
import { MetaField, Space, kindOfSpace } from "./row-kinds";
import { versionBytes } from "./value-header";

export function isPlainSpace(space: number): boolean {
  return space > Space.element && space < Space.transaction;
}

export function isPlainRow(key: ByteString): boolean {
  return isPlainSpace(key.charCodeAt(0));
}

/** Whether the row describes a DynamoDB table. It is no plain row: every group has a copy, and a change locks all keys. */
export function isTableRow(key: ByteString): boolean {
  return key.charCodeAt(0) === Space.meta && key.charCodeAt(1) === MetaField.table;
}

/** The key of a row that belongs to one group, whichever keys that group owns. */
export function groupRowKey(group: number, name: ByteString): ByteString {
  return String.fromCharCode(Space.groupRow) + u32String(group) + name;
}

/** The offset of the slot (u16) in the key of any row. undefined if the row belongs to no slot. */
export function slotOffset(key: ByteString): number | undefined {
  const { slotAt } = kindOfSpace(key.charCodeAt(0));
  return slotAt === "end" ? key.length - 2 : slotAt;
}

/** The slot of any row. undefined if the row belongs to no slot. */
export function slotOfRow(key: ByteString): number | undefined {
  const at = slotOffset(key);
  return at === undefined ? undefined : (key.charCodeAt(at) << 8) | key.charCodeAt(at + 1);
}

const DATABASE_BYTES = 4;

/** In the rows of a Redis key, the physical database follows the space. A tombstone has its kind in between. */
function databaseOffset(key: ByteString): number {
  return key.charCodeAt(0) === Space.tombstone ? 2 : 1;
}

export function databaseOfRow(key: ByteString): number {
  return getU32String(key, databaseOffset(key));
}

/** The key that the row has in another physical database. */
export function withDatabase(key: ByteString, database: number): ByteString {
  if (databaseOfRow(key) === database) return key;
  const at = databaseOffset(key);
  return key.slice(0, at) + u32String(database) + key.slice(at + DATABASE_BYTES);
}

/** The ordered key to which a row belongs. undefined for all other rows. */
export function orderedKeyOfRow(key: ByteString): ByteString | undefined {
  const { orderedKey } = kindOfSpace(key.charCodeAt(0));
  if (orderedKey !== "escaped") return orderedKey && key.slice(1);
  const end = key.indexOf("\0\x01", 1);
  return key.slice(1, end < 0 ? key.length : end).replaceAll("\0\xff", "\0");
}

// ── Commit times ────────────────────────────────────────────────────────────────────────────────────────────────────

/** Stands for the commit time in the value of a head or an older version, after the format byte, and in the key of a stream's record. */
export const COMMIT_TIME: ByteString = "\xff".repeat(VERSION_BYTES);

/** Whether the value has to get its commit time before it is stored. */
export function needsStamp(key: ByteString, value: ByteString): boolean {
  const space = key.charCodeAt(0);
  return (space === Space.ordered || space === Space.orderedVersion) && value.startsWith(COMMIT_TIME, 1);
}

/** Replaces `COMMIT_TIME` by a time. */
export function stamped(value: ByteString, ms: number, counter: number): ByteString {
  return value.charAt(0) + versionBytes(ms, counter) + value.slice(1 + VERSION_BYTES);
}

/** After space ‖ stream u32 ‖ shard u8. */
const RECORD_TIME_AT = 6;

/** Whether the key has to get its commit time before the row is stored. Until then, the row is locked under the key as it is. */
export function needsKeyStamp(key: ByteString): boolean {
  return key.charCodeAt(0) === Space.streamRecord && key.startsWith(COMMIT_TIME, RECORD_TIME_AT);
}

export function stampedKey(key: ByteString, ms: number, counter: number): ByteString {
  return key.slice(0, RECORD_TIME_AT) + versionBytes(ms, counter) + key.slice(RECORD_TIME_AT + VERSION_BYTES);
}
