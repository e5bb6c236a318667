// Reads and writes the value of a header row, and that of a tombstone. README.md, "Value header", has the format.
//
//   format u8 ‖ type u8 ‖ encoding u8 ‖ flags u8 ‖ version u64 ‖ [expiry u64] ‖ length varint ‖ rest
//
// Example: `SET foo bar` is stored as
//
//   01 01 00 00 019b76daa8000005 03 626172       (format, string, inline, no expiry, version, length 3, "bar")
//
// There are two sets of functions. `decodeValueHeader` creates an object from a ByteString. `restOfValue` and the
// functions after it read single fields from a Buffer without allocating, for the cache of hot rows. The format is
// frozen; golden vectors are in test/unit/storage/engine/value-header.test.ts and native/test.
import {
  BasaltError,
  getU16,
  getU48,
  getU64,
  putU16,
  putU48,
  putU64,
  putVarint,
  textOf,
  varintLength,
} from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { getU32String } from "./keys";

export const VALUE_HEADER_FORMAT = 1;
export const ValueType = {
  string: 1,
  hash: 2,
  list: 3,
  set: 4,
  sortedSet: 5,
  stream: 6,
  json: 7,
  bloom: 8,
  cuckoo: 9,
  countMin: 10,
  topK: 11,
  tDigest: 12,
  timeSeries: 13,
} as const;
/**
 * inline: the string's bytes follow the header. chunked: they are in elements of 64 KiB each. patched: these may have patches
 * (string-rows.ts). elements: a collection with rows of its own. packed: a small collection, whose elements follow the header
 * (packed-strings.ts). "With times" is the same for a hash whose fields expire (field-times.ts).
 */
export const ValueEncoding = {
  inline: 0,
  chunked: 1,
  elements: 2,
  packed: 3,
  packedWithTimes: 4,
  elementsWithTimes: 5,
  patched: 6,
} as const;
/** Longer strings are stored in chunks. This must not exceed the size of a chunk, because an inline string that grows becomes chunk 0. */
export const INLINE_STRING_MAX_BYTES = 64 * 1024;
const EXPIRY_FLAG = 1;
/** Length of the fields before expiry and length. */
const FIXED_BYTES = 12;
const EXPIRY_BYTES = 8;
/** The largest length of a header without `rest`. */
export const VALUE_HEADER_MAX_BYTES = 4 + 8 + 8 + 8;

/**
 * Implementations may use getters for the fields, which a spread would not copy. Use
 * `changedHeader` to change a header.
 */
export interface ValueHeader {
  readonly type: number;
  readonly encoding: number;
  /** Milliseconds since the epoch, or 0 if the key never expires. */
  readonly expiryMs: number;
  /** The HLC that identifies the incarnation. */
  readonly versionMs: number;
  readonly versionCounter: number;
  /** The number of bytes of a string, or of elements of a collection. */
  readonly length: number;
  /** The bytes of an inline string, or additional data of the type. */
  readonly rest: ByteString;
}

/** Whether the value has rows beside its header. */
export function hasElementRows({ encoding }: ValueHeader): boolean {
  return (
    encoding === ValueEncoding.chunked ||
    encoding === ValueEncoding.patched ||
    encoding === ValueEncoding.elements ||
    encoding === ValueEncoding.elementsWithTimes
  );
}

/** Copies a header and replaces the given fields. */
export function changedHeader(header: ValueHeader, changes: Partial<ValueHeader>): ValueHeader {
  return {
    type: changes.type ?? header.type,
    encoding: changes.encoding ?? header.encoding,
    expiryMs: changes.expiryMs ?? header.expiryMs,
    versionMs: changes.versionMs ?? header.versionMs,
    versionCounter: changes.versionCounter ?? header.versionCounter,
    length: changes.length ?? header.length,
    rest: changes.rest ?? header.rest,
  };
}

/** Room for encoding one header at a time. */
const head = Buffer.alloc(VALUE_HEADER_MAX_BYTES);

function u48At(text: ByteString, at: number): number {
  return ((text.charCodeAt(at) << 8) | text.charCodeAt(at + 1)) * 0x1_0000_0000 + getU32String(text, at + 2);
}

export function corruptRow(what: string): BasaltError {
  return new BasaltError(
    "CORRUPT_ROW",
    `A stored row cannot be decoded (${what}). Restore this node from another copy.`,
  );
}

function checkNumbers(flags: number, expiryMs: number, length: number): void {
  if (flags > EXPIRY_FLAG) throw corruptRow("value header has unknown flags");
  if (!Number.isSafeInteger(expiryMs) || !Number.isSafeInteger(length))
    throw corruptRow("value header is out of range");
}

/**
 * Checks the header in the bytes [start, end) and returns the offset at which `rest` begins.
 * Throws BasaltError CORRUPT_ROW.
 */
