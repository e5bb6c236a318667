// The ids of a stream's entries. Clients write "1526919030474-55": milliseconds, and a number that tells entries of one
// millisecond apart. Here an id is a string of 16 bytes, two big-endian u64. So ids compare like numbers:
//
//   "5-10"    0000000000000005 000000000000000a
//   "12-0"    000000000000000c 0000000000000000
import type { ByteString } from "../../../../base/primitives/index";
import { getU32String, u32String } from "../../../../storage/engine/index";

/** 16 bytes. */
export type StreamId = ByteString;

export const ID_BYTES = 16;
export const LOWEST_ID: StreamId = "\0".repeat(ID_BYTES);
export const HIGHEST_ID: StreamId = "\xff".repeat(ID_BYTES);
const U64_BYTES = 8;
const U32_RANGE = 2 ** 32;
const NINE_DIGITS = 1e9;
const HIGHEST_U64 = 2n ** 64n - 1n;
const HIGHEST_SAFE = BigInt(Number.MAX_SAFE_INTEGER);
/** Any number of this many digits fits into a double. */
const SAFE_DIGITS = 15;
/** Redis accepts no longer argument as an id. */
const TEXT_MAX_BYTES = 127;

/** `value` is an integer from 0 to 2^53 - 1. */
export function u64String(value: number): ByteString {
  return u32String(Math.floor(value / U32_RANGE)) + u32String(value % U32_RANGE);
}

export function bigU64String(value: bigint): ByteString {
  if (value <= HIGHEST_SAFE) return u64String(Number(value));
  return u32String(Number(value >> 32n)) + u32String(Number(value & 0xffff_ffffn));
}

export function getBigU64String(text: ByteString, at: number): bigint {
  const low = getU32String(text, at + 4);
  const high = getU32String(text, at);
  return high < 0x20_0000 ? BigInt(high * U32_RANGE + low) : (BigInt(high) << 32n) | BigInt(low);
}

/** The id as clients see it. */
export function idText(id: StreamId): ByteString {
  return `${u64Text(id, 0)}-${u64Text(id, U64_BYTES)}`;
}

function u64Text(text: ByteString, at: number): string {
  const high = getU32String(text, at);
  if (high >= 0x20_0000) return String(getBigU64String(text, at));
  const value = high * U32_RANGE + getU32String(text, at + 4);
  if (value < NINE_DIGITS) return String(value);
  // V8 is slow to write a number beyond 2^31, as milliseconds are.
  const lower = value % NINE_DIGITS;
  return String(((value - lower) / NINE_DIGITS) | 0) + String((NINE_DIGITS + lower) | 0).slice(1);
}

/** The first id of this millisecond. */
export function idAt(ms: number): StreamId {
  return idOfWords(Math.floor(ms / U32_RANGE), ms % U32_RANGE, 0, 0);
}

/** Makes an id of four u32 in one piece. A concatenation would be copied again when it is first compared. */
function idOfWords(a: number, b: number, c: number, d: number): StreamId {
  // prettier-ignore
  return String.fromCharCode(
    a >>> 24, (a >>> 16) & 0xff, (a >>> 8) & 0xff, a & 0xff,
    b >>> 24, (b >>> 16) & 0xff, (b >>> 8) & 0xff, b & 0xff,
    c >>> 24, (c >>> 16) & 0xff, (c >>> 8) & 0xff, c & 0xff,
    d >>> 24, (d >>> 16) & 0xff, (d >>> 8) & 0xff, d & 0xff,
  );
}

/** The id after this one. After the highest id comes the lowest. */
export function idAfter(id: StreamId): StreamId {
  const last = getU32String(id, 12);
  if (last === U32_RANGE - 1) return neighbour(id, "\xff", 1);
  return idOfWords(getU32String(id, 0), getU32String(id, 4), getU32String(id, 8), last + 1);
}

/** The id before this one. Before the lowest id comes the highest. */
export function idBefore(id: StreamId): StreamId {
  return neighbour(id, "\0", -1);
}

