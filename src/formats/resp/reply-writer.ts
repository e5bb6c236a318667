// Writes replies as RESP2 or RESP3. Each connection has its own writer.
//
// The writer borrows a block from a pool when the first byte is written. `take` passes the block on to the caller, so
// an idle writer holds none. To write an aggregate, write its head (`array`, `map`, `set`, `push`) and then its
// elements. To undo, remember `length` and pass it to `rollback`.
//
//   writer.map(1); writer.bulk("proto"); writer.integer(3);
//
//   RESP2   *2\r\n$5\r\nproto\r\n:3\r\n            RESP3   %1\r\n$5\r\nproto\r\n:3\r\n
//
// Texts are ByteStrings. Short ones are written by a loop, longer ones by one native call
// (perf-reports/sockets.md).
import {
  assert,
  copyBytes,
  copyWords,
  type ByteString,
  type ViewedBytes,
  writeText,
} from "../../base/primitives/index";
import { NO_BYTES } from "./arguments";
import {
  ASTERISK,
  CARRIAGE_RETURN,
  COLON,
  COMMA,
  DIGIT_0,
  DOLLAR,
  EQUALS,
  GREATER,
  HASH,
  LINE_FEED,
  MINUS,
  PERCENT,
  PLUS,
  TILDE,
} from "./ascii";
import { formatFloat } from "./float-text";
import type { OutputBlock, OutputBlockPool } from "./output-blocks";

/** A type byte, a sign, 19 digits and the line break. */
const LONGEST_INTEGER_LINE = 23;
/** The size of a bulk string without its bytes: a type byte, ten digits and two line breaks. */
const LONGEST_BULK_FRAME = 15;
/** Integers up to this value are written with 32-bit arithmetic. */
const MAX_INT32 = 0x7fff_ffff;
const NINE_DIGITS = 1_000_000_000;
/** The first four bytes of the head of a short bulk string, such as "$12\r", by its length. */
const SHORT_HEADS = Int32Array.from({ length: 100 }, (_, length) =>
  Buffer.from(`$${length}\r\n`).readInt32LE(),
);
const LINE_END = CARRIAGE_RETURN | (LINE_FEED << 8);
/** A buffer has at most 4 GiB. */
const MAX_DOUBLED_BYTES = 3 * 2 ** 30;
const LINE_BREAKS = /[\r\n]/g;

export class ReplyWriter {
  /** The protocol version that the client chose with HELLO. */
  protocol: 2 | 3 = 2;

  private block: OutputBlock | undefined;
  private bytes: Buffer = NO_BYTES;
  private position = 0;

  constructor(readonly pool: OutputBlockPool) {}

  /** The number of bytes written but not yet taken. Also a mark for `rollback`. */
  get length(): number {
    return this.position;
  }

  /** The byte at `offset` of the written bytes, or 0 after their end. */
  byteAt(offset: number): number {
    return offset < this.position ? this.bytes[offset]! : 0;
  }

  /** The bytes written but not yet taken. Valid until the next call. */
  get written(): Uint8Array {
    return this.bytes.subarray(0, this.position);
  }

  /** The memory in which the written bytes lie, from 0 to `length`. Valid until the next call. */
  get memory(): Buffer {
    return this.bytes;
  }

  /** Removes everything that was written since `length` was `mark`. */
  rollback(mark: number): void {
    assert(mark <= this.position, "a rollback does not go beyond the written bytes");
    this.position = mark;
  }

  /**
   * Returns a block with the written bytes, or with the first `length` of them; the others stay in the writer.
   * undefined if there are none. The caller must release the block to the pool. Marks become invalid.
   */
  take(length = this.position): OutputBlock | undefined {
    const block = this.block;
    assert(length <= this.position, "no more bytes are taken than were written");
    if (block === undefined || length === 0) {
      if (this.position === 0) this.discard();
      return undefined;
    }
    const rest = this.position - length;
    block.length = length;
    this.block = undefined;
    this.bytes = NO_BYTES;
    this.position = 0;
    if (rest > 0) this.bytesFrom(block.bytes, length, length + rest);
    return block;
  }

