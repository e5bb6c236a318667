// The rows in memory that are not headers: elements of collections, chunks of strings, and a few others. A row is found by
// its whole logical key. record-table.ts has the structure.
//
// A long value stays in the buffer of its batch, and the record only says where. Otherwise the chunks of long strings would
// drive all other rows out of memory. The row is forgotten when the batch is applied.
//
// When a range of a collection is deleted, such as a stream's consumer group, its rows have to go. So the records of a
// generation also form lists, in which those of one collection are together. There are a few thousand lists, and a record
// belongs to the one that the hash of its key and the version name:
//
//   lists     17 ───▶ "tags" "a" ───▶ "tags" "c" ───▶ "other" "x" ───▶ "tags" "b"
import { copyBytes, getU32, keyHash, putU32 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  Space,
  VERSION_BYTES,
} from "../../../storage/engine/index";
import type { ReadTier } from "../../../storage/engine/index";
import { KEY_TEXT, UNIT_BITS, UNIT_MASK } from "./generation";
import type { Generation } from "./generation";
import { RECORD_HEAD_BYTES, RecordWord } from "./header-row";
import type { HeaderRow } from "./header-row";
import type { RowReader } from "./header-table";
import { KEY, RecordTable } from "./record-table";
import type { RowBudget } from "./record-table";

/** The type of a row whose value is in the buffer of its batch. */
const LONG = 2;
/** Longer rows from storage are not kept here. They remain in the block cache. */
const LOADED_MAX_BYTES = 128 * 1024;
const LIST_BITS = 12;

export class ElementTable extends RecordTable {
  constructor(budget: RowBudget) {
    super(budget, false);
  }

  /** Keeps a row that storage has returned, for a key without a committed row here. null: there is no such row. */
  keep(key: ByteString, value: ByteString | null): void {
    const bytes = key.length + (value === null ? 0 : value.length);
    if (bytes <= LOADED_MAX_BYTES) this.loaded(0, key, value);
  }

  /**
   * Reads a long row from storage, which writes it directly into its record. Only for a key without a row in the view. Returns undefined
   * unless the row is in memory and has this length.
   */
  readLong(
    storage: RowReader,
    group: number,
    tier: ReadTier,
    key: ByteString,
    valueBytes: number,
  ): HeaderRow | undefined {
    if (key.length + valueBytes > LOADED_MAX_BYTES) return undefined;
    const keyBytes = this.write(key);
    const hash = hashOf(keyBytes);
    const generation = this.generationFor(hash, 0, KEY_TEXT, 0, keyBytes);
    const reference = generation.reserve(RECORD_HEAD_BYTES + keyBytes + valueBytes);
    const { bytes } = generation.segments[reference >>> UNIT_BITS]!;
    const keyAt = (reference & UNIT_MASK) * 8 + RECORD_HEAD_BYTES;
    copyBytes(KEY_TEXT, 0, keyBytes, bytes, keyAt);
    if (storage.getBehind(group, bytes, keyAt, keyAt + keyBytes, tier) === valueBytes)
      return this.add(generation, reference, hash, 0, keyBytes, valueBytes);
    generation.cut(reference, 0);
    return undefined;
  }

  /** Like `indexed`, for a put whose value stays in the buffer of its batch at [valueStart, valueEnd). */
  indexedLong(
    source: Buffer,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    sequence: number,
    order: number,
    committedSequence: number,
  ): void {
    const end = keyEnd - keyStart;
    copyBytes(source, keyStart, end, KEY_TEXT, 0);
    // As in a batch, a byte stands between key and value.
    const placeAt = end + 1;
    putU32(KEY_TEXT, placeAt, valueStart);
    putU32(KEY_TEXT, placeAt + 4, valueEnd);
    this.indexed(KEY, 0, end, placeAt, placeAt + 8, sequence, order, committedSequence);
    const { segment, at } = this.find(0, KEY_TEXT, 0, end)!;
    segment.words[(at >>> 2) + RecordWord.kind] = LONG;
  }

