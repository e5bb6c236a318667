// Builds and parses the keys of applied data. README.md, "Key spaces", has the whole layout.
//
// Example: the hash `foo` with the field `a`, in database 0, has a header row and one element row:
//
//   header    10 00000000 2f96 510e80b3 666f6f
//   element   11 00000000 2f96 510e80b3 00000003 666f6f 019b76daa8000005 4bce2df1 61
//             │  │        │    │        │        │      │                │        │
//             │  db       slot hash     length   "foo"  version          hash     "a"
//             space            of "foo" of "foo"                         of "a"
//
// The elements of one incarnation share the prefix up to the version, so one scan or one
// delete-range covers them all.
//
// These are logical keys. The storage puts the group (u32) before them. The layout is frozen; golden vectors are in
// test/unit/storage/engine/keys.test.ts and native/test.
import {
  copyBytes,
  keyHash,
  keyHashOfString,
  putU16,
  putU32,
  slotOf,
  slotOfString,
  textOf,
  writeText,
} from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { Space } from "./row-kinds";

export const MAX_KEY_BYTES = 64 * 1024;

/** Length of space ‖ db ‖ slot ‖ hash. In a header key, the user key follows. */
export const HEADER_KEY_PREFIX_BYTES = 11;
/** Length of space ‖ db ‖ slot ‖ hash ‖ key length. In an element key, the user key follows. */
export const ELEMENT_KEY_PREFIX_BYTES = 15;
export const VERSION_BYTES = 8;

export function u16String(value: number): ByteString {
  return String.fromCharCode((value >>> 8) & 0xff, value & 0xff);
}

export function u32String(value: number): ByteString {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff);
}

export function getU32String(text: ByteString, at: number): number {
  return (
    ((text.charCodeAt(at) << 24) |
      (text.charCodeAt(at + 1) << 16) |
      (text.charCodeAt(at + 2) << 8) |
      text.charCodeAt(at + 3)) >>>
    0
  );
}

const prefixBytes = Buffer.alloc(HEADER_KEY_PREFIX_BYTES);

function placedPrefix(space: number, db: number, userKey: ByteString): ByteString {
  putU32(prefixBytes, 1, db);
  putU16(prefixBytes, 5, slotOfString(userKey));
  putU32(prefixBytes, 7, keyHashOfString(userKey));
  prefixBytes[0] = space;
  return textOf(prefixBytes, 0, HEADER_KEY_PREFIX_BYTES);
}

/** The key of a user key's header row. `db` is the physical id of the database. */
export function headerKey(db: number, userKey: ByteString): ByteString {
  return placedPrefix(Space.header, db, userKey) + userKey;
}

/**
 * Writes the header key of the user key [start, end) of `source` to `target` at `at`, and
 * returns the offset after it.
 */
export function putHeaderKey(
  target: Buffer,
  at: number,
  db: number,
  source: Buffer,
  start: number,
  end: number,
): number {
  target[at] = Space.header;
  putU32(target, at + 1, db);
  putU16(target, at + 5, slotOf(source, start, end));
  putU32(target, at + 7, keyHash(source, start, end));
  copyBytes(source, start, end - start, target, at + HEADER_KEY_PREFIX_BYTES);
  return at + HEADER_KEY_PREFIX_BYTES + end - start;
}

/** `putHeaderKey` for a user key that is a string. */
export function putHeaderKeyOfText(target: Buffer, at: number, db: number, userKey: ByteString): number {
  const start = at + HEADER_KEY_PREFIX_BYTES;
  const end = start + userKey.length;
  writeText(userKey, target, start);
  target[at] = Space.header;
  putU32(target, at + 1, db);
  putU16(target, at + 5, slotOf(target, start, end));
  putU32(target, at + 7, keyHash(target, start, end));
  return end;
}

/** The common prefix of all elements of one incarnation. `version` has 8 bytes. */
export function elementPrefix(db: number, userKey: ByteString, version: ByteString): ByteString {
  return placedPrefix(Space.element, db, userKey) + u32String(userKey.length) + userKey + version;
}

/** The sub-key of a short field or member: its hash, then its bytes. named-rows.ts has that of any length. */
export function hashedSubKey(member: ByteString): ByteString {
  return u32String(keyHashOfString(member)) + member;
}

