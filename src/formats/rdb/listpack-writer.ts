// Writes a listpack. packed-forms.ts shows the format. Streams need one: there is no plainer way to serialize them.
import type { ByteString } from "../../base/primitives/index";
import { backwardLengthBytes } from "./packed-forms";
import { RdbOutput } from "./rdb-output";

const HEAD_BYTES = 6;
/** Stands for a number of elements that does not fit into 16 bits. */
const MANY = 0xffff;
const END = 0xff;
const SHORT_INTEGER = /^(?:0|-?[1-9][0-9]{0,17})$/;

export class ListpackWriter {
  private readonly output = new RdbOutput(false);
  private count = 0;

  /** Like Redis, stores the text of an integer as an integer. */
  text(text: ByteString): void {
    const { length } = text;
    if (length <= 19 && SHORT_INTEGER.test(text)) return this.integer(BigInt(text));
    if (length < 64) this.add(String.fromCharCode(0x80 | length) + text);
    else if (length < 4096) this.add(String.fromCharCode(0xe0 | (length >> 8), length & 0xff) + text);
    else this.add(`\xf0${littleEndian(BigInt(length), 4)}${text}`);
  }

  integer(value: bigint): void {
    const small = Number(value);
    if (small >= 0 && small < 128) return this.add(String.fromCharCode(small));
    if (small >= -4096 && small < 4096)
      return this.add(String.fromCharCode(0xc0 | ((small >> 8) & 0x1f), small & 0xff));
    const width = [16, 24, 32].findIndex((bits) => BigInt.asIntN(bits, value) === value);
    this.add(
      width < 0
        ? `\xf4${littleEndian(value, 8)}`
        : String.fromCharCode(0xf1 + width) + littleEndian(value, width + 2),
    );
  }

  finish(): Buffer {
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32LE(HEAD_BYTES + this.output.size + 1, 0);
    head.writeUInt16LE(Math.min(this.count, MANY), 4);
    return Buffer.concat([head, this.output.take(), Buffer.of(END)]);
  }

  /** The length behind an element has its highest bits first. All but its first byte have the bit 0x80. */
  private add(element: ByteString): void {
    const { length } = element;
    const bytes = backwardLengthBytes(length);
    this.output.raw(element);
    for (let left = bytes - 1; left >= 0; left--) {
      const part = Math.floor(length / 2 ** (7 * left)) & 0x7f;
      this.output.byte(left === bytes - 1 ? part : part | 0x80);
    }
    this.count++;
  }
}

function littleEndian(value: bigint, length: number): ByteString {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64LE(value);
  return bytes.toString("latin1", 0, length);
}
