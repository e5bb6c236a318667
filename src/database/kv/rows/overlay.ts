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
// The index is lazy. Operations are indexed from the bytes of their batch, and only when a command has to read. So a
// load of blind writes, such as SETs, never pays for the index.
//
// A batch may therefore be applied before it is indexed. Until then the cache does not know its rows and may still have
// older ones. So such batches are kept until the next read indexes them. If too many are waiting, they are indexed without a
// read, or dropped together with the whole cache. Nothing is lost, because RocksDB has all this data.
//
// Range deletions are kept as ranges, not as rows. `order` numbers all indexed rows and range deletions as they take
// effect, so a range deletion hides exactly the rows with a lower order. Rows from storage have order 0: every range
// deletion that is not applied hides them.
import { RingQueue, prefixEnd, textOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  databaseOfKey,
  elementPrefixLength,
  headerKey,
  isPlainRow,
  u32String,
  userKeyOfHeader,
} from "../../../storage/engine/index";
import type { Batch } from "../batches/batch";
import type { RowCache } from "./row-cache";
import { HeaderRow } from "./header-row";
import { longValueOf } from "./element-table";
import type { RecordTable } from "./record-table";
import { overlaps } from "../values/run-table";

/** Limits for the applied batches that wait for the index. */
const BACKLOG_MAX_OPERATIONS = 4096;
const BACKLOG_MAX_BYTES = 8 * 1024 * 1024;
/** While the cache has room, the backlog will be indexed anyway. Small steps keep clients from waiting for it. */
const BACKLOG_STEP_BYTES = 256 * 1024;
/** A longer value of an element is not copied out of its batch, and not cached. */
const LONG_VALUE_BYTES = 4096;

/** A page of a hash or set takes about this many changed rows at most. */
const MAX_ROWS_A_PAGE = 20_000;

interface RangeDeletion {
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly sequence: number;
  readonly order: number;
  /** Nobody will ask for these rows again. */
  readonly isGarbage: boolean;
}

/** A row that takes the place of storage's row. It may be applied already: then it comes from the cache. */
export interface OverlayRow {
  readonly key: ByteString;
  /** The batch that wrote it. 0 if it was loaded from storage. */
  readonly sequence: number;
  /** null if the key is deleted. */
  readonly value: ByteString | null;
}

export class Overlay {
  committedSequence = 0;
  appliedSequence = 0;
  /** Rises with each `clear`. */
  leadershipsTotal = 0;
  /** Sealed batches that are not applied, oldest first. */
  private readonly unapplied = new RingQueue<Batch>();
  /** Sealed batches that are not indexed to their end, oldest first. Some may be applied. */
  private readonly unindexed = new RingQueue<Batch>();
  private backlogOperations = 0;
  /** Size of the buffers that applied batches keep while they wait for the index. */
  backlogBytes = 0;
  /** Writes that were counted in a backlog since a command has read something new. */
  private writesWithoutRead = 0;
  /** The size of the cache before these writes. */
  private rowsAtRead = 0;
  private ranges: RangeDeletion[] = [];
  private order = 0;

  constructor(
    readonly cache: RowCache,
    public open: Batch,
  ) {}

  /** The open batch was sealed, and `next` takes its place. */
  sealed(next: Batch): void {
    const batch = this.open;
    this.unapplied.push(batch);
    if (batch.indexedLength !== batch.length || this.unindexed.length > 0) this.unindexed.push(batch);
    this.open = next;
  }

  /** Batches up to `sequence` are applied: storage shows them. */
  applied(sequence: number): void {
    this.appliedSequence = sequence;
    this.cache.appliedSequence = sequence;
    for (let batch = this.unapplied.peek(); batch !== undefined; batch = this.unapplied.peek()) {
      if (batch.sequence > sequence) break;
      this.unapplied.shift();
      if (batch.longElements.length > 0) {
        for (const key of batch.longElements) {
          this.cache.elements.forget(key, batch.sequence);
          this.cache.whole.forget(key);
        }
        this.cache.forgot(batch.sequence);
      }
      const first = this.unindexed.peek();
      if (first === undefined || batch.sequence < first.sequence) continue;
      this.backlogOperations += batch.operationCount;
      this.backlogBytes += batch.bytes.length;
    }
    const maxBytes = this.cache.hasRoom ? BACKLOG_STEP_BYTES : BACKLOG_MAX_BYTES;
    if (this.backlogOperations > BACKLOG_MAX_OPERATIONS || this.backlogBytes > maxBytes) this.limitBacklog();
    if (this.ranges.length > 0) this.retireRanges();
    this.cache.rotateWhenFull();
  }

