// Small collections are stored in their header row, as strings that follow one another: length varint ‖ bytes. So a
// command on a small collection reads one row and writes one row.
//
// Example: the hash {name: "ada", age: "36"} has these bytes behind its header:
//
//   04 6e616d65 03 616461 03 616765 02 3336        "name" "ada" "age" "36"
//
// The meaning of the strings depends on the type of the value. README.md, "Packed collections", lists them.
import { varintLength } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { corruptRow } from "./value-header";

/** A collection with more elements gets rows of its own for them. Larger packed collections stay readable. */
export const PACKED_MAX_ELEMENTS = 128;
/** The same for the bytes of all elements, with their lengths. */
export const PACKED_MAX_BYTES = 8 * 1024;

/** A hash that is rewritten often for small changes moves to rows beyond this size. */
export const BUSY_PACKED_BYTES = 1024;
/**
 * The result of a command such as ZUNIONSTORE is usually read a few times, and then replaced. It stays packed up to this many times the
 * number of elements, and up to this size, because a row for each element costs ten times as much as computing it.
 */
const RESULT_FACTOR = 16;
const RESULT_MAX_BYTES = 48 * 1024;

export function fitsResult(elements: number, bytes: number): boolean {
  return elements <= RESULT_FACTOR * PACKED_MAX_ELEMENTS && bytes <= RESULT_MAX_BYTES;
}

/** Whether a collection that is being changed stays in its header row. */
export function fitsHeader(elements: number, bytes: number): boolean {
  return elements <= PACKED_MAX_ELEMENTS && bytes <= PACKED_MAX_BYTES;
}

/** Encodes one string. Concatenate the results to pack several. */
export function packString(text: ByteString): ByteString {
  let { length } = text;
  if (length < 0x80) return String.fromCharCode(length) + text;
  let head = "";
  for (; length >= 0x80; length >>>= 7) head += String.fromCharCode((length & 0x7f) | 0x80);
  return head + String.fromCharCode(length) + text;
}

/** The size of a packed string with this many bytes. */
export function packedLength(bytes: number): number {
  return varintLength(bytes) + bytes;
}

export function packStrings(texts: readonly ByteString[]): ByteString {
  let packed = "";
  for (const text of texts) packed += packString(text);
  return packed;
}

export function unpackStrings(packed: ByteString): ByteString[] {
  const texts: ByteString[] = [];
  const cursor = new PackedCursor(packed);
  while (cursor.next()) texts.push(cursor.text);
  return texts;
}

/** Visits packed strings one after another, and creates none of them unless asked. */
export class PackedCursor {
  /** Where the present string's length begins. A string that is inserted here precedes it. */
  at = 0;
  /** The bytes of the present string are [start, end). */
  start = 0;
  end: number;

  /** The first string begins at `from`. */
  constructor(
    readonly packed: ByteString,
    from = 0,
  ) {
    this.end = from;
  }

  /** Moves to the next string. Returns false behind the last one. Throws BasaltError CORRUPT_ROW. */
  next(): boolean {
    const { packed } = this;
    let at = this.end;
    this.at = at;
    if (at === packed.length) return false;
    let byte = packed.charCodeAt(at++);
    let length = byte & 0x7f;
    for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = packed.charCodeAt(at++);
      length += (byte & 0x7f) * scale;
    }
    this.start = at;
    this.end = at + length;
    if (this.end > packed.length) throw corruptRow("a packed collection is cut short");
    return true;
  }

  /** Passes over strings that exist. */
  skip(count: number): void {
    const { packed } = this;
    let { end } = this;
    for (let left = count; left > 0; left--) {
      const length = packed.charCodeAt(end);
      if (length < 0x80) {
        end += 1 + length;
        continue;
      }
      this.end = end;
      this.next();
      ({ end } = this);
    }
    this.end = end;
  }

  get text(): ByteString {
    return this.packed.slice(this.start, this.end);
  }

  /** Whether the present string equals `text`. */
  is(text: ByteString): boolean {
    return this.end - this.start === text.length && this.endsWith(text);
  }

  /** The present string must not be shorter than `text`. */
  endsWith(text: ByteString): boolean {
    const { packed } = this;
    const start = this.end - text.length;
    // Names of the same length usually differ at their ends.
    for (let at = text.length - 1; at >= 0; at--)
      if (packed.charCodeAt(start + at) !== text.charCodeAt(at)) return false;
    return true;
  }
}
