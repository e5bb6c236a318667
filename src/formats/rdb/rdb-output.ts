// Writes the parts of which every RDB value consists (rdb-input.ts shows their forms). Short integers and compressible
// strings take less room, as in Redis.
import { bytesOf, writeText } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { compressLzf } from "./lzf";

const FIRST_BYTES = 512;
/** A text of an integer is not longer than "-2147483648". */
const INTEGER_MAX_BYTES = 11;
const INTEGER = /^(?:0|-?[1-9][0-9]*)$/;
/** Shorter strings are never compressed. */
const COMPRESSED_MIN_BYTES = 21;
/** Longer strings are not compressed here, because that would delay other work. */
const COMPRESSED_MAX_BYTES = 64 * 1024;
const [DIGIT_0, DIGIT_9, MINUS] = [0x30, 0x39, 0x2d];

export class RdbOutput {
  private buffer = Buffer.allocUnsafe(FIRST_BYTES);
  private position = 0;

  constructor(private readonly compresses: boolean) {}

  /** The number of bytes that were written but not taken. */
  get size(): number {
    return this.position;
  }

  /** The written bytes. The output is empty afterwards. */
  take(): Buffer {
    const written = this.buffer.subarray(0, this.position);
    this.buffer = Buffer.allocUnsafe(Math.max(FIRST_BYTES, Math.min(this.position, COMPRESSED_MAX_BYTES)));
    this.position = 0;
    return written;
  }

  byte(value: number): void {
    const at = this.reserve(1);
    this.buffer[at] = value;
  }

  raw(text: ByteString): void {
    const at = this.reserve(text.length);
    writeText(text, this.buffer, at);
  }

  rawBytes(bytes: Buffer): void {
    const at = this.reserve(bytes.length);
    bytes.copy(this.buffer, at);
  }

  double(value: number): void {
    const at = this.reserve(8);
    this.buffer.writeDoubleLE(value, at);
  }

  /** Eight bytes, lowest first. Times are stored in this way. */
  int64(value: number): void {
    const at = this.reserve(8);
    this.buffer.writeBigInt64LE(BigInt(value), at);
  }

  length(value: number | bigint): void {
    if (value < 0x40) return this.byte(Number(value));
    if (value < 0x4000) {
      const at = this.reserve(2);
      this.buffer.writeUInt16BE(0x4000 | Number(value), at);
    } else if (value <= 0xffff_ffff) {
      const at = this.reserve(5);
      this.buffer[at] = 0x80;
      this.buffer.writeUInt32BE(Number(value), at + 1);
    } else {
      const at = this.reserve(9);
      this.buffer[at] = 0x81;
      this.buffer.writeBigUInt64BE(BigInt(value), at + 1);
    }
  }

  string(text: ByteString): void {
    const { length } = text;
    if (length > 0 && length <= INTEGER_MAX_BYTES && this.wasInteger(text)) return;
    if (this.compresses && length >= COMPRESSED_MIN_BYTES && length <= COMPRESSED_MAX_BYTES) {
      const compressed = compressLzf(bytesOf(text));
      if (compressed !== undefined) {
        this.byte(0xc3);
        this.length(compressed.length);
        this.length(length);
        return this.rawBytes(compressed);
      }
    }
    this.length(length);
    this.raw(text);
  }

  /**
   * The same as `string` for each text in [start, end) of `source`, where each follows its length as a varint. A short text that stays as it is
   * has the same form here, so runs of them are copied at once.
   */
  strings(source: ByteString, start: number, end: number): void {
    const plainBytes = this.compresses ? COMPRESSED_MIN_BYTES : 0x40;
    let copied = start;
    for (let at = start; at < end;) {
      const lengthAt = at;
      let length = 0;
      for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
        byte = source.charCodeAt(at++);
        length += (byte & 0x7f) * scale;
      }
      const mayBeInteger = length > 0 && length <= INTEGER_MAX_BYTES && beginsNumber(source.charCodeAt(at));
      at += length;
      if (length < plainBytes && !mayBeInteger) continue;
      if (copied < lengthAt) this.raw(source.slice(copied, lengthAt));
      this.string(source.slice(at - length, at));
      copied = at;
    }
    this.raw(source.slice(copied, end));
  }

  /** A string of bytes that are packed already. */
  packed(bytes: Buffer): void {
    this.length(bytes.length);
    this.rawBytes(bytes);
  }

  /** Writes the text as an integer, if it is the shortest text of one with 32 bits. */
  private wasInteger(text: ByteString): boolean {
    if (!beginsNumber(text.charCodeAt(0)) || !INTEGER.test(text)) return false;
    const value = Number(text);
    if (value !== (value | 0)) return false;
    const bytes = value === (value << 24) >> 24 ? 1 : value === (value << 16) >> 16 ? 2 : 4;
    const at = this.reserve(1 + bytes);
    this.buffer[at] = bytes === 1 ? 0xc0 : bytes === 2 ? 0xc1 : 0xc2;
    this.buffer.writeIntLE(value, at + 1, bytes);
    return true;
  }

  private reserve(count: number): number {
    const at = this.position;
    if (at + count > this.buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(at + count, this.buffer.length * 2));
      this.buffer.copy(larger, 0, 0, at);
      this.buffer = larger;
    }
    this.position = at + count;
    return at;
  }
}

function beginsNumber(first: number): boolean {
  return (first >= DIGIT_0 && first <= DIGIT_9) || first === MINUS;
}
