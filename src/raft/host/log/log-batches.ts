// The log batches of a node. One log batch collects the writes of all groups in a turn, and one sync covers it.
//
// Normally the log thread syncs it. This thread does it itself, which saves two thread wake-ups, if nearly all clients
// wait for a small log batch and the disk is fast.
import { assert } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { LogBatch } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";

/**
 * A log batch that reaches this size is submitted before the turn ends. The log thread syncs it as a whole, and the
 * votes of other groups would wait.
 */
const MAX_BATCH_BYTES = 8 * 1024 * 1024;
/**
 * The log counts as busy while this many log batches are not synced; new effects are then collected into one entry. One
 * was measured against two and against no limit: perf-reports/log.md.
 */
const BUSY_LOG_BATCHES = 1;
/**
 * Limits for syncing a log batch on this thread: it is small, and recent syncs were fast. After a sync that takes
 * longer than `LONG_SYNC_MS`, the next 16 log batches go to the log thread. This number doubles with each further slow
 * sync. Measured in perf-reports/log.md. A single hiccup after many fast syncs does not count: shared machines have them all the time.
 */
const MAX_AWAITED_BYTES = 64 * 1024;
const LONG_SYNC_MS = 2;
const HICCUP_MS = 10;
const FAST_SYNCS_BEFORE_HICCUP = 32;
const MIN_BATCHES_AFTER_LONG_SYNC = 16;
const MAX_BATCHES_AFTER_LONG_SYNC = 1024;

export class LogBatches {
  readonly batch = new LogBatch();
  /** Ticket of the log batch that was submitted last. The current one will get the next ticket. */
  lastTicket = 0;
  syncedTicket = 0;
  /** Payload bytes that were submitted since the data were last flushed. */
  bytesSinceFlush = 0;
  /** Entries in the current log batch, and how many of them were proposed as awaited. */
  private proposedEntries = 0;
  private awaitedEntries = 0;
  /** Log batches left before in-place syncs resume, and how many the next slow sync will require. */
  private batchesNotAwaited = 0;
  private batchesAfterLongSync = MIN_BATCHES_AFTER_LONG_SYNC;
  private fastSyncsInRow = 0;

  constructor(
    private readonly storage: Storage,
    private readonly clock: Clock,
  ) {}

  /** The log thread still has a log batch to sync. */
  get isBusy(): boolean {
    return this.lastTicket - this.syncedTicket >= BUSY_LOG_BATCHES;
  }

  /** Everything is synced, and there is nothing to submit. */
  get isIdle(): boolean {
    return this.batch.isEmpty && this.syncedTicket === this.lastTicket;
  }

  /** The current log batch will contain another entry. */
  proposed(isAwaited: boolean): void {
    this.proposedEntries++;
    if (isAwaited) this.awaitedEntries++;
  }

  /** Submits the log batch if it is large, and begins a new one. */
  submitLarge(): void {
    if (this.batch.payloadBytes >= MAX_BATCH_BYTES) this.submit();
  }

  submit(): void {
    if (this.batch.isEmpty) return;
    const ticket = this.storage.submitLog(this.batch);
    this.submitted();
    assert(ticket === this.lastTicket, "log batches are numbered without gaps");
  }

  private submitted(): void {
    this.lastTicket++;
    this.bytesSinceFlush += this.batch.payloadBytes;
    this.batch.clear();
    this.proposedEntries = 0;
    this.awaitedEntries = 0;
  }

  /**
   * Decides whether this thread syncs the log batch itself. All of these must hold: every entry is awaited, the log
   * thread is idle, the log batch is small, recent syncs were fast, and `isAlone`: this node is the only voter of all its
   * groups. Called once per log batch.
   */
  mayWait(isAlone: () => boolean): boolean {
    const { batch, proposedEntries } = this;
    if (proposedEntries === 0 || proposedEntries !== this.awaitedEntries) return false;
    if (this.lastTicket !== this.syncedTicket || batch.payloadBytes > MAX_AWAITED_BYTES) return false;
    if (this.batchesNotAwaited > 0) {
      this.batchesNotAwaited--;
      return false;
    }
    return isAlone();
  }

  /** Submits the log batch and waits for the sync. Returns false if it went to the log thread instead. */
  submitInPlace(): boolean {
    const { clock } = this;
    const startedMs = clock.monotonicMs();
    const isSynced = this.storage.submitLogInPlace(this.batch);
    this.submitted();
    const syncMs = clock.monotonicMs() - startedMs;
    const isHiccup = syncMs <= HICCUP_MS && this.fastSyncsInRow >= FAST_SYNCS_BEFORE_HICCUP;
    this.fastSyncsInRow = syncMs <= LONG_SYNC_MS ? this.fastSyncsInRow + 1 : 0;
    if (syncMs <= LONG_SYNC_MS) {
      this.batchesAfterLongSync = MIN_BATCHES_AFTER_LONG_SYNC;
    } else if (!isHiccup) {
      this.batchesNotAwaited = this.batchesAfterLongSync;
      this.batchesAfterLongSync = Math.min(2 * this.batchesAfterLongSync, MAX_BATCHES_AFTER_LONG_SYNC);
    }
    if (isSynced) this.syncedTicket = this.lastTicket;
    return isSynced;
  }
}
