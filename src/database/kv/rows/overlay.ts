// The overlay holds the effects that are not yet applied and lays them over storage. A read takes the first answer on
// this path:
//
//     open batch  ──▶  sealed batches  ──▶  hot rows  ──▶  RocksDB
//     being filled     not applied          cache          applied rows
//     └─── found through one index, the RowCache ──┘       asked if the index has no row
//
// Batches are numbered by *sequence*. A read of the latest view sees all of them. A read of the committed view passes
// over the rows above `committedSequence`:
//
//     batch 1 … 7    batch 8, 9    batch 10         batch 11
//     applied        committed     sealed           open
//     └─── committed view ────┘
//     └──────────────── latest view ───────────────────────┘
//
// Example: RocksDB holds color = "red", and batch 10 deletes it. The index leads to the deletion, and from there to the
// row that DEL loaded:
//
//     color ──▶ 10: deleted ──older──▶ 0: "red"        sequence 0: loaded from storage
//
// - GET in the latest view finds no key. This reply is true only if batch 10 is committed, so it waits for that.
// - GET in the committed view answers "red" at once. Without the older row it would ask RocksDB, which still has "red".
// - When batch 10 is applied, RocksDB has no such row any more. The deletion stays in memory as a cached "no such key".
//
// The parts in overlay/ fill the index, keep the range deletions, and find the rows for scans.
import { RingQueue, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, databaseOfKey, headerKey, userKeyOfHeader } from "../../../storage/engine/index";
import type { Batch } from "../batches/batch";
import type { RowCache } from "./row-cache";
import type { HeaderRow } from "./header-row";
import { longValueOf } from "./element-table";
import type { RecordTable } from "./record-table";
import { LazyIndex } from "./overlay/lazy-index";
import { RangeDeletions } from "./overlay/range-deletions";

export class Overlay {
  committedSequence = 0;
  appliedSequence = 0;
  /** Rises with each `clear`. */
  leadershipsTotal = 0;
  /** Sealed batches that are not applied, oldest first. */
  private readonly unapplied = new RingQueue<Batch>();
  readonly ranges: RangeDeletions;
  private readonly index: LazyIndex;

  constructor(
    readonly cache: RowCache,
    public open: Batch,
  ) {
    this.ranges = new RangeDeletions(cache, this);
    this.index = new LazyIndex(cache, this.ranges, this);
  }

  /** The open batch was sealed, and `next` takes its place. */
  sealed(next: Batch): void {
    const batch = this.open;
    this.unapplied.push(batch);
    this.index.sealed(batch);
    this.open = next;
  }

  /** Batches up to `sequence` are applied: storage shows them. */
  applied(sequence: number): void {
    this.appliedSequence = sequence;
    this.cache.appliedSequence = sequence;
    for (let batch = this.unapplied.peek(); batch !== undefined; batch = this.unapplied.peek()) {
      if (batch.sequence > sequence) break;
      this.unapplied.shift();
      this.index.applied(batch);
    }
    this.index.limitBacklog();
    this.ranges.retire(sequence);
    this.cache.rotateWhenFull();
  }

  /** Leadership was lost: drops all effects that are not applied, and the cache. */
  clear(open: Batch): void {
    this.leadershipsTotal++;
    this.unapplied.clear();
    this.index.clear();
    this.ranges.clear();
    this.open = open;
    this.cache.appliedSequence = open.sequence - 1;
    this.committedSequence = this.cache.appliedSequence;
    this.appliedSequence = this.cache.appliedSequence;
    this.cache.clear(this.appliedSequence);
  }

  /** The header row in the latest or the committed view. undefined: storage has to be asked. */
  header(database: number, userKey: ByteString, committed: boolean): HeaderRow | undefined {
    this.indexAll();
    const { headers } = this.cache;
    const row =
      this.seen(headers, headers.findText(database, userKey), committed) ??
      headers.findRecentText(database, userKey);
    return this.ranges.isEmpty ? row : this.ranges.uncovered(row, headerKey(database, userKey), committed);
  }

