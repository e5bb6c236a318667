// Redis packs small collections into one string. There are four forms. Each class visits the elements of one of them, in
// their order, as strings. Integers become text.
//
//   listpack   bytes u32 ‖ count u16 ‖ (element ‖ length of the element, backwards) … ‖ ff
//   ziplist    bytes u32 ‖ offset of the last element u32 ‖ count u16 ‖ (length of the element before ‖ element) … ‖ ff
//   intset     bytes of an integer u32 ‖ count u32 ‖ integers
//   zipmap     count u8 ‖ (length ‖ field ‖ length ‖ free bytes u8 ‖ value ‖ free bytes) … ‖ ff        until Redis 2.6
//
// All numbers are little-endian, except where a comment says otherwise.
import { textOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { damaged, tooLong } from "./errors";
import { MAX_TEXT_BYTES } from "./format";
import type { ByteRange } from "./rdb-input";

const END = 0xff;

export abstract class PackedForm {
  protected readonly bytes: Buffer;
  protected readonly end: number;
  protected at: number;

  /** `head` is the length of the fields before the first element. */
  constructor({ bytes, start, end }: ByteRange, head: number) {
    this.bytes = bytes;
    this.end = end;
    this.at = start;
    this.skip(head);
  }

  /** The next element, or undefined behind the last one. */
  abstract next(): ByteString | undefined;

  /** Passes over `count` bytes and returns where they begin. */
  protected skip(count: number): number {
    const { at } = this;
    if (count > this.end - at) throw damaged("a packed collection is cut short");
    this.at = at + count;
    return at;
  }

  protected byte(): number {
    return this.bytes[this.skip(1)]!;
  }

  protected text(length: number): ByteString {
    const start = this.skip(length);
    if (length > MAX_TEXT_BYTES) throw tooLong("An element", MAX_TEXT_BYTES);
    return textOf(this.bytes, start, start + length);
  }

  protected integer(bytes: number): ByteString {
    const start = this.skip(bytes);
    if (bytes === 8) return this.bytes.readBigInt64LE(start).toString();
    return this.bytes.readIntLE(start, bytes).toString();
  }

  /** True behind the last element. Nothing may follow it. */
  protected isAtEnd(): boolean {
    if (this.at < this.end && this.bytes[this.at] !== END) return false;
    if (this.at !== this.end - 1) throw damaged("a packed collection does not end where it should");
    return true;
  }
}

/** An element of a listpack ends with its own length, in 7 bits per byte. This is the number of these bytes. */
export function backwardLengthBytes(length: number): number {
  let bytes = 1;
  while (bytes < 5 && length >= 2 ** (7 * bytes) - (bytes > 1 ? 1 : 0)) bytes++;
  return bytes;
}

export class Listpack extends PackedForm {
  constructor(range: ByteRange) {
    super(range, 6);
    if (range.bytes.readUInt32LE(range.start) !== range.end - range.start)
      throw damaged("a listpack has another length than it says");
  }

  next(): ByteString | undefined {
    if (this.isAtEnd()) return undefined;
    const start = this.at;
    const element = this.element(this.byte());
    this.skip(backwardLengthBytes(this.at - start));
    return element;
  }

  private element(first: number): ByteString {
    if (first < 0x80) return first.toString();
    if (first < 0xc0) return this.text(first & 0x3f);
    if (first < 0xe0) return (((((first & 0x1f) << 8) | this.byte()) << 19) >> 19).toString();
    if (first < 0xf0) return this.text(((first & 0x0f) << 8) | this.byte());
    if (first === 0xf0) return this.text(this.bytes.readUInt32LE(this.skip(4)));
    if (first <= 0xf3) return this.integer(first - 0xef);
    if (first === 0xf4) return this.integer(8);
    throw damaged("an element of a listpack has an unknown encoding");
  }
}

export class Ziplist extends PackedForm {
  constructor(range: ByteRange) {
    super(range, 10);
    if (range.bytes.readUInt32LE(range.start) !== range.end - range.start)
      throw damaged("a ziplist has another length than it says");
  }

  next(): ByteString | undefined {
    if (this.isAtEnd()) return undefined;
    if (this.byte() === 0xfe) this.skip(4);
    const first = this.byte();
    if (first < 0x40) return this.text(first);
    if (first < 0x80) return this.text(((first & 0x3f) << 8) | this.byte());
    switch (first) {
      case 0x80:
        // Big-endian.
        return this.text(this.bytes.readUInt32BE(this.skip(4)));
      case 0xc0:
        return this.integer(2);
      case 0xd0:
        return this.integer(4);
      case 0xe0:
        return this.integer(8);
      case 0xf0:
        return this.integer(3);
      case 0xfe:
        return this.integer(1);
      default:
        if (first > 0xf0 && first < 0xfe) return (first - 0xf1).toString();
        throw damaged("an element of a ziplist has an unknown encoding");
    }
  }
}

export class Intset extends PackedForm {
  private readonly width: number;

  constructor(range: ByteRange) {
    super(range, 8);
    this.width = range.bytes.readUInt32LE(range.start);
    const count = range.bytes.readUInt32LE(range.start + 4);
    const isKnown = this.width === 2 || this.width === 4 || this.width === 8;
    if (!isKnown || count * this.width !== this.end - this.at)
      throw damaged("an intset has another length than it says");
  }

  next(): ByteString | undefined {
    return this.at === this.end ? undefined : this.integer(this.width);
  }
}

export class Zipmap extends PackedForm {
  private isValue = false;

  constructor(range: ByteRange) {
    super(range, 1);
  }

  next(): ByteString | undefined {
    if (!this.isValue && this.isAtEnd()) return undefined;
    const first = this.byte();
    if (first === END) throw damaged("a field of a zipmap has no value");
    const length = first < 0xfe ? first : this.bytes.readUInt32LE(this.skip(4));
    const free = this.isValue ? this.byte() : 0;
    const text = this.text(length);
    this.skip(free);
    this.isValue = !this.isValue;
    return text;
  }
}