/**
 * The key of a row of a counted tree. Twice the number of a node names its leaf or its children, and the next number its counts. A number
 * is found faster than a key.
 */
export function nodeKey(prefix: ByteString, number: number): ByteString {
  const key = prefix + u32String(Math.floor(number / 2));
  return number % 2 === 0 ? key : `${key}\0`;
}

/** The ways in which `nodeKey` may have made a key. */
export function nodeOfKey(key: ByteString): readonly { prefix: ByteString; number: number }[] {
  const ofKind = (kind: number): { prefix: ByteString; number: number } => {
    const at = key.length - 4 - kind;
    return { prefix: key.slice(0, at), number: 2 * getU32String(key, at) + kind };
  };
  return key.endsWith("\0") ? [ofKind(0), ofKind(1)] : [ofKind(0)];
}

/** The range [lower, upper) of all rows of a physical database in one space. */
export function databaseRange(space: number, db: number): { lower: ByteString; upper: ByteString } {
  const lower = String.fromCharCode(space) + u32String(db);
  const upper =
    db === 0xffff_ffff ? String.fromCharCode(space + 1) : String.fromCharCode(space) + u32String(db + 1);
  return { lower, upper };
}

/** The common prefix of all header keys of a slot. */
export function slotPrefix(db: number, slot: number): ByteString {
  return String.fromCharCode(Space.header) + u32String(db) + String.fromCharCode(slot >> 8, slot & 0xff);
}

/** The slot of the user key in a header key. */
export function slotOfHeaderKey(key: ByteString): number {
  return (key.charCodeAt(5) << 8) | key.charCodeAt(6);
}

export function databaseOfKey(key: ByteString): number {
  return getU32String(key, 1);
}

/** The user key within a header key. */
export function userKeyOfHeader(key: ByteString): ByteString {
  return key.slice(HEADER_KEY_PREFIX_BYTES);
}

export interface ElementKeyParts {
  readonly db: number;
  readonly userKey: ByteString;
  readonly version: ByteString;
  readonly subKey: ByteString;
}

/**
 * The length of the element prefix in an element key, up to the end of the version. 0 if `key` is not an element key.
 */
export function elementPrefixLength(key: ByteString): number {
  if (key.charCodeAt(0) !== Space.element || key.length < ELEMENT_KEY_PREFIX_BYTES) return 0;
  const length = ELEMENT_KEY_PREFIX_BYTES + getU32String(key, HEADER_KEY_PREFIX_BYTES) + VERSION_BYTES;
  return length <= key.length ? length : 0;
}

/** Splits an element key, or an element prefix, which has an empty sub-key. undefined if `key` is neither. */
export function parseElementKey(key: ByteString): ElementKeyParts | undefined {
  const userKeyEnd = elementPrefixLength(key) - VERSION_BYTES;
  if (userKeyEnd < 0) return undefined;
  return {
    db: databaseOfKey(key),
    userKey: key.slice(ELEMENT_KEY_PREFIX_BYTES, userKeyEnd),
    version: key.slice(userKeyEnd, userKeyEnd + VERSION_BYTES),
    subKey: key.slice(userKeyEnd + VERSION_BYTES),
  };
}

/**
 * The key of the header to which an element belongs. The element is garbage if that header is
 * missing or has another version.
 */
export function headerKeyOfElement(key: ByteString): ByteString {
  const userKeyEnd = ELEMENT_KEY_PREFIX_BYTES + getU32String(key, HEADER_KEY_PREFIX_BYTES);
  return (
    String.fromCharCode(Space.header) +
    key.slice(1, HEADER_KEY_PREFIX_BYTES) +
    key.slice(ELEMENT_KEY_PREFIX_BYTES, userKeyEnd)
  );
}

/** The kinds of garbage: the elements of one incarnation, a flushed database, an expired key. */
export const TombstoneKind = { collection: 1, database: 2, key: 3 } as const;

/** The tombstone for elements whose incarnation is gone. `prefix` is their element prefix. */
export function collectionTombstoneKey(prefix: ByteString): ByteString {
  return String.fromCharCode(Space.tombstone, TombstoneKind.collection) + prefix.slice(1);
}

/** The tombstone for a flushed physical database. */
export function databaseTombstoneKey(db: number): ByteString {
  return String.fromCharCode(Space.tombstone, TombstoneKind.database) + u32String(db) + "\0\0";
}
