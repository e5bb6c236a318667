// Reads and writes integers in byte arrays: big-endian with a fixed width, or as LEB128 varints.
//
// Integers in keys are big-endian, so that the order of the bytes is the order of the numbers. A 64-bit integer
// must be below 2^53 to fit a JavaScript number. Hybrid logical clocks need all 64 bits, so they are kept as
// two numbers: u48 and u16.
//
// The `put…` and `get…` functions do not check bounds. Reserve the space before writing, and read untrusted bytes
// with `ByteReader`, which does check.
//
//   varint of 300:  300 = 0b10_0101100  →  ac 02      (seven bits per byte, low bits first; 0x80 means "more follows")
import { maxReplicaId } from "../terms/replica-id";

/** Bytes as a latin1 string: each character is one byte. See README.md for the reasons. */
export type ByteString = string;

export function putU16(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 8;
  target[at + 1] = value;
}

export function putU32(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 24;
  target[at + 1] = value >>> 16;
  target[at + 2] = value >>> 8;
  target[at + 3] = value;
}

/** Writes 8 bytes. `value` must be a safe integer or a replica id. */
export function putU64(target: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  putU32(target, at, high);
  putU32(target, at + 4, value - high * 0x1_0000_0000);
}

/** Writes 6 bytes. `value` must be below 2^48. */
export function putU48(target: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  putU16(target, at, high);
  putU32(target, at + 2, value - high * 0x1_0000_0000);
}

export function getU16(source: Uint8Array, at: number): number {
  return (source[at]! << 8) | source[at + 1]!;
}

export function getU32(source: Uint8Array, at: number): number {
  return ((source[at]! << 24) | (source[at + 1]! << 16) | (source[at + 2]! << 8) | source[at + 3]!) >>> 0;
}

/** Exact only below 2^53. `ByteReader.u64` checks that. */
export function getU64(source: Uint8Array, at: number): number {
  return getU32(source, at) * 0x1_0000_0000 + getU32(source, at + 4);
}

export function getU48(source: Uint8Array, at: number): number {
  return getU16(source, at) * 0x1_0000_0000 + getU32(source, at + 2);
}

/** The number of bytes that `putVarint` writes for a safe integer. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < 0x1000_0000) return 4;
  let length = 4;
  for (let rest = value / 0x1000_0000; rest >= 1; rest /= 0x80) length++;
  return length;
}

/** Writes a safe integer or a replica id as an unsigned LEB128 varint and returns the offset after it. */
export function putVarint(target: Uint8Array, at: number, value: number): number {
  while (value >= 0x80) {
    if (value < 0x8000_0000) {
      target[at++] = (value & 0x7f) | 0x80;
      value >>>= 7;
    } else {
      const low = value % 0x80;
      target[at++] = low | 0x80;
      value = (value - low) / 0x80;
    }
  }
  target[at++] = value;
  return at;
}

/**
 * Reads values from untrusted bytes and checks every bound. After a failed read, `failed` stays true and all further
 * reads return 0 (`skip` returns -1). So a decoder can read all fields first and check `failed` once.
 */
export class ByteReader {
  failed = false;

  constructor(
    readonly bytes: Uint8Array,
    public at: number = 0,
    readonly end: number = bytes.length,
  ) {}

  get remaining(): number {
    return this.end - this.at;
  }

  /** Skips `length` bytes and returns the offset at which they begin, or -1 on failure. */
  skip(length: number): number {
    const at = this.at;
    if (this.failed || length > this.end - at) {
      this.failed = true;
      return -1;
    }
    this.at = at + length;
    return at;
  }

  u8(): number {
    const at = this.skip(1);
    return at < 0 ? 0 : this.bytes[at]!;
  }

  u16(): number {
    const at = this.skip(2);
    return at < 0 ? 0 : getU16(this.bytes, at);
  }

  u32(): number {
    const at = this.skip(4);
    return at < 0 ? 0 : getU32(this.bytes, at);
  }

  u48(): number {
    const at = this.skip(6);
    return at < 0 ? 0 : getU48(this.bytes, at);
  }

  /** Fails on a value that a JavaScript number cannot hold exactly. */
  u64(max = Number.MAX_SAFE_INTEGER): number {
    const at = this.skip(8);
    if (at < 0) return 0;
    const value = getU64(this.bytes, at);
    if (value > max) {
      this.failed = true;
      return 0;
    }
    return value;
  }

  /** Fails on more than 8 bytes, on a value of 2^53 or more, and on an encoding longer than necessary. */
  varint(max = Number.MAX_SAFE_INTEGER): number {
    let value = 0;
    let scale = 1;
    for (let length = 0; length < 8; length++) {
      const at = this.skip(1);
      if (at < 0) return 0;
      const byte = this.bytes[at]!;
      value += (byte & 0x7f) * scale;
      scale *= 0x80;
      if (byte < 0x80) {
        if (value > max || (byte === 0 && length > 0)) break;
        return value;
      }
    }
    this.failed = true;
    return 0;
  }

  /** Like `u64`, but for a replica id, which may be above 2^53. */
  replicaId(): number {
    return this.u64(maxReplicaId(this.bytes[this.at + 7] ?? 0));
  }

  /** The same as a varint. */
  replicaIdVarint(): number {
    return this.varint(maxReplicaId(this.bytes[this.at] ?? 0));
  }
}

/** The bytes [start, end) as a ByteString. */
export function byteString(source: Buffer, start: number, end: number): ByteString {
  return source.toString("latin1", start, end);
}

/** A fresh Buffer with the bytes of a ByteString. */
export function bytesOf(text: ByteString): Buffer {
  return Buffer.from(text, "latin1");
}

/**
 * Returns the smallest ByteString above every string that begins with `prefix`: the excluded end of a prefix scan.
 * Examples: `ab` gives `ac`, and `a\xff` gives `b`. The result is undefined if no such string exists, because the
 * prefix is empty or all 0xff.
 */
export function prefixEnd(prefix: ByteString): ByteString | undefined {
  for (let last = prefix.length - 1; last >= 0; last--) {
    const byte = prefix.charCodeAt(last);
    if (byte !== 0xff) return prefix.slice(0, last) + String.fromCharCode(byte + 1);
  }
  return undefined;
}
