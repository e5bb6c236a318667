// The effects of a transaction in one group: the coordinator encodes them, and the group logs them in its prepared record.
//
// They are like the operations of a log entry, but their keys name *logical* databases, because each group has its own map
// of databases. Effects take place in their order. So a put behind a `flush` goes to the new, empty database.
//
// Example: FLUSHDB in database 3, then SET foo bar there. The two effects are:
//
//   03 01 03                                   flush, one byte: database 3
//   00 0e 1000000003 2f96 510e80b3 666f6f …    put, 14 bytes: header key of "foo" in database 3 …
//
// README.md, "Formats", describes the bytes.
import {
  BasaltError,
  ByteReader,
  putVarint,
  textOf,
  varintLength,
  writeText,
} from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  OperationTag,
  Space,
  getU32String,
  hasDatabase,
  u32String,
} from "../../storage/engine/index";
import { LOGICAL_DATABASES } from "../kv/index";

export type Effect =
  | { readonly kind: "put"; readonly key: ByteString; readonly value: ByteString }
  | { readonly kind: "delete"; readonly key: ByteString }
  /** Deletes the rows in [lower, upper). Both lie in the same space and database. */
  | { readonly kind: "deleteRange"; readonly lower: ByteString; readonly upper: ByteString }
  /** Empties logical databases. */
  | { readonly kind: "flush"; readonly databases: readonly number[] }
  /** Exchanges the contents of two logical databases. */
  | { readonly kind: "swap"; readonly first: number; readonly second: number };

const FORMAT = 1;
const FLUSH_TAG = 3;
const SWAP_TAG = 4;

/** A change of the map of databases locks all keys. */
export function locksAllKeys({ kind }: Effect): boolean {
  return kind === "flush" || kind === "swap";
}

/** Without effects, the result is empty. */
export function encodeEffects(effects: readonly Effect[]): Buffer {
  if (effects.length === 0) return Buffer.alloc(0);
  const encoded = effects.map(fieldsOf);
  let length = 1;
  for (const { fields } of encoded) {
    length++;
    for (const field of fields) length += varintLength(field.length) + field.length;
  }
  const bytes = Buffer.allocUnsafe(length);
  let at = putVarint(bytes, 0, FORMAT);
  for (const { tag, fields } of encoded) {
    at = putVarint(bytes, at, tag);
    for (const field of fields) {
      at = putVarint(bytes, at, field.length);
      writeText(field, bytes, at);
      at += field.length;
    }
  }
  return bytes;
}

function fieldsOf(effect: Effect): { readonly tag: number; readonly fields: readonly ByteString[] } {
  switch (effect.kind) {
    case "put":
      return { tag: OperationTag.put, fields: [effect.key, effect.value] };
    case "delete":
      return { tag: OperationTag.delete, fields: [effect.key] };
    case "deleteRange":
      return { tag: OperationTag.deleteRange, fields: [effect.lower, effect.upper] };
    case "flush":
      return { tag: FLUSH_TAG, fields: [String.fromCharCode(...effect.databases)] };
    case "swap":
      return { tag: SWAP_TAG, fields: [String.fromCharCode(effect.first, effect.second)] };
  }
}

/** Throws BasaltError CORRUPT_EFFECTS. */
export function decodeEffects(bytes: Buffer): Effect[] {
  if (bytes.length === 0) return [];
  const reader = new ByteReader(bytes);
  if (reader.u8() !== FORMAT) throw corrupt();
  const effects: Effect[] = [];
  while (reader.remaining > 0) effects.push(decodeEffect(bytes, reader));
  return effects;
}

function decodeEffect(bytes: Buffer, reader: ByteReader): Effect {
  const field = (): ByteString => {
    const length = reader.varint();
    const start = reader.skip(length);
    if (reader.failed) throw corrupt();
    return textOf(bytes, start, start + length);
  };
  const tag = reader.varint();
  const first = field();
  switch (tag) {
    case OperationTag.put:
      return { kind: "put", key: first, value: field() };
    case OperationTag.delete:
      return { kind: "delete", key: first };
    case OperationTag.deleteRange:
      return { kind: "deleteRange", lower: first, upper: field() };
    case FLUSH_TAG:
      return { kind: "flush", databases: databasesIn(first) };
    case SWAP_TAG: {
      const databases = databasesIn(first);
      if (databases.length !== 2) throw corrupt();
      return { kind: "swap", first: databases[0]!, second: databases[1]! };
    }
    default:
      throw corrupt();
  }
}

function databasesIn(field: ByteString): number[] {
  const databases = Array.from(field, (database) => database.charCodeAt(0));
  if (databases.some((database) => database >= LOGICAL_DATABASES)) throw corrupt();
  return databases;
}

function corrupt(): BasaltError {
  return new BasaltError("CORRUPT_EFFECTS", "The effects of a transaction cannot be decoded.");
}

// ── Keys of rows ────────────────────────────────────────────────────────────────────────────────────────────────────

/** Where the key of a row names its database. undefined if the row belongs to no database. */
function databaseOffset(key: ByteString): number | undefined {
  const space = key.charCodeAt(0);
  if (hasDatabase(space)) return 1;
  return space === Space.tombstone ? 2 : undefined;
}

/** The database that the key of a row names, logical or physical. undefined if the row belongs to none. */
export function databaseOfRow(key: ByteString): number | undefined {
  const at = databaseOffset(key);
  return at === undefined ? undefined : getU32String(key, at);
}

/** The key of the same row in another database. Converts between logical and physical databases. */
export function rowInDatabase(key: ByteString, database: number): ByteString {
  const at = databaseOffset(key);
  if (at === undefined || getU32String(key, at) === database) return key;
  return key.slice(0, at) + u32String(database) + key.slice(at + 4);
}

/** The user key to which a header or an element belongs. undefined for other rows. */
export function userKeyOfRow(key: ByteString): ByteString | undefined {
  const space = key.charCodeAt(0);
  if (space === Space.header) return key.slice(HEADER_KEY_PREFIX_BYTES);
  if (space !== Space.element) return undefined;
  const length = getU32String(key, HEADER_KEY_PREFIX_BYTES);
  return key.slice(ELEMENT_KEY_PREFIX_BYTES, ELEMENT_KEY_PREFIX_BYTES + length);
}