  /** Removes all written bytes and releases the block, because the connection is closing. */
  discard(): void {
    if (this.block !== undefined) this.pool.release(this.block);
    this.block = undefined;
    this.bytes = NO_BYTES;
    this.position = 0;
  }

  /** Reserves room for `count` more bytes. A long reply that is written in pieces then does not move as it grows. */
  makeRoom(count: number): void {
    if (this.position + count > this.bytes.length) this.grow(count);
  }

  /** "+OK". */
  ok(): void {
    const at = this.reserve(5);
    const bytes = this.bytes;
    bytes[at] = PLUS;
    bytes[at + 1] = 0x4f;
    bytes[at + 2] = 0x4b;
    bytes[at + 3] = CARRIAGE_RETURN;
    bytes[at + 4] = LINE_FEED;
  }

  /** A simple string. `text` must not contain a line break. */
  simple(text: ByteString): void {
    this.line(PLUS, text);
  }

  /** An error: code, space, message. Line breaks become spaces, as in Redis. */
  error(text: ByteString): void {
    this.line(MINUS, text.replace(LINE_BREAKS, " "));
  }

  integer(value: number | bigint): void {
    if (typeof value === "bigint") this.line(COLON, value.toString());
    else if (value >= -MAX_INT32 && value <= MAX_INT32) this.head(COLON, value);
    else this.wideInteger(value);
  }

  bulk(text: ByteString): void {
    const length = text.length;
    const at = this.reserveBulk(length);
    const bytes = this.bytes;
    const end = at + length;
    writeText(text, bytes, at);
    bytes[end] = CARRIAGE_RETURN;
    bytes[end + 1] = LINE_FEED;
  }

  /**
   * Bulk strings from `count` packed ones, each of which is its length (varint) and its bytes. They are the characters
   * [start, end) of `packed`. One native call copies all of them behind their places, and each then moves forward:
   *
   *   ………………………… 3 foo 3 bar   →   $3 foo …… 3 bar   →   $3 foo $3 bar
   *
   * The first `dropped` bytes of each string are left out. With a `step` of 2, so is every other string, beginning with the second.
   */
  packedBulks(packed: ByteString, start: number, end: number, count: number, dropped = 0, step = 1): void {
    const room = end - start + (count + 1) * LONGEST_BULK_FRAME;
    let at = this.reserve(room + LONGEST_INTEGER_LINE);
    const { bytes } = this;
    const { view } = this.block!;
    let from = at + room - (end - start);
    writeText(start === 0 && end === packed.length ? packed : packed.slice(start, end), bytes, from);
    for (let index = 0; index < count; index++) {
      let length = bytes[from++]!;
      for (let scale = 0x80; bytes[from - 1]! >= 0x80; scale *= 0x80) length += (bytes[from++]! - 1) * scale;
      const next = from + length;
      if ((index & (step - 1)) === 0) {
        from += dropped;
        length -= dropped;
        if (length < SHORT_HEADS.length) {
          // Whole words may reach beyond a string. The bytes there are written next.
          view.setInt32(at, SHORT_HEADS[length]!, true);
          at += length < 10 ? 4 : 5;
          bytes[at - 1] = LINE_FEED;
          for (let done = 0; done < length; done += 4)
            view.setInt32(at + done, view.getInt32(from + done, true), true);
        } else {
          this.position = at;
          this.head(DOLLAR, length);
          at = this.position;
          bytes.copyWithin(at, from, next);
        }
        view.setInt16(at + length, LINE_END, true);
        at += length + 2;
      }
      from = next;
    }
    this.position = at;
  }

  /** A bulk string with a copy of the bytes [start, end). */
  bulkFrom(source: Buffer, start: number, end: number): void {
    const length = end - start;
    const at = this.reserveBulk(length);
    const bytes = this.bytes;
    copyBytes(source, start, length, bytes, at);
    bytes[at + length] = CARRIAGE_RETURN;
    bytes[at + length + 1] = LINE_FEED;
  }

