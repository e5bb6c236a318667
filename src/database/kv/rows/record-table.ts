// The rows of a group that are in memory: a hash table with open addressing, whose slots lead to records of bytes
// (header-row.ts). There is one table for headers (header-table.ts) and one for all other rows (element-table.ts).
//
// A header is found by its database and the bytes of its user key, so the hot path makes no string. The hash is the one in
// the storage key, so a row from a batch need not be hashed again. Any other row is found by its whole logical key, and its
// database counts as 0. perf-reports/rows.md compares this with maps of strings and objects.
//
//   slots: hash, reference      records, here as "sequence: value"
//   ┌─────────┬───┐
//   │ hash(n) │ ●─┼───▶ 8: "102" ──older──▶ 8: "101" ──older──▶ 7: "100"
//   │         │ 0 │
//   │ hash(c) │ ●─┼───▶ 3: "red"
//   └─────────┴───┘
//
// The slot of a key leads to its newest row. A row that is not committed links to the row that it replaced: committed
// reads need the older row, and so does taking a command back.
//
// Example, as in the picture: batch 7 has set n to "100" and is committed. Two INCRs of n join batch 8.
// - The latest view reads "102". The committed view follows the links to batch 7 and reads "100".
// - If the second INCR is taken back, the slot leads to "101" again.
// - When batch 8 is committed, no reader needs the rows below "102" any more. The next INCR reuses the record of "101"
//   for "103", because it has the same size, and links it to "102". The record of "100" stays unused, and counts in the
//   budget, until its generation is dropped.
//
// There are two generations (row-cache.ts). New rows go to the young generation. A row that
// is found in the old one is copied to the young one.
//
// Rows from storage are *on probation* first: they lie in a small generation of their own, `recent`, for a moment. A row
// that is read from storage again joins the young generation (ghosts.ts). As long as no generation was full, all do.
//
// A *reference* names a record: the number of its segment, and its position there. Slots hold references. The link to
// an older row is a reference shifted left by one bit. Its lowest bit is set if it leads from the young generation into
// the old one.
import { assert, copyWords, getU32, keyHash, writeText } from "../../../base/primitives/index";
import type { ByteString, ViewedBytes } from "../../../base/primitives/index";
import {
  ABSENT_LENGTH,
  HEADER_KEY_PREFIX_BYTES,
  MAX_KEY_BYTES,
  MAX_ROW_KEY_BYTES,
} from "../../../storage/engine/index";
import { Generation, KEY_TEXT, SEGMENT_MAX_BYTES, UNIT_BITS, UNIT_MASK, sizeFor } from "./generation";
import { Ghosts } from "./ghosts";
import { RECORD_HEAD_BYTES, RecordDouble, RecordWord, noteElement, noteRecord } from "./header-row";
import type { HeaderRow, Segment } from "./header-row";

/** The counts that the tables of one cache share. */
export interface RowBudget {
  youngBytes: number;
  youngMaxSequence: number;
  oldMaxSequence: number;
  /** Runs or nodes may have filled their own share (values/aging-map.ts). */
  hasFullShare: boolean;
}

/** Bytes that the budget counts for the slot of a row. */
const SLOT_BYTES = 16;
/** Rows on probation have no links, so their generation needs no number of its own. */
const RECENT_EPOCH = -1;
/** About 1 MiB, which fits into the processor's cache. */
const RECENT_MAX_SEGMENTS = 10;

export const KEY: ViewedBytes = { bytes: KEY_TEXT, view: new DataView(KEY_TEXT.buffer) };

export abstract class RecordTable {
  protected young = new Generation(1);
  protected old = new Generation(0);
  /**
   * Rows on probation. They are dropped whenever a row may be forgotten, because that row could be newer than the one
   * here.
   */
  protected recent = new Generation(RECENT_EPOCH);
  private readonly ghosts = new Ghosts();
  /**
   * Whether a record may be written again when no view shows it any more. False during a long write, which may hold
   * rows over several turns.
   */
  reuses = true;
  /** Rows from storage become hot at their first read. Set if the cache is turned off, so there are no hot rows. */
  admitsAll = false;
  /** The slot that `locate` found last. */
  private foundSlot = -1;
  constructor(
    private readonly budget: RowBudget,
    /** Whether this is the table of headers. Their values are decoded when they are added. */
    private readonly hasHeaders: boolean,
  ) {}

  /** Number of rows. A row that was copied from the old generation counts twice until that generation goes. */
  get size(): number {
    return this.young.rows + this.old.rows;
  }

  get heldBytes(): number {
    return this.young.heldBytes + this.old.heldBytes + this.recent.heldBytes;
  }

  /** Whether there is no old generation. */
  get isYoung(): boolean {
    return this.old.rows === 0;
  }