  /** Forgets the row that an applied batch wrote, and the versions below it. Newer versions stay. */
  forget(key: ByteString, sequence: number): void {
    let newer = this.findText(0, key);
    if (newer === undefined || newer.sequence <= sequence) return this.delete(key);
    this.removeFrom(this.recent, key);
    for (
      let next = this.older(newer);
      next !== undefined && next.sequence > sequence;
      next = this.older(newer)
    ) {
      newer = next;
    }
    newer.segment.words[(newer.at >>> 2) + RecordWord.older] = 0;
  }

  /** Forgets all versions of a row. */
  delete(key: ByteString): void {
    for (const generation of [this.young, this.old, this.recent]) this.removeFrom(generation, key);
  }

  private removeFrom(generation: Generation, key: ByteString): void {
    const end = this.write(key);
    const slot = generation.find(hashOf(end), 0, KEY_TEXT, 0, end);
    if (slot >= 0) generation.remove(slot);
  }

  /** Does the same as `retain`, for the rows of one collection. Visits hardly any others. */
  retainWithin(prefix: ByteString, keep: (row: HeaderRow) => boolean): void {
    this.dropRecent();
    const list = listOf(KEY_TEXT, 0, this.write(prefix));
    for (const generation of [this.young, this.old]) {
      for (let reference = generation.lists[list] ?? 0; reference !== 0;) {
        const { segment, at, userKey } = generation.rowOf(reference);
        reference = segment.words[(at >>> 2) + RecordWord.restAt]!;
        if (!userKey.startsWith(prefix)) continue;
        const end = this.write(userKey);
        const slot = generation.find(hashOf(end), 0, KEY_TEXT, 0, end);
        if (slot >= 0 && !keep(generation.at(slot))) generation.remove(slot);
      }
    }
  }

  protected override join(generation: Generation, hash: number, database: number, reference: number): void {
    super.join(generation, hash, database, reference);
    if (generation === this.recent) return;
    if (generation.lists.length === 0) generation.lists = new Int32Array(1 << LIST_BITS);
    const { bytes, words } = generation.segments[reference >>> UNIT_BITS]!;
    const at = (reference & UNIT_MASK) * 8;
    const keyAt = at + RECORD_HEAD_BYTES;
    const list = listOf(bytes, keyAt, keyAt + words[(at >>> 2) + RecordWord.keyBytes]!);
    words[(at >>> 2) + RecordWord.restAt] = generation.lists[list]!;
    generation.lists[list] = reference;
  }
}

/** The hash of the key that stands in `KEY_TEXT`. */
function hashOf(end: number): number {
  return keyHash(KEY_TEXT, 0, end) | 0;
}

/** The list of a key, or of the prefix that all keys of a collection share. */
function listOf(source: Buffer, start: number, end: number): number {
  if (source[start] !== Space.element || end - start < ELEMENT_KEY_PREFIX_BYTES) return 0;
  const keyBytes = getU32(source, start + HEADER_KEY_PREFIX_BYTES);
  const versionEnd = start + ELEMENT_KEY_PREFIX_BYTES + keyBytes + VERSION_BYTES;
  if (versionEnd > end) return 0;
  const hash = getU32(source, start + 7) ^ getU32(source, versionEnd - 4);
  return Math.imul(hash, 0x9e37_79b1) >>> (32 - LIST_BITS);
}

/** Where the value of a long row is in the buffer of its batch; undefined for any other row. */
export function longValueOf({
  type,
  bytes,
  segment,
  at,
}: HeaderRow): { start: number; end: number } | undefined {
  if (type !== LONG) return undefined;
  const valueAt = segment.words[(at >>> 2) + RecordWord.valueAt]!;
  return { start: getU32(bytes, valueAt), end: getU32(bytes, valueAt + 4) };
}
