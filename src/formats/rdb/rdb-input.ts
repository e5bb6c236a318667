// Reads the parts of which every RDB value consists: lengths, strings and numbers. Every read checks the end of the bytes
// and throws `RdbCutShort` there. `at` then has to be reset before another attempt.
//
//   length    00nnnnnn · 01nnnnnn nnnnnnnn · 80 u32 · 81 u64                       big-endian
//   string    length ‖ bytes, or an encoded one:
//             c0 i8 · c1 i16 · c2 i32                                              an integer as text, little-endian
//             c3 ‖ compressed length ‖ length ‖ compressed bytes                   LZF
import { textOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { RdbCutShort, damaged, tooLong } from "./errors";
import { MAX_PACKED_BYTES, MAX_STRING_BYTES, MAX_TEXT_BYTES } from "./format";
import { LZF_MAX_RATIO, LzfDecoder } from "./lzf";

const ENCODED = 0xc0;
const Encoding = { int8: 0, int16: 1, int32: 2, lzf: 3 } as const;
const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;

/** The bytes [start, end) of a buffer. */
export interface ByteRange {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

export class RdbInput {
  constructor(
    public bytes: Buffer,
    public at = 0,
    public end = bytes.length,
  ) {}

  /** Passes over `count` bytes and returns where they begin. */
  skip(count: number): number {
    const { at } = this;
    if (!(count <= this.end - at)) throw new RdbCutShort();
    this.at = at + count;
    return at;
  }

  byte(): number {
    return this.bytes[this.skip(1)]!;
  }

  double(): number {
    return this.bytes.readDoubleLE(this.skip(8));
  }

  /** Eight bytes, lowest first. Times are stored in this way. */
  int64(): number {
    return Number(this.bytes.readBigInt64LE(this.skip(8)));
  }

  length(): number {
    const first = this.byte();
    if (first >= ENCODED) throw damaged("a length is missing");
    return this.lengthAfter(first);
  }

  /** A length that may have all 64 bits, such as a part of a stream's id. */
  length64(): bigint {
    if (this.at < this.end && this.bytes[this.at] === LENGTH_64)
      return this.bytes.readBigUInt64BE(this.skip(9) + 1);
    return BigInt(this.length());
  }

  private lengthAfter(first: number): number {
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | this.byte();
    if (first === LENGTH_32) return this.bytes.readUInt32BE(this.skip(4));
    if (first === LENGTH_64) return Number(this.bytes.readBigUInt64BE(this.skip(8)));
    throw damaged("a length has an unknown form");
  }

  /** A string of up to `MAX_TEXT_BYTES`. A longer one is refused before it is unpacked. */
  string(): ByteString {
    const first = this.byte();
    if (first < ENCODED) {
      const length = this.stringLength(first);
      const start = this.skip(length);
      if (length > MAX_TEXT_BYTES) throw tooLong("A string", MAX_TEXT_BYTES);
      return textOf(this.bytes, start, start + length);
    }
    if (first === (ENCODED | Encoding.lzf)) {
      const decoder = this.compressed(MAX_TEXT_BYTES);
      return textOf(decompressed(decoder), 0, decoder.target.length);
    }
    return this.integer(first).toString();
  }

  /** A string as bytes. A compressed one is not decompressed yet, because that may take many steps. */
  blob(maxUnpackedBytes = MAX_STRING_BYTES): ByteRange | LzfDecoder {
    const first = this.byte();
    if (first === (ENCODED | Encoding.lzf)) return this.compressed(maxUnpackedBytes);
    if (first >= ENCODED) {
      const bytes = Buffer.from(this.integer(first).toString(), "latin1");
      return { bytes, start: 0, end: bytes.length };
    }
    const length = this.stringLength(first);
    const start = this.skip(length);
    return { bytes: this.bytes, start, end: start + length };
  }

  /** A string that holds a packed collection. */
  packed(): ByteRange {
    const blob = this.blob(MAX_PACKED_BYTES);
    if (!(blob instanceof LzfDecoder)) return blob;
    const bytes = decompressed(blob);
    return { bytes, start: 0, end: bytes.length };
  }

  /** Passes over a string without looking into it. */
  skipString(): void {
    const first = this.byte();
    if (first < ENCODED) this.skip(this.stringLength(first));
    else if (first === (ENCODED | Encoding.lzf)) {
      const length = this.length();
      this.length();
      this.skip(length);
    } else this.integer(first);
  }

  private stringLength(first: number): number {
    const length = this.lengthAfter(first);
    if (length > MAX_STRING_BYTES) throw damaged("a string is too long");
    return length;
  }

  private integer(first: number): number {
    const { bytes } = this;
    switch (first & 0x3f) {
      case Encoding.int8:
        return bytes.readInt8(this.skip(1));
      case Encoding.int16:
        return bytes.readInt16LE(this.skip(2));
      case Encoding.int32:
        return bytes.readInt32LE(this.skip(4));
      default:
        throw damaged("a string has an unknown encoding");
    }
  }

  private compressed(maxBytes: number): LzfDecoder {
    const packed = this.length();
    const length = this.length();
    if (length > MAX_STRING_BYTES || length > packed * LZF_MAX_RATIO) throw damaged("a string is too long");
    const start = this.skip(packed);
    if (length > maxBytes) throw tooLong("A string", maxBytes);
    return new LzfDecoder(this.bytes, start, start + packed, Buffer.allocUnsafe(length));
  }
}

function decompressed(decoder: LzfDecoder): Buffer {
  if (!decoder.decode(Infinity) || !decoder.isComplete)
    throw damaged("a compressed string cannot be decompressed");
  return decoder.target;
}