  /** The records of the young generation, and then those of the old one. */
  *records(): Generator<HeaderRow, undefined> {
    for (const generation of [this.young, this.old]) yield* generation.records();
  }

  /** The newest row of the user key [start, end) of `source`. */
  find(database: number, source: Uint8Array, start: number, end: number): HeaderRow | undefined {
    return this.locate(keyHash(source, start, end) | 0, database, source, start, end)
      ? this.young.at(this.foundSlot)
      : undefined;
  }

  findText(database: number, userKey: ByteString): HeaderRow | undefined {
    const end = this.write(userKey);
    return end < 0 ? undefined : this.find(database, KEY_TEXT, 0, end);
  }

  /** The row that the given one replaced, if it is still in memory. */
  older(row: HeaderRow): HeaderRow | undefined {
    const { segment, at } = row;
    const link = segment.words[(at >>> 2) + RecordWord.older]!;
    if (link === 0) return undefined;
    const { young, old } = this;
    if (segment.epoch === young.epoch) return (link & 1 ? old : young).rowOf(link >>> 1);
    // A link out of the old generation leads into one that is gone.
    return segment.epoch === old.epoch && (link & 1) === 0 ? old.rowOf(link >>> 1) : undefined;
  }

  /** Removes the rows below `row` that took effect before `order`. */
  forgetBefore(row: HeaderRow, order: number): void {
    let newer = row;
    for (let next = this.older(newer); next !== undefined && next.order > order; next = this.older(newer)) {
      newer = next;
    }
    newer.segment.words[(newer.at >>> 2) + RecordWord.older] = 0;
  }

  /**
   * Adds the put or delete of a row that stands in a batch. It becomes the newest row of its key. For a delete
   * `valueStart` equals `keyEnd`. The new row links to the previous one only if the new row is not committed.
   */
  indexed(
    batch: ViewedBytes,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    sequence: number,
    order: number,
    committedSequence: number,
  ): void {
    const source = batch.bytes;
    const database = this.databaseIn(source, keyStart);
    const hash = this.hashIn(source, keyStart, keyEnd);
    const start = this.nameIn(keyStart);
    // If `locate` finds a row, it is in the young generation: it was there before, or it was copied there.
    const found = this.locate(hash, database, source, start, keyEnd);
    const slot = this.foundSlot;
    const { young } = this;
    // `link` leads to the previous row. `spare` is a record that no reader needs any more. It is written again if the
    // new row has the same size.
    let link = 0;
    let spare = 0;
    let beforeBytes = 0;
    let spareBytes = 0;
    if (found) {
      const before = young.referenceAt(slot);
      beforeBytes = young.sizeOf(before);
      if (sequence > committedSequence) {
        link = before << 1;
        spare = young.trim(before, committedSequence);
        spareBytes = young.sizeOfOlder(before);
      } else {
        spare = before;
        spareBytes = beforeBytes;
      }
    }
    // One copy takes key and value, and the length that stands between them.
    const isPresent = valueStart > keyEnd;
    const bytes = (isPresent ? valueEnd : keyEnd) - start;
    const isReused = spare !== 0 && this.reuses && spareBytes === sizeFor(RECORD_HEAD_BYTES + bytes);
    const reference = isReused ? spare : young.reserve(RECORD_HEAD_BYTES + bytes);
    const segment = young.segments[reference >>> UNIT_BITS]!;
    const at = (reference & UNIT_MASK) * 8;
    copyWords(batch, start, bytes, segment, at + RECORD_HEAD_BYTES);
    const valueAt = at + RECORD_HEAD_BYTES + (valueStart - start);
    const end = at + RECORD_HEAD_BYTES + bytes;
    this.note(segment, at, database, keyEnd - start, isPresent ? valueAt : -1, end);
    segment.doubles[(at >>> 3) + RecordDouble.sequence] = sequence;
    segment.doubles[(at >>> 3) + RecordDouble.order] = order;
    segment.words[(at >>> 2) + RecordWord.older] = link;
    segment.words[(at >>> 2) + RecordWord.olderBytes] = beforeBytes;
    if (found) young.point(slot, reference);
    else this.join(young, hash, database, reference);
    if (isReused) this.noteSequence(sequence);
    else this.count(bytes, sequence);
  }

  /** The row on probation, for a key for which the view shows no newer row. */
  findRecent(database: number, source: Uint8Array, start: number, end: number): HeaderRow | undefined {
    const { recent } = this;
    if (recent.rows === 0) return undefined;
    const slot = recent.find(keyHash(source, start, end) | 0, database, source, start, end);
    return slot < 0 ? undefined : recent.at(slot);
  }