export function restOfValue(source: Uint8Array, start: number, end: number): number {
  if (end - start < FIXED_BYTES + 1 || source[start] !== VALUE_HEADER_FORMAT)
    throw corruptRow("value header");
  const flags = source[start + 3]!;
  let at = start + FIXED_BYTES;
  if (flags & EXPIRY_FLAG) at += EXPIRY_BYTES;
  const lengthAt = at;
  do if (at >= end) throw corruptRow("value header is cut short");
  while (source[at++]! >= 0x80);
  if (source[at - 1] === 0 && at - 1 > lengthAt) throw corruptRow("a length is not in its shortest form");
  if (flags !== 0 || at - lengthAt > 4) {
    checkNumbers(flags, expiryOfValue(source, start), lengthOfValue(source, start));
  }
  return at;
}

/**
 * Reads the expiry of the header at `start`, or 0 if it has none. Call `restOfValue` first, which checks the header.
 */
export function expiryOfValue(source: Uint8Array, start: number): number {
  return source[start + 3]! & EXPIRY_FLAG ? getU64(source, start + FIXED_BYTES) : 0;
}

/** Reads the length of the header at `start`, which `restOfValue` has checked. */
export function lengthOfValue(source: Uint8Array, start: number): number {
  let at = start + FIXED_BYTES + (source[start + 3]! & EXPIRY_FLAG ? EXPIRY_BYTES : 0);
  let length = source[at]! & 0x7f;
  for (let scale = 0x80; source[at]! >= 0x80; scale *= 0x80) length += (source[++at]! & 0x7f) * scale;
  return length;
}

/** Reads the milliseconds of the version. The header must have been checked by `restOfValue`. */
export function versionMsOfValue(source: Uint8Array, start: number): number {
  return getU48(source, start + 4);
}

export function versionCounterOfValue(source: Uint8Array, start: number): number {
  return getU16(source, start + 10);
}

/** The same header with another version. */
export function withVersion(row: ByteString, versionMs: number, versionCounter: number): ByteString {
  return row.slice(0, 4) + versionBytes(versionMs, versionCounter) + row.slice(12);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeValueHeader(row: ByteString): ValueHeader {
  if (row.length < 13 || row.charCodeAt(0) !== VALUE_HEADER_FORMAT) throw corruptRow("value header");
  const flags = row.charCodeAt(3);
  let at = 12;
  let expiryMs = 0;
  if (flags & EXPIRY_FLAG) {
    expiryMs = ((row.charCodeAt(12) << 8) | row.charCodeAt(13)) * 0x1_0000_0000_0000 + u48At(row, 14);
    at = 20;
  }
  let length = 0;
  let scale = 1;
  for (;;) {
    const byte = row.charCodeAt(at++);
    if (Number.isNaN(byte)) throw corruptRow("value header is cut short");
    length += (byte & 0x7f) * scale;
    if (byte < 0x80) {
      if (byte === 0 && scale > 1) throw corruptRow("a length is not in its shortest form");
      break;
    }
    scale *= 0x80;
  }
  checkNumbers(flags, expiryMs, length);
  return {
    type: row.charCodeAt(1),
    encoding: row.charCodeAt(2),
    expiryMs,
    versionMs: u48At(row, 4),
    versionCounter: (row.charCodeAt(10) << 8) | row.charCodeAt(11),
    length,
    rest: row.slice(at),
  };
}

/** The number of bytes that `putValueHeader` writes. */
export function valueHeaderLength(expiryMs: number, length: number): number {
  return (expiryMs === 0 ? 12 : 20) + varintLength(length);
}

/** Writes the header without `rest` and returns the offset after it. */
export function putValueHeader(
  target: Buffer,
  at: number,
  type: number,
  encoding: number,
  expiryMs: number,
  versionMs: number,
  versionCounter: number,
  length: number,
): number {
  target[at] = VALUE_HEADER_FORMAT;
  target[at + 1] = type;
  target[at + 2] = encoding;
  target[at + 3] = expiryMs === 0 ? 0 : EXPIRY_FLAG;
  putU48(target, at + 4, versionMs);
  putU16(target, at + 10, versionCounter);
  at += 12;
  if (expiryMs !== 0) {
    putU64(target, at, expiryMs);
    at += 8;
  }
  return putVarint(target, at, length);
}

/** Encodes a header, including `rest`, as the value of its row. */
export function encodeValueHeader(header: ValueHeader): ByteString {
  const { type, encoding, expiryMs, versionMs, versionCounter, length } = header;
  const end = putValueHeader(head, 0, type, encoding, expiryMs, versionMs, versionCounter, length);
  return textOf(head, 0, end) + header.rest;
}

/** Encodes a version in 8 bytes, as element keys contain it. */
export function versionBytes(versionMs: number, versionCounter: number): ByteString {
  const high = Math.floor(versionMs / 0x1_0000_0000);
  return String.fromCharCode(
    high >>> 8,
    high & 0xff,
    (versionMs >>> 24) & 0xff,
    (versionMs >>> 16) & 0xff,
    (versionMs >>> 8) & 0xff,
    versionMs & 0xff,
    versionCounter >>> 8,
    versionCounter & 0xff,
  );
}

/** The value of a tombstone: its format, then the HLC of the deletion. */
export function tombstoneValue(hlcMs: number, hlcCounter: number): ByteString {
  return String.fromCharCode(1) + versionBytes(hlcMs, hlcCounter);
}