  /** The same as `bulkFrom`, for bytes with a DataView. */
  bulkViewed(source: ViewedBytes, start: number, end: number): void {
    const length = end - start;
    const at = this.reserveBulk(length);
    copyWords(source, start, length, this.block!, at);
    const bytes = this.bytes;
    bytes[at + length] = CARRIAGE_RETURN;
    bytes[at + length + 1] = LINE_FEED;
  }

  /** The same, with square brackets around the bytes. */
  bulkViewedInBrackets(source: ViewedBytes, start: number, end: number): void {
    this.head(DOLLAR, end - start + 2);
    this.raw("[");
    const at = this.reserve(end - start);
    copyWords(source, start, end - start, this.block!, at);
    this.raw("]\r\n");
  }

  /** A bulk string of two safe integers that are not negative, with a hyphen between them. */
  bulkOfTwo(first: number, second: number): void {
    this.head(DOLLAR, digitsOf(first) + 1 + digitsOf(second));
    const start = this.position - 1;
    // The colon and the line break of each integer are overwritten.
    this.position = start;
    this.integer(first);
    const middle = this.position - 2;
    this.position = middle;
    this.integer(second);
    this.bytes[start] = LINE_FEED;
    this.bytes[middle] = MINUS;
  }

  /** The null reply of a command that returns a bulk string: "$-1", or "_" in RESP3. */
  null(): void {
    this.noValue(DOLLAR);
  }

  /** The null reply of a command that returns an array: "*-1", or "_" in RESP3. */
  nullArray(): void {
    this.noValue(ASTERISK);
  }

  /** The head of an array. Write `count` elements next. */
  array(count: number): void {
    this.head(ASTERISK, count);
  }

  /**
   * The head of a map. Write `count` pairs of key and value next. In RESP2, this is an array
   * with twice as many elements.
   */
  map(count: number): void {
    if (this.protocol === 3) this.head(PERCENT, count);
    else this.head(ASTERISK, count * 2);
  }

  set(count: number): void {
    this.head(this.protocol === 3 ? TILDE : ASTERISK, count);
  }

  /** The head of out-of-band data, such as a pub/sub message. Write `count` elements next. */
  push(count: number): void {
    this.head(this.protocol === 3 ? GREATER : ASTERISK, count);
  }

  double(value: number): void {
    if (value > 0 && Number.isSafeInteger(value)) {
      // Most scores are whole numbers, whose digits need no string.
      const digits = digitsOf(value);
      const at = this.protocol === 2 ? this.reserveBulk(digits) : this.reserve(digits + 3) + 1;
      const { bytes } = this;
      if (this.protocol === 3) bytes[at - 1] = COMMA;
      const upper = value < NINE_DIGITS ? 0 : Math.floor(value / NINE_DIGITS);
      const lowerAt = upper === 0 ? at : at + digits - 9;
      putDigits(bytes, at, lowerAt, upper);
      putDigits(bytes, lowerAt, at + digits, value - upper * NINE_DIGITS);
      bytes[at + digits] = CARRIAGE_RETURN;
      bytes[at + digits + 1] = LINE_FEED;
    } else if (this.protocol === 3) this.line(COMMA, formatFloat(value));
    else this.bulk(formatFloat(value));
  }

  boolean(value: boolean): void {
    if (this.protocol === 3) this.line(HASH, value ? "t" : "f");
    else this.head(COLON, value ? 1 : 0);
  }

  /** Text for people. `format` has three characters: "txt" or "mkd". */
  verbatim(format: ByteString, text: ByteString): void {
    if (this.protocol === 2) {
      this.bulk(text);
      return;
    }
    this.head(EQUALS, text.length + 4);
    this.raw(`${format}:`);
    this.raw(text);
    this.lineEnd();
  }

  /** Appends text that is already encoded as RESP. */
  raw(text: ByteString): void {
    const at = this.reserve(text.length);
    writeText(text, this.bytes, at);
  }

  /** Appends a copy of bytes that are already encoded as RESP. */
  bytesFrom(source: Buffer, start: number, end: number): void {
    const at = this.reserve(end - start);
    copyBytes(source, start, end - start, this.bytes, at);
  }

