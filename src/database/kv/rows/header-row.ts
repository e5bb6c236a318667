// A row in memory: one record of bytes in a segment. record-table.ts owns the segments.
//
// A record begins with the numbers that are needed to find the row and to judge its expiry. The row itself follows as
// it stood in the batch or in storage. So adding a row takes one copy and makes no work for the garbage collector.
//
//   byte  0  sequence     f64    the batch that wrote the row
//         8  order        f64    position among all rows and range deletions
//        16  expiry       f64    milliseconds since the epoch, 0: never
//        24  older        u32    link to the row that this one replaced (record-table.ts)
//        28  older bytes  u32    size of that row's record
//        32  database     u32
//        36  key bytes    u32    length of the user key
//        40  value at     u32    where the value header starts in the segment
//        44  rest at      u32    where the rest of the value starts
//        48  end          u32    where the record ends
//        52  type, encoding      u16 each
//        56  user key, value header, rest
//
// A row that is not a header has the same record. Its value follows the key as it is, and the key is the whole logical one.
//
// A `HeaderRow` refers to a record. A command may keep it until its turn ends, and a long write until the write ends.
// Until then nothing in the record changes, except the link.
import { assert, keyHash, textOf } from "../../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../../base/primitives/index";
import {
  expiryOfValue,
  lengthOfValue,
  restOfValue,
  versionCounterOfValue,
  versionMsOfValue,
} from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";

/** Positions of the numbers: `RecordDouble` in units of 8 bytes, `RecordWord` in units of 4. */
export const RecordDouble = { sequence: 0, order: 1, expiry: 2 } as const;
export const RecordWord = {
  older: 6,
  olderBytes: 7,
  database: 8,
  keyBytes: 9,
  valueAt: 10,
  restAt: 11,
  end: 12,
  kind: 13,
} as const;
export const RECORD_HEAD_BYTES = 56;
const ENCODING_SHIFT = 16;
const TYPE_MASK = 0xffff;
/** The type of a row that is not a header. */
const PRESENT = 1;

/** Memory for records, which follow one another at multiples of 8 bytes. */
export class Segment implements ViewedBytes {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly words: Int32Array;
  readonly doubles: Float64Array;
  /** Bytes in use. The first 8 stay unused, so that a reference or link of 0 can mean that there is none. */
  used = 8;

  constructor(
    /** The generation it belongs to. */
    public epoch: number,
    size: number,
  ) {
    assert(size % 8 === 0, "a segment holds whole units");
    this.bytes = Buffer.allocUnsafeSlow(size);
    const { buffer } = this.bytes;
    this.view = new DataView(buffer);
    this.words = new Int32Array(buffer, 0, size / 4);
    this.doubles = new Float64Array(buffer, 0, size / 8);
  }

  /** Makes it an empty segment of another generation. No evaluation may still hold a row in it. */
  renew(epoch: number): void {
    this.epoch = epoch;
    this.used = 8;
  }
}

/** One version of a header. If `type` is 0, the key does not exist in this version. */
export class HeaderRow implements ValueHeader {
  constructor(
    readonly segment: Segment,
    /** Where the record begins in the segment, in bytes. */
    readonly at: number,
  ) {}

  /** A row that says that a key does not exist, for keys under a range deletion. */
  static absent(sequence: number, order: number): HeaderRow {
    const segment = new Segment(-1, RECORD_HEAD_BYTES + 8);
    segment.words.fill(0);
    segment.doubles[1 + RecordDouble.sequence] = sequence;
    segment.doubles[1 + RecordDouble.order] = order;
    return new HeaderRow(segment, segment.used);
  }

  /** The batch that wrote the row. 0 if it was loaded from storage. */
  get sequence(): number {
    return this.segment.doubles[(this.at >>> 3) + RecordDouble.sequence]!;
  }

  /** Position among all rows and range deletions, in the order in which they took effect. */
  get order(): number {
    return this.segment.doubles[(this.at >>> 3) + RecordDouble.order]!;
  }

  get expiryMs(): number {
    return this.segment.doubles[(this.at >>> 3) + RecordDouble.expiry]!;
  }

  get type(): number {
    return this.word(RecordWord.kind) & TYPE_MASK;
  }

