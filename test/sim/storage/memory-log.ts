// The raft logs of all groups, in the in-memory twin: log batches that wait to be written, the written logs, and how
// far the caller knows that they are synced. Checks each submitted log batch against the rules of `Storage`. MemoryDisk
// decides what survives a crash.
import { assert } from "../../../src/base/primitives/index";
import { LogRecord } from "../../../src/storage/engine/log-batch";
import type { LogBatch } from "../../../src/storage/engine/log-batch";
import type { GroupLogState, StoredEntry } from "../../../src/storage/engine/types";
import type { AppliedRows } from "./applied-rows";
import { GroupLog, LogTail, decodeLogBatch } from "./group-log";
import type { LogChange, LogWrite } from "./group-log";
import type { MemoryDisk } from "./memory-disk";

export class MemoryLog {
  /** All written logs, synced or not. Reads use these. */
  private readonly logs: Map<number, GroupLog>;
  private readonly tails = new Map<number, LogTail>();
  private waiting: LogWrite[] = [];
  private lastTicket = 0;
  /** The ticket of the last written log batch. */
  writtenTicket = 0;
  private reportedTicket = 0;

  /**
   * `rows` knows which entries may be applied already, and which are persisted. Both limit what
   * may be deleted from the log.
   */
  constructor(
    private readonly disk: MemoryDisk,
    private readonly rows: AppliedRows,
  ) {
    this.logs = disk.openLogs();
    for (const [group, log] of this.logs) this.tails.set(group, new LogTail(log));
  }

  get waitingBatches(): number {
    return this.waiting.length;
  }

  /** Whether the caller has been told that all log batches are synced. */
  get isReported(): boolean {
    return this.reportedTicket === this.lastTicket;
  }

  groups(): number[] {
    return [...this.logs.keys()].sort((left, right) => left - right);
  }

  state(group: number): GroupLogState {
    return (this.logs.get(group) ?? new GroupLog(group)).state();
  }

  entries(group: number, low: number, high: number, maxBytes: number): StoredEntry[] {
    assert(low <= high, "a range of entries does not end before its start");
    const log = this.logs.get(group) ?? new GroupLog(group);
    const entries: StoredEntry[] = [];
    let bytes = 0;
    for (let index = low; index < high; index++) {
      assert(log.holds(index), "the log holds the entries that are read");
      const entry = log.entry(index);
      bytes += entry.payload.length;
      if (entries.length > 0 && bytes > maxBytes) break;
      entries.push({ ...entry, payload: Buffer.from(entry.payload) });
    }
    return entries;
  }

  /** Checks the log batch, queues it and returns its ticket. */
  submit(batch: LogBatch): number {
    const ticket = ++this.lastTicket;
    const changes = decodeLogBatch(batch);
    for (const change of changes) this.check(ticket, change);
    this.waiting.push({ ticket, changes });
    return ticket;
  }

  /** Writes all waiting log batches to the disk. Call `written` afterwards, but only if the disk has not failed. */
  write(): readonly LogWrite[] {
    const writes = this.waiting;
    this.waiting = [];
    for (const write of writes) this.disk.writeLog(write);
    return writes;
  }

  written(writes: readonly LogWrite[]): void {
    for (const write of writes) {
      for (const change of write.changes) this.writtenLog(change.group).apply(change);
      this.writtenTicket = write.ticket;
    }
  }

  /** Records that the caller has been told: all log batches up to `ticket` are synced. */
  reported(ticket: number): void {
    this.reportedTicket = ticket;
    for (const tail of this.tails.values()) tail.reported(ticket);
  }

  /** Whether log batches that concern the group wait to be written. */
  isWriting(group: number): boolean {
    return this.waiting.some(({ changes }) => changes.some((change) => change.group === group));
  }

  /** Replaces a group's log, which is already on disk. undefined removes the group. */
  replaceGroup(group: number, log: GroupLog | undefined): void {
    if (log) {
      this.logs.set(group, log);
      this.tails.set(group, new LogTail(log));
    } else {
      this.logs.delete(group);
      this.tails.delete(group);
    }
  }

  /** The last entry that was reported to the caller as synced. */
  syncedIndex(group: number): number {
    return this.tailOf(group).syncedIndex;
  }

  /** Returns an entry that is about to be applied. Asserts that the caller has not changed its payload. */
  entryToApply(group: number, index: number): StoredEntry {
    const entry = this.writtenLog(group).entry(index);
    this.tailOf(group).applied(index, entry.payload);
    return entry;
  }

  private check(ticket: number, change: LogChange): void {
    const tail = this.tailOf(change.group);
    if (change.kind === LogRecord.append) tail.append(ticket, change);
    else if (change.kind === LogRecord.cutSuffix) {
      assert(
        change.index > this.rows.submittedIndex(change.group),
        "an entry that was submitted to be applied is never removed",
      );
      tail.cut(change.index);
    } else if (change.kind === LogRecord.compact) {
      assert(
        change.index <= this.rows.persistedIndex(change.group),
        "a log is compacted only up to the persisted applied index",
      );
      tail.compact(change.index, change.term);
    }
  }

  private tailOf(group: number): LogTail {
    let tail = this.tails.get(group);
    if (!tail) {
      tail = new LogTail(new GroupLog(group));
      this.tails.set(group, tail);
    }
    return tail;
  }

  private writtenLog(group: number): GroupLog {
    let log = this.logs.get(group);
    if (!log) {
      log = new GroupLog(group);
      this.logs.set(group, log);
    }
    return log;
  }
}