  /** Writes the head of a bulk string. Reserves its bytes and their line break, and returns their offset. */
  private reserveBulk(length: number): number {
    if (length >= SHORT_HEADS.length) {
      this.head(DOLLAR, length);
      return this.reserve(length + 2);
    }
    const headBytes = length < 10 ? 4 : 5;
    const at = this.reserve(headBytes + length + 2);
    this.block!.view.setInt32(at, SHORT_HEADS[length]!, true);
    this.bytes[at + headBytes - 1] = LINE_FEED;
    return at + headBytes;
  }

  /** Writes a type byte, an integer of at most 32 bits and the line break. */
  private head(type: number, value: number): void {
    const at = this.reserve(LONGEST_INTEGER_LINE);
    const bytes = this.bytes;
    bytes[at] = type;
    let end = at + 1;
    let rest = value;
    if (rest < 0) {
      bytes[end++] = MINUS;
      rest = -rest;
    }
    if (rest < 10) {
      bytes[end++] = DIGIT_0 + rest;
    } else {
      end += rest < 100 ? 2 : rest < 1000 ? 3 : digitsOf(rest);
      let digit = end;
      do {
        const tenth = (rest / 10) | 0;
        bytes[--digit] = DIGIT_0 + rest - tenth * 10;
        rest = tenth;
      } while (rest > 0);
    }
    bytes[end] = CARRIAGE_RETURN;
    bytes[end + 1] = LINE_FEED;
    this.position = end + 2;
  }

  /**
   * Writes an integer of more than 32 bits: the upper digits with `head`, then the last nine
   * digits over its line break.
   */
  private wideInteger(value: number): void {
    assert(Number.isSafeInteger(value), "an integer reply is a safe integer or a bigint");
    const upper = Math.trunc(value / NINE_DIGITS);
    this.head(COLON, upper);
    const at = this.position - 2;
    this.reserve(9);
    const bytes = this.bytes;
    putDigits(bytes, at, at + 9, Math.abs(value - upper * NINE_DIGITS));
    bytes[at + 9] = CARRIAGE_RETURN;
    bytes[at + 10] = LINE_FEED;
  }

  private line(type: number, text: ByteString): void {
    const at = this.reserve(1);
    this.bytes[at] = type;
    this.raw(text);
    this.lineEnd();
  }

  private lineEnd(): void {
    const at = this.reserve(2);
    this.bytes[at] = CARRIAGE_RETURN;
    this.bytes[at + 1] = LINE_FEED;
  }

  private noValue(type: number): void {
    if (this.protocol === 3) {
      this.raw("_\r\n");
    } else {
      const at = this.reserve(5);
      const bytes = this.bytes;
      bytes[at] = type;
      bytes[at + 1] = MINUS;
      bytes[at + 2] = DIGIT_0 + 1;
      bytes[at + 3] = CARRIAGE_RETURN;
      bytes[at + 4] = LINE_FEED;
    }
  }

  /** Reserves `count` bytes, counts them as written and returns their offset. */
  private reserve(count: number): number {
    const at = this.position;
    if (at + count > this.bytes.length) this.grow(count);
    this.position = at + count;
    return at;
  }

  /** Moves to a block of twice the size or more, with room for `count` more bytes. */
  private grow(count: number): void {
    const size = Math.max(this.position + count, Math.min(this.bytes.length * 2, MAX_DOUBLED_BYTES));
    const old = this.block;
    const block = this.pool.acquire(size);
    if (old !== undefined) {
      old.bytes.copy(block.bytes, 0, 0, this.position);
      this.pool.release(old);
    }
    this.block = block;
    this.bytes = block.bytes;
  }
}

/** The number of decimal digits of a safe integer that is not negative. */
function digitsOf(value: number): number {
  let digits = 1;
  for (let limit = 10; value >= limit; limit *= 10) digits++;
  return digits;
}

/** Fills [start, end) with the digits of a number of at most 31 bits, and with zeros before them. */
function putDigits(bytes: Buffer, start: number, end: number, value: number): void {
  for (let rest = value | 0, at = end - 1; at >= start; at--) {
    const tenth = (rest / 10) | 0;
    bytes[at] = DIGIT_0 + rest - tenth * 10;
    rest = tenth;
  }
}
