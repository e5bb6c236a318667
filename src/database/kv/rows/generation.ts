// One generation of rows: a hash table with open addressing, whose slots lead to records in segments.
// record-table.ts explains slots, records and references, and owns the generations.
import { assert } from "../../../base/primitives/index";
import { MAX_ROW_KEY_BYTES } from "../../../storage/engine/index";
import { HeaderRow, RECORD_HEAD_BYTES, RecordDouble, RecordWord, Segment } from "./header-row";

/** The lowest 15 bits of a reference are the position in the segment, in units of 8 bytes. A reference is never 0. */
export const UNIT_BITS = 15;
export const UNIT_MASK = 2 ** UNIT_BITS - 1;
export const SEGMENT_MAX_BYTES = 2 ** UNIT_BITS * 8;
const SEGMENT_MIN_BYTES = 4096;
/**
 * Slots of an empty table. A slot has two words. The first is made of hash and database (`placeOf`). The second is a
 * reference, 0 (free) or REMOVED.
 */
const FIRST_SLOTS = 64;
/** The row was removed. The slot is not free, because a search that passes it must go on. */
const REMOVED = -1;

/** Receives the bytes of a key that is given as a string, and up to 16 bytes more. Only used within one call. The key begins at 0. */
export const KEY_TEXT = Buffer.allocUnsafeSlow(MAX_ROW_KEY_BYTES + 16);
const KEY_WORDS = new Int32Array(KEY_TEXT.buffer, 0, KEY_TEXT.length >> 2);

const NO_LISTS = new Int32Array(0);

export class Generation {
  readonly segments: Segment[] = [];
  /** The first record of each list of element-table.ts. Empty in a table of headers. */
  lists = NO_LISTS;
  private slots = new Int32Array(FIRST_SLOTS * 2);
  private mask = FIRST_SLOTS - 1;
  /** `taken` counts the slots that are not free, `rows` those that lead to a row. */
  private taken = 0;
  rows = 0;

  constructor(
    readonly epoch: number,
    /** Segments of a dropped generation. Filling them again avoids page faults and garbage collections. */
    readonly spare: Segment[] = [],
  ) {}

  get heldBytes(): number {
    const { segments, slots, spare } = this;
    // Only the first few segments are small.
    let bytes = slots.byteLength + (spare.length + Math.max(0, segments.length - 6)) * SEGMENT_MAX_BYTES;
    for (const segment of segments.slice(0, 6)) bytes += segment.bytes.length;
    return bytes;
  }

  /** The slot of a key, or -1. */
  find(hash: number, database: number, source: Uint8Array, start: number, end: number): number {
    const { slots, mask } = this;
    const place = placeOf(hash, database);
    for (let slot = place & mask; ; slot = (slot + 1) & mask) {
      const reference = slots[slot * 2 + 1]!;
      if (reference === 0) return -1;
      if (slots[slot * 2] !== place || reference === REMOVED) continue;
      const segment = this.segments[reference >>> UNIT_BITS]!;
      const at = (reference & UNIT_MASK) * 8;
      const { words } = segment;
      const word = at >>> 2;
      if (
        words[word + RecordWord.database] === (database | 0) &&
        words[word + RecordWord.keyBytes] === end - start &&
        (source === KEY_TEXT
          ? equalWords(segment, at + RECORD_HEAD_BYTES, end)
          : equalBytes(segment.bytes, at + RECORD_HEAD_BYTES, source, start, end))
      ) {
        return slot;
      }
    }
  }

  /** The row to which a slot leads. */
  at(slot: number): HeaderRow {
    return this.rowOf(this.referenceAt(slot));
  }

  referenceAt(slot: number): number {
    return this.slots[slot * 2 + 1]!;
  }

  rowOf(reference: number): HeaderRow {
    return new HeaderRow(this.segments[reference >>> UNIT_BITS]!, (reference & UNIT_MASK) * 8);
  }

  point(slot: number, reference: number): void {
    this.slots[slot * 2 + 1] = reference;
  }

  /**
   * If the row is committed, no reader needs the rows below it, so its link is removed. Returns the record below it,
   * which is free now, or 0 if there is none in this generation.
   */
  trim(reference: number, committedSequence: number): number {
    const { doubles, words } = this.segments[reference >>> UNIT_BITS]!;
    const unit = reference & UNIT_MASK;
    if (doubles[unit + RecordDouble.sequence]! > committedSequence) return 0;
    const link = words[unit * 2 + RecordWord.older]!;
    words[unit * 2 + RecordWord.older] = 0;
    return link & 1 ? 0 : link >>> 1;
  }