  /** Leadership was lost: drops all effects that are not applied, and the cache. */
  clear(open: Batch): void {
    this.leadershipsTotal++;
    this.unapplied.clear();
    this.unindexed.clear();
    this.backlogOperations = 0;
    this.backlogBytes = 0;
    this.ranges = [];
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
    return this.ranges.length === 0 ? row : this.uncovered(row, headerKey(database, userKey), committed);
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
    if (this.ranges.length === 0) return row;
    return this.uncovered(row, headerKey(database, textOf(source, start, end)), committed);
  }

  /** The newest version that the view shows, beginning with `row`. */
  private seen(table: RecordTable, row: HeaderRow | undefined, committed: boolean): HeaderRow | undefined {
    if (committed) while (row !== undefined && row.sequence > this.committedSequence) row = table.older(row);
    return row;
  }

  /** Returns the row, or an absent one if a range deletion hides it. */
  private uncovered(row: HeaderRow | undefined, key: ByteString, committed: boolean): HeaderRow | undefined {
    if (row?.type === 0) return row;
    const range = this.covering(key, committed, row === undefined ? 0 : row.order);
    return range === undefined ? row : HeaderRow.absent(range.sequence, range.order);
  }

  /** The same for any other row. Use `valueOf` for its value. */
  element(key: ByteString, committed: boolean): HeaderRow | undefined {
    this.indexAll();
    const { elements } = this.cache;
    const row = this.seen(elements, elements.findText(0, key), committed) ?? elements.findRecentText(0, key);
    return this.ranges.length === 0 ? row : this.uncovered(row, key, committed);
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
    return row !== undefined || (this.ranges.length > 0 && this.covering(key, false, 0) !== undefined);
  }

  /** The last range deletion in the view that covers the key and took effect after `order`. */
  private covering(key: ByteString, committed: boolean, order: number): RangeDeletion | undefined {
    let found: RangeDeletion | undefined;
    for (const range of this.ranges) {
      if (range.order <= order || (committed && range.sequence > this.committedSequence)) continue;
      if (key >= range.lower && key < range.upper) found = range;
    }
    return found;
  }

  /**
   * The rows that take the place of storage's rows in [lower, upper), in key order. All other keys are as storage has
   * them, unless `hides` is true for them. Only batches that are not applied can have such rows, so the cost does not
   * depend on the number of cached rows.
   */
  rowsIn(lower: ByteString, upper: ByteString, committed: boolean): OverlayRow[] {
    this.indexAll();
    const keys = new Set<ByteString>();
    const collection = collectionOf(lower, upper);
    for (let i = 0; i <= this.unapplied.length; i++) {
      const batch = i === this.unapplied.length ? this.open : this.unapplied.at(i)!;
      if (collection !== undefined) batch.changed.collect(lower, upper, collection.length, keys);
      else if (isPlainRow(lower)) batch.changed.collectPlain(lower, upper, keys);
      else collectKeys(batch, lower, upper, keys);
    }
    const rows: OverlayRow[] = [];
    for (const key of [...keys].sort(compareBytes)) {
      if (key.charCodeAt(0) === Space.header) {
        const header = this.header(databaseOfKey(key), userKeyOfHeader(key), committed);
        if (header === undefined) continue;
        rows.push({ key, sequence: header.sequence, value: header.value });
      } else {
        const row = this.element(key, committed);
        if (row !== undefined) rows.push({ key, sequence: row.sequence, value: this.valueOf(row) });
      }
    }
    return rows;
  }

  /**
   * Where a page of [lower, upper) must end, so that `rowsIn` does not stop the node after a huge HSET or SADD. Undefined if it need not
   * end early. Only sub-keys that begin with a hash are spread evenly enough to be divided.
   */
  earlyEnd(lower: ByteString, upper: ByteString): ByteString | undefined {
    const prefix = this.operationCount > MAX_ROWS_A_PAGE ? collectionOf(lower, upper) : undefined;
    if (prefix === undefined) return undefined;
    const first = lower.length > prefix.length ? lower.charCodeAt(prefix.length) : 0;
    const last = upper.startsWith(prefix) ? upper.charCodeAt(prefix.length) : 0xff;
    if (last - first < 2) return undefined;
    this.indexAll();
    const counts = new Uint32Array(256);
    for (let i = 0; i < this.unapplied.length; i++) this.unapplied.at(i)!.changed.countByByte(prefix, counts);
    this.open.changed.countByByte(prefix, counts);
    if (counts.includes(0)) return undefined;
    for (let byte = first, rows = 0; byte + 1 < last; byte++) {
      rows += counts[byte]!;
      if (rows >= MAX_ROWS_A_PAGE) return prefix + u32String((byte + 1) * 2 ** 24);
    }
    return undefined;
  }

