// Limits for keys and ranges, which both implementations of the storage assert.
//
// Clients choose keys, and those may be too long. Code that handles such keys must check them with `mayBeRowKey`, and
// convert the bounds of ranges with `rowBound`, before it calls the storage.
import { assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { Space } from "./row-kinds";

/**
 * The longest logical key. It has room for a user key and a member of 64 KiB each, the fields around them, and
 * encodings that make them longer.
 */
export const MAX_ROW_KEY_BYTES = 192 * 1024;

/** False if the key is too long for a row, so that no row can have it. */
export function mayBeRowKey(key: ByteString): boolean {
  return key.length <= MAX_ROW_KEY_BYTES;
}

/** Shortens the bound of a range if it is too long for the storage. The range still contains the same rows. */
export function rowBound(key: ByteString): ByteString {
  return mayBeRowKey(key) ? key : key.slice(0, MAX_ROW_KEY_BYTES) + "\0";
}

export function checkRowKey(key: ByteString): void {
  assert(key.length > 0, "a key begins at the space byte");
  assert(mayBeRowKey(key), "a key is no longer than MAX_ROW_KEY_BYTES");
}

/** Asserts that a range has valid bounds and stays within one column family. */
export function checkRange(lower: ByteString, upper: ByteString): void {
  assert(lower.length > 0 && upper.length > 0, "a range's bounds begin at the space byte");
  assert(
    lower.length <= MAX_ROW_KEY_BYTES + 1 && upper.length <= MAX_ROW_KEY_BYTES + 1,
    "the bounds of a range are not too long",
  );
  const endsWithData =
    upper.charCodeAt(0) < Space.tombstone || upper === String.fromCharCode(Space.tombstone);
  assert(lower.charCodeAt(0) >= Space.tombstone || endsWithData, "a range stays within one column family");
}