  get encoding(): number {
    return this.word(RecordWord.kind) >>> ENCODING_SHIFT;
  }

  get versionMs(): number {
    return versionMsOfValue(this.bytes, this.word(RecordWord.valueAt));
  }

  get versionCounter(): number {
    return versionCounterOfValue(this.bytes, this.word(RecordWord.valueAt));
  }

  get length(): number {
    return lengthOfValue(this.bytes, this.word(RecordWord.valueAt));
  }

  get rest(): ByteString {
    return textOf(this.bytes, this.restStart, this.restEnd);
  }

  /** The buffer to which `restStart` and `restEnd` refer. Read only. */
  get bytes(): Buffer {
    return this.segment.bytes;
  }

  get keyStart(): number {
    return this.at + RECORD_HEAD_BYTES;
  }

  get keyEnd(): number {
    return this.keyStart + this.word(RecordWord.keyBytes);
  }

  get restStart(): number {
    return this.word(RecordWord.restAt);
  }

  get restEnd(): number {
    return this.word(RecordWord.end);
  }

  /** The row's value as storage holds it. null if the key does not exist. */
  get value(): ByteString | null {
    if (this.type === 0) return null;
    return textOf(this.bytes, this.word(RecordWord.valueAt), this.word(RecordWord.end));
  }

  /** The same as a view, for a row that is not a header. undefined if the record does not hold a value. */
  get elementBytes(): Buffer | undefined {
    return this.type === PRESENT
      ? this.bytes.subarray(this.word(RecordWord.valueAt), this.restEnd)
      : undefined;
  }

  get keyHash(): number {
    const start = this.at + RECORD_HEAD_BYTES;
    return keyHash(this.bytes, start, start + this.word(RecordWord.keyBytes));
  }

  get database(): number {
    return this.word(RecordWord.database) >>> 0;
  }

  get userKey(): ByteString {
    const start = this.at + RECORD_HEAD_BYTES;
    return textOf(this.bytes, start, start + this.word(RecordWord.keyBytes));
  }

  private word(place: number): number {
    return this.segment.words[(this.at >>> 2) + place]!;
  }
}

/** Packs type and encoding into one word of a record. */
export function kindOf(type: number, encoding: number): number {
  return type | (encoding << ENCODING_SHIFT);
}

/** Writes the numbers of a record whose key and value are in place. `valueAt` is -1 if the key does not exist. */
export function noteRecord(
  { bytes, words, doubles }: Segment,
  at: number,
  database: number,
  keyBytes: number,
  valueAt: number,
  end: number,
): void {
  const word = at >>> 2;
  words[word + RecordWord.database] = database;
  words[word + RecordWord.keyBytes] = keyBytes;
  words[word + RecordWord.end] = end;
  if (valueAt < 0) {
    words[word + RecordWord.valueAt] = end;
    words[word + RecordWord.restAt] = end;
    words[word + RecordWord.kind] = 0;
    doubles[(at >>> 3) + RecordDouble.expiry] = 0;
    return;
  }
  words[word + RecordWord.valueAt] = valueAt;
  words[word + RecordWord.restAt] = restOfValue(bytes, valueAt, end);
  words[word + RecordWord.kind] = kindOf(bytes[valueAt + 1]!, bytes[valueAt + 2]!);
  doubles[(at >>> 3) + RecordDouble.expiry] = expiryOfValue(bytes, valueAt);
}

/**
 * The same for a row that is not a header. Its value is not decoded, and may be empty. The word `restAt` belongs to the table
 * (element-table.ts).
 */
export function noteElement(
  { words, doubles }: Segment,
  at: number,
  keyBytes: number,
  valueAt: number,
  end: number,
): void {
  const word = at >>> 2;
  words[word + RecordWord.database] = 0;
  words[word + RecordWord.keyBytes] = keyBytes;
  words[word + RecordWord.valueAt] = valueAt < 0 ? end : valueAt;
  words[word + RecordWord.end] = end;
  words[word + RecordWord.kind] = valueAt < 0 ? 0 : PRESENT;
  doubles[(at >>> 3) + RecordDouble.expiry] = 0;
}