  findRecentText(database: number, userKey: ByteString): HeaderRow | undefined {
    if (this.recent.rows === 0) return undefined;
    const end = this.write(userKey);
    return end < 0 ? undefined : this.findRecent(database, KEY_TEXT, 0, end);
  }

  /** Adds a row that was loaded from storage. Only for keys without a row in the view. */
  loaded(database: number, userKey: ByteString, value: ByteString | null): HeaderRow {
    const keyBytes = this.write(userKey);
    assert(keyBytes >= 0, "storage has no key beyond the limit");
    const recent = this.findRecent(database, KEY_TEXT, 0, keyBytes);
    if (recent !== undefined) return recent;
    const hash = keyHash(KEY_TEXT, 0, keyBytes) | 0;
    const generation = this.generationFor(hash, database, KEY_TEXT, 0, keyBytes);
    const reference = generation.reserve(RECORD_HEAD_BYTES + keyBytes + (value === null ? 0 : value.length));
    const segment = generation.segments[reference >>> UNIT_BITS]!;
    const keyAt = (reference & UNIT_MASK) * 8 + RECORD_HEAD_BYTES;
    copyWords(KEY, 0, keyBytes, segment, keyAt);
    if (value !== null) writeText(value, segment.bytes, keyAt + keyBytes);
    return this.add(
      generation,
      reference,
      hash,
      database,
      keyBytes,
      value === null ? ABSENT_LENGTH : value.length,
    );
  }

  /** Where a row from storage goes: to the hot rows if there is room or if it was read before, else on probation. */
  protected generationFor(
    hash: number,
    database: number,
    source: Uint8Array,
    start: number,
    end: number,
  ): Generation {
    const { young, old, recent } = this;
    // Below a row that is not committed, the row from storage is needed only until that one is committed.
    if (young.find(hash, database, source, start, end) >= 0) return recent;
    return this.admitsAll || old.rows === 0 || this.ghosts.recalls(hash) ? young : recent;
  }

  protected add(
    generation: Generation,
    reference: number,
    hash: number,
    database: number,
    keyBytes: number,
    valueBytes: number,
  ): HeaderRow {
    const row = generation.rowOf(reference);
    const { segment, at } = row;
    const valueAt = at + RECORD_HEAD_BYTES + keyBytes;
    const isAbsent = valueBytes === ABSENT_LENGTH;
    const bytes = keyBytes + (isAbsent ? 0 : valueBytes);
    generation.cut(reference, RECORD_HEAD_BYTES + bytes);
    this.note(segment, at, database, keyBytes, isAbsent ? -1 : valueAt, at + RECORD_HEAD_BYTES + bytes);
    segment.doubles[(at >>> 3) + RecordDouble.sequence] = 0;
    segment.doubles[(at >>> 3) + RecordDouble.order] = 0;
    segment.words[(at >>> 2) + RecordWord.older] = 0;
    this.join(generation, hash, database, reference);
    if (generation === this.young) this.count(bytes, 0);
    return row;
  }

  /** Takes back the newest row of a key. The row before it becomes the newest again. */
  undo(source: Buffer, keyStart: number, keyEnd: number): void {
    const database = this.databaseIn(source, keyStart);
    const hash = this.hashIn(source, keyStart, keyEnd);
    const start = this.nameIn(keyStart);
    if (!this.locate(hash, database, source, start, keyEnd)) return;
    const { young, old } = this;
    const slot = this.foundSlot;
    const { segment, at } = young.at(slot);
    const link = segment.words[(at >>> 2) + RecordWord.older]!;
    if (link !== 0 && (link & 1) === 0) return young.point(slot, link >>> 1);
    // The previous row, if there is one, is in the old generation. If the row itself was copied from there, its old
    // copy must not be found any more: the slot there then leads to the previous row, or is removed.
    young.remove(slot);
    const aged = old.find(hash, database, source, start, keyEnd);
    if (aged < 0) return;
    if (link === 0) old.remove(aged);
    else old.point(aged, link >>> 1);
  }

  /** Between evaluations, when no command holds a row: drops the rows on probation if there are many. */
  limitRecent(): void {
    const { segments } = this.recent;
    if (segments.length <= RECENT_MAX_SEGMENTS) return;
    const spare = this.reuses ? segments.filter(({ bytes }) => bytes.length === SEGMENT_MAX_BYTES) : [];
    this.recent = new Generation(RECENT_EPOCH, spare);
  }

  protected dropRecent(): void {
    this.recent = new Generation(RECENT_EPOCH);
  }

  /** Calls `keep` for the row of each slot, and removes the row if the answer is false. `keep` must not add rows. */
  retain(keep: (row: HeaderRow) => boolean): void {
    this.dropRecent();
    for (const generation of [this.young, this.old]) {
      for (const slot of generation.filled()) if (!keep(generation.at(slot))) generation.remove(slot);
    }
  }