  /** The same for the user key [start, end) of `source`. */
  headerOf(
    database: number,
    source: Buffer,
    start: number,
    end: number,
    committed: boolean,
  ): HeaderRow | undefined {
    this.indexAll();
    const { headers } = this.cache;
    const row =
      this.seen(headers, headers.find(database, source, start, end), committed) ??
      headers.findRecent(database, source, start, end);
    if (this.ranges.isEmpty) return row;
    return this.ranges.uncovered(row, headerKey(database, textOf(source, start, end)), committed);
  }

  /** The newest version that the view shows, beginning with `row`. */
  private seen(table: RecordTable, row: HeaderRow | undefined, committed: boolean): HeaderRow | undefined {
    if (committed) while (row !== undefined && row.sequence > this.committedSequence) row = table.older(row);
    return row;
  }

  /** The same for any other row. Use `valueOf` for its value. */
  element(key: ByteString, committed: boolean): HeaderRow | undefined {
    this.indexAll();
    const { elements } = this.cache;
    const row = this.seen(elements, elements.findText(0, key), committed) ?? elements.findRecentText(0, key);
    return this.ranges.isEmpty ? row : this.ranges.uncovered(row, key, committed);
  }

  /** The value of a row as storage holds it. null if the row is deleted. */
  valueOf(row: HeaderRow): ByteString | null {
    const place = longValueOf(row);
    if (place === undefined) return row.value;
    return this.batchOf(row).bytes.toString("latin1", place.start, place.end);
  }

  /** The same as a view, for a row that is not a header. */
  bytesOf(row: HeaderRow): Buffer | null {
    const place = longValueOf(row);
    if (place === undefined) return row.elementBytes ?? null;
    return this.batchOf(row).bytes.subarray(place.start, place.end);
  }

  /** The batch of a row that is not applied. */
  private batchOf({ sequence }: HeaderRow): Batch {
    const { open, unapplied } = this;
    return sequence === open.sequence ? open : unapplied.at(sequence - unapplied.peek()!.sequence)!;
  }

  /** Whether storage alone could give a wrong answer: the key has a row here, or a range deletion covers it. */
  knows(key: ByteString): boolean {
    this.indexAll();
    const { headers, elements } = this.cache;
    const row =
      key.charCodeAt(0) === Space.header
        ? headers.findText(databaseOfKey(key), userKeyOfHeader(key))
        : elements.findText(0, key);
    return row !== undefined || this.ranges.hides(key, false);
  }

  /** The number of batches that are not applied, with the open one. */
  get batchCount(): number {
    return this.unapplied.length + 1;
  }

  /** One of these batches, the oldest first. */
  batchAt(position: number): Batch {
    return position === this.unapplied.length ? this.open : this.unapplied.at(position)!;
  }

  get backlogBytes(): number {
    return this.index.backlogBytes;
  }

  /** The operations that storage has not applied yet. A scan may have to sort all of them. */
  get operationCount(): number {
    let count = this.open.operationCount;
    for (let i = 0; i < this.unapplied.length; i++) count += this.unapplied.at(i)!.operationCount;
    return count;
  }

  /** The last batch that has effects so far. */
  get newestSequence(): number {
    return this.open.isEmpty ? this.open.sequence - 1 : this.open.sequence;
  }

  /** Takes back the operations of the open batch after the mark. */
  rollback(markLength: number, markCount: number): void {
    const { open } = this;
    if (open.indexedLength > markLength) this.index.undo(open, markLength, markCount);
    open.truncate(markLength, markCount);
  }

  /** Indexes the operations of all batches, so that the index is complete. Every read needs this first. */
  indexAll(): void {
    const open = this.open;
    if (open.indexedLength !== open.length || this.index.isBehind) this.index.catchUp(open);
  }
}
