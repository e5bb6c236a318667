// The row of an element that is found by its name: a field of a hash, or a member of a set or sorted set. A short name is part
// of the row's key. A long one would make the key too long, so the key has its digest, and the value has the name:
//
//            sub-key                                                          value
//   short    hash of the name u32 ‖ name                                      content
//   long     inverted hash of the rest u32 ‖ 01 ‖ SHA-256 ‖ first 64 bytes    the other bytes as a packed string ‖ content
//
// The hash of a short name always matches the bytes behind it, and that of a long one never does. So no short name can be
// mistaken for a long one, whatever its bytes.
import { createHash } from "node:crypto";
import { keyHashOfString } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import {
  VERSION_BYTES,
  elementPrefix,
  elementPrefixLength,
  getU32String,
  hashedSubKey,
  u32String,
} from "./keys";
import { PackedCursor, packString } from "./packed-strings";
import { ValueEncoding, ValueType, versionBytes } from "./value-header";
import type { ValueHeader } from "./value-header";

/** Part of the format: it decides where a name is looked for. */
export const SHORT_NAME_MAX_BYTES = 64 * 1024;
export const MAX_NAME_BYTES = 16 * 1024 * 1024;

/** In a sorted set, the sub-keys of named rows begin with it. */
export const MEMBER_ROWS = "\x01";

const HASH_BYTES = 4;
const LONG_NAME_FORMAT = 1;
/** Where the first bytes of a long name begin in its sub-key. */
const HEAD_AT = HASH_BYTES + 1 + 32;
/** These bytes are not repeated in the value. So the longest name leaves room there for its length and a score. */
const HEAD_BYTES = 64;

/** Whether an element key is that of a named row of this value. The fields of a hash with times do not count. */
export function isMemberRow(header: ValueHeader, key: ByteString): boolean {
  const { type, encoding, versionMs, versionCounter } = header;
  const subKeyAt = elementPrefixLength(key);
  if (encoding !== ValueEncoding.elements) return false;
  if (!key.startsWith(versionBytes(versionMs, versionCounter), subKeyAt - VERSION_BYTES)) return false;
  if (type === ValueType.sortedSet) return key.startsWith(MEMBER_ROWS, subKeyAt);
  return type === ValueType.hash || type === ValueType.set;
}

/** The key of the row that has a field or member of this value. Undefined if the value has no such rows. */
export function memberRowKey(
  { type, encoding, versionMs, versionCounter }: ValueHeader,
  database: number,
  userKey: ByteString,
  name: ByteString,
): ByteString | undefined {
  const hasRows = type === ValueType.hash || type === ValueType.set || type === ValueType.sortedSet;
  if (!hasRows || encoding !== ValueEncoding.elements) return undefined;
  const prefix = elementPrefix(database, userKey, versionBytes(versionMs, versionCounter));
  return prefix + (type === ValueType.sortedSet ? MEMBER_ROWS : "") + nameSubKey(name);
}

export function isLongName(bytes: number): boolean {
  return bytes > SHORT_NAME_MAX_BYTES;
}

export function nameSubKey(name: ByteString): ByteString {
  if (!isLongName(name.length)) return hashedSubKey(name);
  // No row has a name beyond the limit, so it need not be read to its end.
  const digest = createHash("sha256").update(name.slice(0, MAX_NAME_BYTES + 1), "latin1");
  const rest = String.fromCharCode(LONG_NAME_FORMAT) + digest.digest("binary") + name.slice(0, HEAD_BYTES);
  return u32String(~keyHashOfString(rest)) + rest;
}

/** The value of an element's row. */
export function namedValue(name: ByteString, content: ByteString): ByteString {
  return isLongName(name.length) ? packString(name.slice(HEAD_BYTES)) + content : content;
}

/** The content in the value of a row that was found by this name. */
export function contentOfName(name: ByteString, value: ByteString): ByteString {
  return isLongName(name.length) ? value.slice(tailIn(value).end) : value;
}

/** Whether the name of a row continues in its value. Its sub-key begins at `at`. */
export function hasLongName(key: ByteString, at: number): boolean {
  return (
    key.charCodeAt(at + HASH_BYTES) === LONG_NAME_FORMAT &&
    key.length >= at + HEAD_AT &&
    key.length <= at + HEAD_AT + HEAD_BYTES &&
    getU32String(key, at) !== keyHashOfString(key.slice(at + HASH_BYTES)) >>> 0
  );
}

/** The name in a row whose sub-key begins at `at`. The value matters only if the name is long. */
export function nameInRow(key: ByteString, at: number, value: ByteString): ByteString {
  return hasLongName(key, at) ? key.slice(at + HEAD_AT) + tailIn(value).text : key.slice(at + HASH_BYTES);
}

export function contentInRow(key: ByteString, at: number, value: ByteString): ByteString {
  return hasLongName(key, at) ? value.slice(tailIn(value).end) : value;
}

function tailIn(value: ByteString): PackedCursor {
  const cursor = new PackedCursor(value);
  cursor.next();
  return cursor;
}
