// SETBIT, GETBIT, BITCOUNT and BITPOS treat a string as an array of bits. Bit 0 is the highest bit of the first byte.
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { CHUNK_BYTES, ValueType, copyPatched } from "../../../../storage/engine/index";
import { ERR_BIT_ARGUMENT, ERR_BIT_OFFSET, ERR_BIT_VALUE, ERR_NOT_INTEGER, ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { integerWithin, isAbove } from "../integer-arguments";
import { countLookup, isWrongType, lookUpOr, placeOfKey, placeToChange } from "../lookup";
import { chunkRowsOf, eachPart } from "../strings/string-chunks";
import { editString } from "../strings/string-edits";
import type { ValuePlace } from "../types/stored-value";
import { countBits, findBit } from "./bit-scanner";

/** The kernels pass this much of a cached bitmap in less than a millisecond. */
const HOT_BITMAP_BYTES = 8 * 1024 * 1024;

const oneByte = Buffer.alloc(1);

// ── Single bits ─────────────────────────────────────────────────────────────────────────────────────────────────────

/** Parses the number of a bit. Returns undefined if it is invalid or beyond the longest string (proto-max-bulk-len). */
function bitOffset({ args, server }: DataContext, index: number): number | undefined {
  const offset = args.safeInteger(index);
  const bits = server.settings.maxBulkBytes * 8;
  return offset !== undefined && offset >= 0 && offset < bits ? offset : undefined;
}

/** The byte at `at`; 0 beyond the end of the string. */
function byteAt(reader: Reader, string: ValuePlace, at: number): number | NotReady {
  const rows = chunkRowsOf(reader, string, Math.floor(at / CHUNK_BYTES));
  if (rows === notReady) return notReady;
  const offset = at % CHUNK_BYTES;
  if (rows.patches.length === 0) return offset < rows.chunk.length ? rows.chunk[offset]! : 0;
  copyPatched(rows, offset, offset + 1, oneByte, 0);
  return oneByte[0]!;
}

export function setbit(context: DataContext): void | NotReady {
  const { args, reply, session } = context;
  const offset = bitOffset(context, 2);
  if (offset === undefined) return reply.error(ERR_BIT_OFFSET);
  const bit = args.safeInteger(3);
  if (bit !== 0 && bit !== 1) return reply.error(ERR_BIT_VALUE);
  const place = placeToChange(context, ValueType.string);
  if (place === notReady || place === undefined) return place;
  const { key, header } = place;
  const at = Math.floor(offset / 8);
  const byte = byteAt(session, place, at);
  if (byte === notReady) return notReady;
  const mask = 0x80 >> (offset % 8);
  const old = (byte & mask) === 0 ? 0 : 1;
  if (old !== bit || header === null || at >= header.length) {
    oneByte[0] = bit === 1 ? byte | mask : byte & ~mask;
    if (editString(context, place, [{ offset: at, bytes: oneByte }]) === notReady) return notReady;
    notify(context, NotificationClass.string, "setbit", key);
  }
  reply.integer(old);
}

export function getbit(context: DataContext): void | NotReady {
  const { reader, reply } = context;
  const offset = bitOffset(context, 2);
  if (offset === undefined) return reply.error(ERR_BIT_OFFSET);
  const place = placeOfKey(context);
  if (place === notReady) return notReady;
  if (isWrongType(context, place.header, ValueType.string)) return;
  const byte = byteAt(reader, place, Math.floor(offset / 8));
  if (byte === notReady) return notReady;
  countLookup(context, place.header !== null);
  reply.integer((byte & (0x80 >> (offset % 8))) === 0 ? 0 : 1);
}

// ── Ranges of bits ──────────────────────────────────────────────────────────────────────────────────────────────────

/** Bits [from, to) of a string. */
interface BitRange {
  readonly from: number;
  readonly to: number;
}

/** The arguments are checked before the key is read, so their range still depends on the length of the string, in bytes. */
type RangeIn = (length: number) => BitRange;

const NO_BITS: BitRange = { from: 0, to: 0 };
const ALL_BITS: RangeIn = (length) => ({ from: 0, to: length * 8 });

/**
 * Converts the bounds of a command to a range of bits. Both bounds are inclusive, and count bytes or bits. Negative
 * ones count from the end.
 */
function bitRange(start: number, end: number, length: number, isBits: boolean): BitRange {
  const total = isBits ? length * 8 : length;
  const from = Math.max(0, start < 0 ? total + start : start);
  const last = Math.min(total - 1, Math.max(0, end < 0 ? total + end : end));
  if (from > last) return NO_BITS;
  return isBits ? { from, to: last + 1 } : { from: from * 8, to: (last + 1) * 8 };
}

/** True for BIT, false for BYTE, undefined for any other word. */
function countsBits(args: Arguments, index: number): boolean | undefined {
  if (args.isWord(index, "BIT")) return true;
  return args.isWord(index, "BYTE") ? false : undefined;
}

/** The bits that BITCOUNT counts, or the error to reply with. */
function countedRange(args: Arguments): RangeIn | string {
  if (args.count === 2) return ALL_BITS;
  if (args.count !== 4 && args.count !== 5) return ERR_SYNTAX;
  const start = integerWithin(args, 2);
  const end = integerWithin(args, 3);
  if (start === undefined || end === undefined) return ERR_NOT_INTEGER;
  const isBits = args.count === 5 ? countsBits(args, 4) : false;
  if (isBits === undefined) return ERR_SYNTAX;
  if (start < 0 && end < 0 && isAbove(args, 2, 3)) return () => NO_BITS;
  return (length) => bitRange(start, end, length, isBits);
}

/** The bits that BITPOS searches, or the error to reply with. */
function searchedRange(args: Arguments): RangeIn | string {
  if (args.count === 3) return ALL_BITS;
  if (args.count > 6) return ERR_SYNTAX;
  const start = integerWithin(args, 3);
  if (start === undefined) return ERR_NOT_INTEGER;
  const isBits = args.count === 6 ? countsBits(args, 5) : false;
  if (isBits === undefined) return ERR_SYNTAX;
  const end = args.count >= 5 ? integerWithin(args, 4) : Infinity;
  if (end === undefined) return ERR_NOT_INTEGER;
  return (length) => bitRange(start, end, length, isBits);
}

/** The reply of BITPOS if no bit of the range matches. */
function notFound(args: Arguments, bit: number, length: number, range: BitRange): number {
  // The string counts as followed by endless zeros, unless the client has given an end. An empty range contains
  // nothing.
  return bit === 0 && args.count < 5 && range.from < range.to ? length * 8 : -1;
}

export function* bitcount(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const rangeIn = countedRange(args);
  if (typeof rangeIn === "string") return reply.error(rangeIn);
  const string = yield* loaded(() => lookUpOr(context, ValueType.string, (to) => to.integer(0)));
  if (string === undefined) return;
  const { from, to } = rangeIn(string.header.length);
  let count = 0;
  const add = (part: Buffer, start: number): void => {
    count += countBits(part, Math.max(0, from - start * 8), Math.min(part.length * 8, to - start * 8));
  };
  yield* eachPart(reader, string, Math.floor(from / 8), Math.ceil(to / 8), add, HOT_BITMAP_BYTES);
  reply.integer(count);
}

export function* bitpos(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const bit = integerWithin(args, 2);
  if (bit === undefined) return reply.error(ERR_NOT_INTEGER);
  if (bit !== 0 && bit !== 1) return reply.error(ERR_BIT_ARGUMENT);
  const rangeIn = searchedRange(args);
  if (typeof rangeIn === "string") return reply.error(rangeIn);
  const string = yield* loaded(() =>
    lookUpOr(context, ValueType.string, (to) => to.integer(bit === 1 ? -1 : 0)),
  );
  if (string === undefined) return;
  const { header } = string;
  const range = rangeIn(header.length);

  let found = -1;
  const look = (part: Buffer, start: number): boolean => {
    const at = findBit(part, bit, Math.max(0, range.from - start * 8), range.to - start * 8);
    if (at >= 0) found = start * 8 + at;
    return found < 0;
  };
  // The bit is often near the beginning, however long the range is.
  const first = Math.floor(range.from / 8);
  const end = Math.ceil(range.to / 8);
  const nearEnd = Math.min(end, (Math.floor(first / CHUNK_BYTES) + 1) * CHUNK_BYTES);
  yield* eachPart(reader, string, first, nearEnd, look);
  if (found < 0) yield* eachPart(reader, string, nearEnd, end, look, HOT_BITMAP_BYTES);
  reply.integer(found < 0 ? notFound(args, bit, header.length, range) : found);
}