/** Adds 1 or -1. The bytes at the end that are `carried` change, and one byte before them. */
function neighbour(id: StreamId, carried: string, step: 1 | -1): StreamId {
  let at = ID_BYTES - 1;
  while (at >= 0 && id[at] === carried) at--;
  const rest = (carried === "\0" ? "\xff" : "\0").repeat(ID_BYTES - 1 - at);
  return at < 0 ? rest : id.slice(0, at) + String.fromCharCode(id.charCodeAt(at) + step) + rest;
}

/** The next id with the same milliseconds; undefined behind the last one. */
export function nextInMillisecond(id: StreamId): StreamId | undefined {
  return id.endsWith("\xff".repeat(U64_BYTES)) ? undefined : idAfter(id);
}

/** Whether both ids have the same milliseconds. */
export function isSameMillisecond(id: StreamId, other: StreamId): boolean {
  return id.startsWith(other.slice(0, U64_BYTES));
}

/** Reads "ms" or "ms-number". Without a number, the id gets `missing`, which has 8 bytes. */
export function parseId(text: ByteString, missing: ByteString): StreamId | undefined {
  if (text.length > TEXT_MAX_BYTES) return undefined;
  const dash = text.indexOf("-");
  const first = shortNumber(text, 0, dash);
  const second = shortNumber(text, dash + 1, text.length);
  if (first >= 0 && second >= 0)
    return idOfWords(
      Math.floor(first / U32_RANGE),
      first % U32_RANGE,
      Math.floor(second / U32_RANGE),
      second % U32_RANGE,
    );
  const ms = parseU64(dash < 0 ? text : text.slice(0, dash));
  const sequence = dash < 0 ? missing : parseU64(text.slice(dash + 1));
  return ms === undefined || sequence === undefined ? undefined : ms + sequence;
}

/** An id in which a missing number means 0. */
export function idOf(text: ByteString): StreamId | undefined {
  return parseId(text, LOWEST_ID.slice(U64_BYTES));
}

/** Reads the "ms-*" of XADD, and returns the first id of that millisecond. */
export function millisecondOf(text: ByteString): StreamId | undefined {
  return text.indexOf("-") === text.length - 2 && text.endsWith("*") ? idOf(text.slice(0, -2)) : undefined;
}

/** No id lies behind the highest one, or before the lowest one. */
export const noSuchId: unique symbol = Symbol("no such id");

/** The end of a range: "-", "+", an id, or "(" and an id that is left out. Undefined if it is none of these. */
export function rangeEndOf(text: ByteString, isStart: boolean): StreamId | typeof noSuchId | undefined {
  if (text === "-") return LOWEST_ID;
  if (text === "+") return HIGHEST_ID;
  const isLeftOut = text.startsWith("(");
  const missing = (isStart ? LOWEST_ID : HIGHEST_ID).slice(U64_BYTES);
  const id = parseId(isLeftOut ? text.slice(1) : text, missing);
  if (id === undefined || !isLeftOut) return id;
  if (id === (isStart ? HIGHEST_ID : LOWEST_ID)) return noSuchId;
  return isStart ? idAfter(id) : idBefore(id);
}

/** The number in [from, to) if it is written in the usual way, and fits into a double. Otherwise -1. */
function shortNumber(text: ByteString, from: number, to: number): number {
  if (to <= from || to - from > SAFE_DIGITS) return -1;
  let value = 0;
  for (let at = from; at < to; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}

/** Redis accepts a plus sign, spaces before the number, and zeros. */
function parseU64(text: ByteString): ByteString | undefined {
  const digits = /^[\t-\r ]*\+?0*(\d{1,20})$/.exec(text)?.[1];
  if (digits === undefined) return undefined;
  if (digits.length <= SAFE_DIGITS) return u64String(Number(digits));
  const value = BigInt(digits);
  return value > HIGHEST_U64 ? undefined : bigU64String(value);
}
