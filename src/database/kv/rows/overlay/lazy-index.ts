// Fills the index of the overlay. Operations are indexed from the bytes of their batch, and only when a command has to read. So a
// load of blind writes, such as SETs, never pays for the index.
//
// A batch may therefore be applied before it is indexed. Until then the cache does not know its rows and may still have
// older ones. So such batches are kept until the next read indexes them. If too many are waiting, they are indexed without a
// read, or dropped together with the whole cache. Nothing is lost, because RocksDB has all this data.
import { RingQueue, textOf } from "../../../../base/primitives/index";
import { OperationReader, OperationTag, Space } from "../../../../storage/engine/index";
import type { Batch } from "../../batches/batch";
import type { RowCache } from "../row-cache";
import type { RecordTable } from "../record-table";
import type { RangeDeletions } from "./range-deletions";

/** Limits for the applied batches that wait for the index. */
const BACKLOG_MAX_OPERATIONS = 4096;
const BACKLOG_MAX_BYTES = 8 * 1024 * 1024;
/** While the cache has room, the backlog will be indexed anyway. Small steps keep clients from waiting for it. */
const BACKLOG_STEP_BYTES = 256 * 1024;
/** A longer value of an element is not copied out of its batch, and not cached. */
const LONG_VALUE_BYTES = 4096;

export class LazyIndex {
  /** Sealed batches that are not indexed to their end, oldest first. Some may be applied. */
  private readonly unindexed = new RingQueue<Batch>();
  private backlogOperations = 0;
  /** Size of the buffers that applied batches keep while they wait for the index. */
  backlogBytes = 0;
  /** Writes that were counted in a backlog since a command has read something new. */
  private writesWithoutRead = 0;
  /** The size of the cache before these writes. */
  private rowsAtRead = 0;
  private order = 0;

  constructor(
    private readonly cache: RowCache,
    private readonly ranges: RangeDeletions,
    private readonly progress: { readonly committedSequence: number; readonly appliedSequence: number },
  ) {}

  /** Whether sealed batches wait for the index. */
  get isBehind(): boolean {
    return this.unindexed.length > 0;
  }

  sealed(batch: Batch): void {
    if (batch.indexedLength !== batch.length || this.unindexed.length > 0) this.unindexed.push(batch);
  }

  /** The long values of the batch leave memory with it. If it is not indexed yet, it joins the backlog. */
  applied(batch: Batch): void {
    if (batch.longElements.length > 0) {
      for (const key of batch.longElements) {
        this.cache.elements.forget(key, batch.sequence);
        this.cache.whole.forget(key);
      }
      this.cache.forgot(batch.sequence);
    }
    const first = this.unindexed.peek();
    if (first === undefined || batch.sequence < first.sequence) return;
    this.backlogOperations += batch.operationCount;
    this.backlogBytes += batch.bytes.length;
  }

  clear(): void {
    this.unindexed.clear();
    this.backlogOperations = 0;
    this.backlogBytes = 0;
  }

  /** A command has to read. Indexes all sealed batches, and then the open one. */
  catchUp(open: Batch): void {
    this.writesWithoutRead = 0;
    this.indexBacklog();
    this.indexBatch(open);
  }

  /** Takes the operations after the mark out of the index. */
  undo(batch: Batch, markLength: number, markCount: number): void {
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
      if (tag === OperationTag.deleteRange) this.ranges.undoLast();
      else this.tableOf(batch.bytes[keyStart]!).undo(batch.bytes, keyStart, keyEnd);
    }
    batch.indexedLength = markLength;
    batch.indexedCount = markCount;
  }

  private tableOf(space: number): RecordTable {
    return space === Space.header ? this.cache.headers : this.cache.elements;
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
        this.ranges.add({ lower, upper, sequence, order, isGarbage: batch.garbage?.has(lower) === true });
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
        this.progress.committedSequence,
      );
    }
    batch.indexedLength = batch.length;
    batch.indexedCount = batch.operationCount;
    // If the batch is applied, storage has deleted the rows under its range deletions already.
    if (sequence <= this.progress.appliedSequence) this.ranges.retire(this.progress.appliedSequence);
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
    if (sequence <= this.progress.appliedSequence) {
      // Storage has the new value, and the row in memory is older.
      elements.delete(key);
      this.cache.whole.forget(key);
      this.cache.forgot(sequence);
      return;
    }
    const { committedSequence } = this.progress;
    elements.indexedLong(bytes, keyStart, keyEnd, valueStart, valueEnd, sequence, order, committedSequence);
    batch.longElements.push(key);
  }

  /**
   * Acts if no command has read for thousands of writes. They are indexed while there is room, so that they need not be read from
   * storage later. Without room, the cache is kept for as many writes as it had rows. Example: 5,000 writes do not cost a
   * million cached rows. But a client that writes ten million rows does not always pay for a cache that nobody reads.
   */
  limitBacklog(): void {
    const maxBytes = this.cache.hasRoom ? BACKLOG_STEP_BYTES : BACKLOG_MAX_BYTES;
    if (this.backlogOperations <= BACKLOG_MAX_OPERATIONS && this.backlogBytes <= maxBytes) return;
    if (this.writesWithoutRead === 0) this.rowsAtRead = this.cache.rows;
    this.writesWithoutRead += this.backlogOperations;
    if (this.cache.hasRoom || this.writesWithoutRead <= this.rowsAtRead) this.indexBacklog();
    else this.dropBacklog();
  }

  private dropBacklog(): void {
    this.writesWithoutRead = 0;
    let last = 0;
    for (let batch = this.unindexed.peek(); batch !== undefined; batch = this.unindexed.peek()) {
      if (batch.sequence > this.progress.appliedSequence) break;
      last = batch.sequence;
      this.unindexed.shift();
    }
    this.backlogOperations = 0;
    this.backlogBytes = 0;
    // Batches are indexed in order. An applied batch was not indexed yet, so no later batch is either. The cache
    // therefore holds only applied rows and may be dropped. The same holds for the range deletions.
    this.ranges.clear();
    // Blind writes may cause this every second. New segments would pile up until a full collection.
    this.cache.clear(last, true);
  }
}