  /** Whether a range deletion in the view hides storage's row. Only for keys that `rowsIn` did not return. */
  hides(key: ByteString, committed: boolean): boolean {
    return this.ranges.length > 0 && this.covering(key, committed, 0) !== undefined;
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

  /** Whether a range deletion that is not applied may cover rows of the collection with this prefix. */
  deletesRangeOf(prefix: ByteString): boolean {
    return this.ranges.some(({ lower, upper }) => overlaps(prefix, lower, upper));
  }

  get hasRanges(): boolean {
    return this.ranges.length > 0;
  }

  /** The last batch with a range deletion that is not applied. 0 if there is none. */
  get rangesSequence(): number {
    return this.ranges.length === 0 ? 0 : this.ranges[this.ranges.length - 1]!.sequence;
  }

  /** Takes back the operations of the open batch after the mark. */
  rollback(markLength: number, markCount: number): void {
    const batch = this.open;
    if (batch.indexedLength > markLength) {
      const reader = new OperationReader(
        batch.bytes,
        markLength,
        batch.indexedLength,
        batch.indexedCount - markCount,
      );
      const undone: { tag: number; keyStart: number; keyEnd: number }[] = [];
      while (reader.next()) {
        const { tag, keyStart, keyEnd } = reader;
        undone.push({ tag, keyStart, keyEnd });
      }
      for (const { tag, keyStart, keyEnd } of undone.reverse()) {
        if (tag === OperationTag.deleteRange) this.ranges.pop();
        else this.tableOf(batch.bytes[keyStart]!).undo(batch.bytes, keyStart, keyEnd);
      }
      batch.indexedLength = markLength;
      batch.indexedCount = markCount;
    }
    batch.truncate(markLength, markCount);
  }

  private tableOf(space: number): RecordTable {
    return space === Space.header ? this.cache.headers : this.cache.elements;
  }

  /** Indexes the operations of all batches, so that the index is complete. Every read needs this first. */
  indexAll(): void {
    const open = this.open;
    if (open.indexedLength === open.length && this.unindexed.length === 0) return;
    this.writesWithoutRead = 0;
    this.indexBacklog();
    this.indexBatch(open);
  }

  private indexBacklog(): void {
    for (let batch = this.unindexed.shift(); batch !== undefined; batch = this.unindexed.shift()) {
      this.indexBatch(batch);
    }
    this.backlogOperations = 0;
    this.backlogBytes = 0;
  }

  private indexBatch(batch: Batch): void {
    if (batch.indexedLength === batch.length) return;
    const { bytes: buffer, sequence } = batch;
    const reader = new OperationReader(
      buffer,
      batch.indexedLength,
      batch.length,
      batch.operationCount - batch.indexedCount,
    );
    while (reader.next()) {
      const { tag, keyStart, keyEnd } = reader;
      const order = ++this.order;
      if (tag === OperationTag.deleteRange) {
        const lower = buffer.toString("latin1", keyStart, keyEnd);
        const upper = buffer.toString("latin1", reader.valueStart, reader.valueEnd);
        this.ranges.push({ lower, upper, sequence, order, isGarbage: batch.garbage?.has(lower) === true });
        this.cache.runs.deleted(lower, upper, collectionOf(lower, upper) !== undefined);
        continue;
      }
      const { valueStart, valueEnd } = reader;
      const isHeader = buffer[keyStart] === Space.header;
      if (!isHeader) this.cache.runs.changed(buffer, keyStart, keyEnd, sequence);
      if (!isHeader && valueEnd - valueStart > LONG_VALUE_BYTES) {
        this.indexLong(batch, keyStart, keyEnd, valueStart, valueEnd, order);
        continue;
      }
      (isHeader ? this.cache.headers : this.cache.elements).indexed(
        batch,
        keyStart,
        keyEnd,
        valueStart,
        valueEnd,
        sequence,
        order,
        this.committedSequence,
      );
    }
    batch.indexedLength = batch.length;
    batch.indexedCount = batch.operationCount;
    // If the batch is applied, storage has deleted the rows under its range deletions already.
    if (sequence <= this.appliedSequence && this.ranges.length > 0) this.retireRanges();
  }

  private indexLong(
    batch: Batch,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
    order: number,
  ): void {
    const { sequence, bytes } = batch;
    const { elements } = this.cache;
    const key = textOf(bytes, keyStart, keyEnd);
    if (sequence <= this.appliedSequence) {
      // Storage has the new value, and the row in memory is older.
      elements.delete(key);
      this.cache.whole.forget(key);
      this.cache.forgot(sequence);
      return;
    }
    const { committedSequence } = this;
    elements.indexedLong(bytes, keyStart, keyEnd, valueStart, valueEnd, sequence, order, committedSequence);
    batch.longElements.push(key);
  }

  /**
   * No command has read for thousands of writes. They are indexed while there is room, so that they need not be read from
   * storage later. Without room, the cache is kept for as many writes as it had rows. Example: 5,000 writes do not cost a
   * million cached rows. But a client that writes ten million rows does not always pay for a cache that nobody reads.
   */
  private limitBacklog(): void {
    if (this.writesWithoutRead === 0) this.rowsAtRead = this.cache.rows;
    this.writesWithoutRead += this.backlogOperations;
    if (this.cache.hasRoom || this.writesWithoutRead <= this.rowsAtRead) this.indexBacklog();
    else this.dropBacklog();
  }

  private dropBacklog(): void {
    this.writesWithoutRead = 0;
    let last = 0;
    for (let batch = this.unindexed.peek(); batch !== undefined; batch = this.unindexed.peek()) {
      if (batch.sequence > this.appliedSequence) break;
      last = batch.sequence;
      this.unindexed.shift();
    }
    this.backlogOperations = 0;
    this.backlogBytes = 0;
    // Batches are indexed in order. An applied batch was not indexed yet, so no later batch is either. The cache
    // therefore holds only applied rows and may be dropped. The same holds for the range deletions.
    this.ranges = [];
    this.cache.clear(last);
  }

  /**
   * Storage has deleted the rows under applied range deletions. This deletes them from memory, too. Garbage stays until its
   * generation is dropped: visiting a million rows takes more than a second, and the node would lose its leadership.
   */
  private retireRanges(): void {
    const retired = this.ranges.filter((range) => range.sequence <= this.appliedSequence);
    if (retired.length === 0) return;
    this.ranges = this.ranges.filter((range) => range.sequence > this.appliedSequence);
    this.cache.forgot(retired[retired.length - 1]!.sequence);
    const { headers, elements } = this.cache;
    for (const range of retired) {
      if (range.isGarbage) continue;
      const collection = collectionOf(range.lower, range.upper);
      if (collection !== undefined) {
        elements.retainWithin(collection, (row) => survives(elements, row, row.userKey, range));
        continue;
      }
      elements.retain((row) => survives(elements, row, row.userKey, range));
      if (range.lower.charCodeAt(0) !== Space.header) continue;
      headers.retain((row) => survives(headers, row, headerKey(row.database, row.userKey), range));
    }
  }
}

/** The prefix of the collection in which all of [lower, upper) lies. Undefined if there is no such collection. */
function collectionOf(lower: ByteString, upper: ByteString): ByteString | undefined {
  const prefix = lower.slice(0, elementPrefixLength(lower));
  const end = prefix === "" ? undefined : prefixEnd(prefix);
  return end !== undefined && upper <= end ? prefix : undefined;
}

/** Whether a row stays in memory when a range deletion is applied. Only its versions from before the deletion go. */
function survives(table: RecordTable, row: HeaderRow, key: ByteString, range: RangeDeletion): boolean {
  if (key < range.lower || key >= range.upper) return true;
  if (row.order < range.order) return false;
  table.forgetBefore(row, range.order);
  return true;
}

/** Compares by char code, which is byte order for ByteStrings. */
export function compareBytes(a: ByteString, b: ByteString): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function collectKeys(batch: Batch, lower: ByteString, upper: ByteString, keys: Set<ByteString>): void {
  const reader = new OperationReader(batch.bytes, PAYLOAD_HEADER_BYTES, batch.length, batch.operationCount);
  while (reader.next()) {
    if (reader.tag === OperationTag.deleteRange) continue;
    const key = batch.bytes.toString("latin1", reader.keyStart, reader.keyEnd);
    if (key >= lower && key < upper) keys.add(key);
  }
}