  /** Bytes that a record occupies. */
  sizeOf(reference: number): number {
    const { words } = this.segments[reference >>> UNIT_BITS]!;
    const unit = reference & UNIT_MASK;
    return sizeFor(words[unit * 2 + RecordWord.end]! - unit * 8);
  }

  /** The same for the record to which this one was linked. Asking that record itself would be a cache miss. */
  sizeOfOlder(reference: number): number {
    return this.segments[reference >>> UNIT_BITS]!.words[
      (reference & UNIT_MASK) * 2 + RecordWord.olderBytes
    ]!;
  }

  remove(slot: number): void {
    this.slots[slot * 2 + 1] = REMOVED;
    this.rows--;
  }

  add(hash: number, database: number, reference: number): void {
    if ((this.taken + 1) * 4 > (this.mask + 1) * 3) this.rehash();
    const { slots, mask } = this;
    const place = placeOf(hash, database);
    let slot = place & mask;
    while (slots[slot * 2 + 1] !== 0) slot = (slot + 1) & mask;
    slots[slot * 2] = place;
    slots[slot * 2 + 1] = reference;
    this.taken++;
    this.rows++;
  }

  /** Reserves a record of `bytes`. Its content is undefined. */
  reserve(bytes: number): number {
    const size = sizeFor(bytes);
    let last = this.segments[this.segments.length - 1];
    if (last === undefined || last.used + size > last.bytes.length) {
      const wanted = Math.max(
        size + 8,
        Math.min(SEGMENT_MAX_BYTES, SEGMENT_MIN_BYTES << Math.min(this.segments.length, 6)),
      );
      assert(wanted <= SEGMENT_MAX_BYTES, "a row fits a segment");
      last = this.spare.pop();
      if (last === undefined) last = new Segment(this.epoch, wanted);
      else last.renew(this.epoch);
      this.segments.push(last);
    }
    const reference = ((this.segments.length - 1) << UNIT_BITS) | (last.used >>> 3);
    last.used += size;
    return reference;
  }

  /** Shortens the record that was reserved last. 0 bytes take it back. */
  cut(reference: number, bytes: number): void {
    this.segments[reference >>> UNIT_BITS]!.used = (reference & UNIT_MASK) * 8 + sizeFor(bytes);
  }

  /** All records in the order in which they were added, also replaced ones. May span turns: it ends if their memory is used again. */
  *records(): Generator<HeaderRow, undefined> {
    for (const segment of this.segments)
      for (let at = 8; at < segment.used;) {
        if (segment.epoch !== this.epoch) return;
        const row = new HeaderRow(segment, at);
        at += sizeFor(row.restEnd - at);
        yield row;
      }
  }

  *filled(): IterableIterator<number> {
    // The caller may remove rows but must not add any: the slots move when the table grows.
    const { slots } = this;
    for (let slot = 0; slot * 2 < slots.length; slot++) if (slots[slot * 2 + 1]! > 0) yield slot;
  }

  /** Makes room: drops the REMOVED slots, and doubles the table if more than a quarter of its slots have a row. */
  private rehash(): void {
    const old = this.slots;
    const count = this.rows * 4 > this.mask + 1 ? (this.mask + 1) * 2 : this.mask + 1;
    const slots = new Int32Array(count * 2);
    const mask = count - 1;
    for (let at = 0; at < old.length; at += 2) {
      const reference = old[at + 1]!;
      if (reference <= 0) continue;
      let slot = old[at]! & mask;
      while (slots[slot * 2 + 1] !== 0) slot = (slot + 1) & mask;
      slots[slot * 2] = old[at]!;
      slots[slot * 2 + 1] = reference;
    }
    this.slots = slots;
    this.mask = mask;
    this.taken = this.rows;
  }
}

/** Size of a record, rounded up to a multiple of 8 bytes. */
export function sizeFor(bytes: number): number {
  return (bytes + 7) & ~7;
}

/** Its lowest bits name the slot at which the search for a key begins. */
function placeOf(hash: number, database: number): number {
  return hash ^ Math.imul(database, 0x9e3779b1);
}

function equalBytes(bytes: Buffer, at: number, source: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < end; i++, at++) if (bytes[at] !== source[i]) return false;
  return true;
}

/** The same for the key in `KEY_TEXT`. The keys of elements are long, and both begin at a whole word. */
function equalWords({ bytes, words }: Segment, at: number, end: number): boolean {
  const first = at >>> 2;
  for (let word = (end >>> 2) - 1; word >= 0; word--)
    if (words[first + word] !== KEY_WORDS[word]) return false;
  return equalBytes(bytes, at + (end & ~3), KEY_TEXT, end & ~3, end);
}
