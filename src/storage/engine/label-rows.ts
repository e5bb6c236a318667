// The labels of a time series, and their index. README.md, "Time series", has the format.
//
//   labels   element prefix ‖ ff                                          → "room" "hall" "unit" "°C"
//   index    34 ‖ db ‖ "room" ‖ "hall" ‖ user key ‖ version ‖ slot        → nothing
//
// A row of the index names one incarnation. So it may be written before that has a header, and may outlast it: readers compare the version.
import { assert, prefixEnd, slotOfString } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { parseElementKey, u16String, u32String } from "./keys";
import { PackedCursor, packString, unpackStrings } from "./packed-strings";
import { Space } from "./row-kinds";
import type { RowRange } from "./row-kinds";

/** No other type has a sub-key of one byte. */
export const LABELS_SUB_KEY = "\xff";
const DATABASE_END = 5;
const SLOT_BYTES = 2;

/** The rows of all series of a physical database that have this label. Without a value, any will do. */
export function labelRange(db: number, name: ByteString, value: ByteString | undefined): RowRange {
  const named = String.fromCharCode(Space.label) + u32String(db) + packString(name);
  const lower = value === undefined ? named : named + packString(value);
  return { lower, upper: prefixEnd(lower)! };
}

/** The keys of the index for the incarnation with this element prefix. `labels` is the value of its row of labels. */
export function labelKeys(prefix: ByteString, labels: ByteString): ByteString[] {
  const parts = parseElementKey(prefix);
  assert(parts !== undefined, "labels belong to an incarnation");
  const end = parts.userKey + parts.version + u16String(slotOfString(parts.userKey));
  const words = unpackStrings(labels);
  const keys: ByteString[] = [];
  for (let at = 0; at + 1 < words.length; at += 2)
    keys.push(labelRange(parts.db, words[at]!, words[at + 1]).lower + end);
  return keys;
}

/** The incarnation that a key of the index names, as user key ‖ version. */
export function labelledBy(key: ByteString): ByteString {
  const cursor = new PackedCursor(key, DATABASE_END);
  cursor.skip(2);
  return key.slice(cursor.end, -SLOT_BYTES);
}
