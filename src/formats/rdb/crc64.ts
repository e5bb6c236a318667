// The checksum at the end of RDB files and DUMP payloads: CRC-64 with Jones' polynomial, lowest bit first.
//
// A 64-bit register is kept as two 32-bit numbers. Eight tables let one step take eight bytes ("slicing by 8").
// Test vector: "123456789" gives e9c6d914c4b8d9ca.

export const CRC64_BYTES = 8;

/** The polynomial ad93d23594c935a9 with its bits reversed. */
const POLYNOMIAL_HIGH = 0x95ac9329;
const POLYNOMIAL_LOW = 0xac4bc9b5;

/** Entry 256 × n + b: the register after byte b and n zero bytes. */
const { low: LOW, high: HIGH } = tables();

function tables(): { readonly low: Int32Array; readonly high: Int32Array } {
  const low = new Int32Array(8 * 256);
  const high = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let lowWord = byte;
    let highWord = 0;
    for (let bit = 0; bit < 8; bit++) {
      const isOdd = (lowWord & 1) === 1;
      lowWord = (lowWord >>> 1) | (highWord << 31);
      highWord >>>= 1;
      if (isOdd) {
        lowWord ^= POLYNOMIAL_LOW;
        highWord ^= POLYNOMIAL_HIGH;
      }
    }
    low[byte] = lowWord;
    high[byte] = highWord;
  }
  for (let at = 256; at < low.length; at++) {
    const lowWord = low[at - 256]!;
    const highWord = high[at - 256]!;
    const byte = lowWord & 0xff;
    low[at] = ((lowWord >>> 8) | (highWord << 24)) ^ low[byte]!;
    high[at] = (highWord >>> 8) ^ high[byte]!;
  }
  return { low, high };
}

export class Crc64 {
  private low = 0;
  private high = 0;

  /** Adds the bytes [from, to). */
  add(bytes: Buffer, from = 0, to = bytes.length): this {
    let { low, high } = this;
    let at = from;
    for (; at + 8 <= to; at += 8) {
      const a = low ^ (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24));
      const b =
        high ^ (bytes[at + 4]! | (bytes[at + 5]! << 8) | (bytes[at + 6]! << 16) | (bytes[at + 7]! << 24));
      const a0 = 0x700 + (a & 0xff);
      const a1 = 0x600 + ((a >>> 8) & 0xff);
      const a2 = 0x500 + ((a >>> 16) & 0xff);
      const a3 = 0x400 + (a >>> 24);
      const b0 = 0x300 + (b & 0xff);
      const b1 = 0x200 + ((b >>> 8) & 0xff);
      const b2 = 0x100 + ((b >>> 16) & 0xff);
      const b3 = b >>> 24;
      low = LOW[a0]! ^ LOW[a1]! ^ LOW[a2]! ^ LOW[a3]! ^ LOW[b0]! ^ LOW[b1]! ^ LOW[b2]! ^ LOW[b3]!;
      high = HIGH[a0]! ^ HIGH[a1]! ^ HIGH[a2]! ^ HIGH[a3]! ^ HIGH[b0]! ^ HIGH[b1]! ^ HIGH[b2]! ^ HIGH[b3]!;
    }
    for (; at < to; at++) {
      const byte = (low ^ bytes[at]!) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ LOW[byte]!;
      high = (high >>> 8) ^ HIGH[byte]!;
    }
    this.low = low;
    this.high = high;
    return this;
  }

  /** The checksum as RDB stores it: lowest byte first. */
  digest(): Buffer {
    const digest = Buffer.allocUnsafe(CRC64_BYTES);
    digest.writeInt32LE(this.low, 0);
    digest.writeInt32LE(this.high, 4);
    return digest;
  }
}