  rotate(): void {
    const gone = this.old;
    this.old = this.young;
    const spare = this.reuses ? gone.segments.filter(({ bytes }) => bytes.length === SEGMENT_MAX_BYTES) : [];
    // Keep no more segments than the last generation filled: the new one may need fewer.
    spare.push(...this.old.spare.splice(0));
    spare.length = Math.min(spare.length, this.old.segments.length);
    this.young = new Generation(this.old.epoch + 1, spare);
    this.ghosts.resize(this.old.rows);
    this.dropRecent();
  }

  /** With `refills`, the segments that had rows are kept for new ones. */
  clear(refills = false): void {
    this.dropRecent();
    const { epoch } = this.young;
    const gone = refills && this.reuses ? [...this.old.segments, ...this.young.segments] : [];
    const spare = gone.filter(({ bytes }) => bytes.length === SEGMENT_MAX_BYTES);
    this.old = new Generation(epoch + 1);
    this.young = new Generation(epoch + 2, spare);
  }

  // ──────────────────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Whether the key has a row. If so, `foundSlot` is its slot in the young generation, to which it may have been
   * copied.
   */
  private locate(hash: number, database: number, source: Uint8Array, start: number, end: number): boolean {
    const { young, old } = this;
    this.foundSlot = young.find(hash, database, source, start, end);
    if (this.foundSlot >= 0) return true;
    if (old.rows === 0) return false;
    const aged = old.find(hash, database, source, start, end);
    if (aged < 0) return false;
    this.moveUp(old.at(aged), hash, database);
    this.foundSlot = young.find(hash, database, source, start, end);
    return true;
  }

  /** Copies a row of the old generation into the young one. The old record goes with its generation. */
  private moveUp({ segment, at }: HeaderRow, hash: number, database: number): void {
    const { young } = this;
    const word = at >>> 2;
    const bytes = segment.words[word + RecordWord.end]! - at;
    const reference = young.reserve(bytes);
    const to = young.segments[reference >>> UNIT_BITS]!;
    const place = (reference & UNIT_MASK) * 8;
    copyWords(segment, at, bytes, to, place);
    const moved = place - at;
    const target = place >>> 2;
    const link = segment.words[word + RecordWord.older]!;
    // The link now begins in the young generation, so the low bit is set. A link out of the old generation is void.
    to.words[target + RecordWord.older] = (link & 1) === 0 && link !== 0 ? link | 1 : 0;
    for (const field of [RecordWord.valueAt, RecordWord.restAt, RecordWord.end])
      to.words[target + field]! += moved;
    this.join(young, hash, database, reference);
    this.count(bytes - RECORD_HEAD_BYTES, segment.doubles[(at >>> 3) + RecordDouble.sequence]!);
  }

  /** Leads a free slot of a generation to the first row of a key. */
  protected join(generation: Generation, hash: number, database: number, reference: number): void {
    generation.add(hash, database, reference);
  }

  private note(
    segment: Segment,
    at: number,
    database: number,
    keyBytes: number,
    valueAt: number,
    end: number,
  ): void {
    if (this.hasHeaders) noteRecord(segment, at, database, keyBytes, valueAt, end);
    else noteElement(segment, at, keyBytes, valueAt, end);
  }

  // The parts of a logical key by which its row is found here.

  private databaseIn(source: Buffer, keyStart: number): number {
    return this.hasHeaders ? getU32(source, keyStart + 1) : 0;
  }

  private hashIn(source: Buffer, keyStart: number, keyEnd: number): number {
    return (this.hasHeaders ? getU32(source, keyStart + 7) : keyHash(source, keyStart, keyEnd)) | 0;
  }

  private nameIn(keyStart: number): number {
    return this.hasHeaders ? keyStart + HEADER_KEY_PREFIX_BYTES : keyStart;
  }

  private count(bytes: number, sequence: number): void {
    const { budget } = this;
    budget.youngBytes += RECORD_HEAD_BYTES + bytes + SLOT_BYTES;
    this.noteSequence(sequence);
  }

  private noteSequence(sequence: number): void {
    const { budget } = this;
    if (sequence > budget.youngMaxSequence) budget.youngMaxSequence = sequence;
  }

  /** Writes a user key to `KEY_TEXT` and returns its length, or -1 if no row can have such a long key. */
  protected write(userKey: ByteString): number {
    const { length } = userKey;
    if (length > (this.hasHeaders ? MAX_KEY_BYTES : MAX_ROW_KEY_BYTES)) return -1;
    writeText(userKey, KEY_TEXT, 0);
    return length;
  }
}
