// The changes of one group that one feed has not delivered yet, on the group's leader. They are logged in the batch of their commands,
// so a change is in the outbox if and only if it is committed. All changes of a batch share a record.
//
//   0 ········ delivered and deleted ········ start ──── records ──── end ── open: not in a row yet
import type { ByteString } from "../../../base/primitives/index";
import type { KeyChange } from "./changes";
import type { EntryEncoder } from "./entry-encoder";
import type { Feed } from "./feed-list";
import { HEAD, decodeRecord, encodeRecord, headKey, recordKey } from "./outbox-rows";
import type { RecordBody } from "./outbox-rows";

/** Open entries become a record when they have this size. */
const RECORD_BYTES = 64 * 1024;
/** One step of a search reads this much. */
const SEARCH_PAGE = { rows: 256, bytes: 512 * 1024 } as const;

/** The positions that a search has yet to read. */
export interface OutboxRange {
  readonly from: number;
  readonly to: number;
}

export type BarrierFinding = "present" | "absent" | OutboxRange;

export interface OutboxScope {
  /** The open batch. */
  readonly rows: { put(key: ByteString, value: ByteString): void };
  /** Hears of each record that joins it. */
  readonly onRecord?: ((outbox: Outbox, position: number, record: ByteString) => void) | undefined;
  /** The group's time. */
  readonly nowMs: number;
}

export class Outbox {
  start = 0;
  end = 0;
  /** Changes are dropped. A gap follows them when there is room again. */
  isOverflowing = false;
  /** The feed was deleted, or this node does not lead any more. */
  isOver = false;
  /** The time of the oldest record, or a little less. */
  oldestMs: number;
  private open = "";
  private isHeadChanged = false;

  constructor(
    public feed: Feed,
    private readonly scope: OutboxScope,
    head: ByteString | null,
  ) {
    if (head !== null) Object.assign(this, HEAD.decode(head));
    this.oldestMs = scope.nowMs;
  }

  get bytes(): number {
    return this.end - this.start;
  }

  /** Whether it has a record that no other group has: each of them has a copy of a barrier. A row that is not stored yet may be one. */
  hasOwnRecord(stored: (key: ByteString) => ByteString | null | symbol): boolean {
    for (let position = this.start; position < this.end;) {
      const row = stored(recordKey(this.feed.id, position));
      if (typeof row !== "string" || decodeRecord(row).kind !== "barrier") return true;
      position += row.length;
    }
    return false;
  }

  /** One step of the search for a barrier. It also ends at a row that is not stored yet. */
  findBarrier(
    name: ByteString,
    stored: (key: ByteString) => ByteString | null,
    { from, to }: OutboxRange = { from: this.start, to: this.end },
  ): BarrierFinding {
    const first = Math.max(from, this.start);
    // An earlier leader may have counted records that were never committed.
    const end = Math.min(to, this.end);
    for (let position = first, rows = 0; position < end; rows++) {
      const isSpent = rows === SEARCH_PAGE.rows || position - first >= SEARCH_PAGE.bytes;
      const row = isSpent ? null : stored(recordKey(this.feed.id, position));
      if (row === null) return { from: position, to };
      const record = decodeRecord(row);
      if (record.kind === "barrier" && record.name === name) return "present";
      position += row.length;
    }
    return "absent";
  }

  add(change: KeyChange, encoder: EntryEncoder): void {
    if (this.isOverflowing) return;
    const { valueBytes } = this.feed.definition;
    this.open += encoder.encode(change, valueBytes > 0 && (change.value?.length ?? Infinity) <= valueBytes);
    if (this.open.length >= RECORD_BYTES) this.closeEntries();
  }

  /** Other groups wait for such a record, so it is logged also beyond the limit. */
  addRecord(body: RecordBody): void {
    this.closeEntries();
    // A mark promises that the consumer has heard of all earlier changes.
    if (this.isOverflowing && body.kind === "barrier") this.put({ kind: "gap" });
    this.put(body);
  }

  /** The open batch is about to be sealed. */
  seal(): void {
    this.closeEntries();
    if (!this.isHeadChanged) return;
    this.isHeadChanged = false;
    this.scope.rows.put(headKey(this.feed.id), HEAD.encode(this));
  }

  /** The stream has the first records, and everything before `cursor`. Call this in an evaluation that is not taken back. */
  release(session: { delete(key: ByteString): void }, records: readonly ByteString[], cursor: number): void {
    // Groups have been restored to moments that do not agree. The stream would take new records for known ones.
    const isBehind = cursor > this.end;
    for (const { length } of records) {
      session.delete(recordKey(this.feed.id, this.start));
      this.start += length;
    }
    this.isHeadChanged = true;
    if (isBehind && this.bytes === 0) {
      this.start = cursor;
      this.end = cursor;
      this.addRecord({ kind: "gap" });
    }
    if (this.isOverflowing && this.bytes <= this.feed.definition.maxBytes / 2) {
      this.isOverflowing = false;
      this.addRecord({ kind: "gap" });
    }
  }

  private closeEntries(): void {
    const entries = this.open;
    if (entries.length === 0) return;
    this.open = "";
    if (this.bytes < this.feed.definition.maxBytes) return this.put({ kind: "entries", entries });
    this.isOverflowing = true;
    this.isHeadChanged = true;
  }

  private put(body: RecordBody): void {
    const { rows, nowMs } = this.scope;
    const record = encodeRecord(body, nowMs);
    if (this.bytes === 0) this.oldestMs = nowMs;
    rows.put(recordKey(this.feed.id, this.end), record);
    this.scope.onRecord?.(this, this.end, record);
    this.end += record.length;
    this.isHeadChanged = true;
  }
}
