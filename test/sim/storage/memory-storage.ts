// The in-memory twin of NativeStorage: the same interface, and the same behaviour of syncs, applies and
// crashes, on a MemoryDisk.
//
// There are no threads. The driver (a simulator or a test) calls a step method when a thread should make progress, so
// it can place a crash between any two steps:
//
//   submitLog(batch)   queues the log batch
//   stepLog()          writes it             (the log thread)
//   syncLog()          syncs it              (the log thread)
//   deliver()          calls logSynced
//
// `stepApply`, `stepFlush` and `stepLoad` stand for the other threads, and `runAll` does all work that is left. Only
// `deliver` calls the listener. `submitLogInPlace` is the exception to the steps: it writes and syncs at once.
//
// All randomness comes from the driver, so a run can be repeated. Where `Storage` has a rule for
// callers, this class asserts it.
import { BasaltError, assert, errorText } from "../../../src/base/primitives/index";
import type { ByteString, SeededRandom } from "../../../src/base/primitives/index";
import { LogRecord } from "../../../src/storage/engine/log-batch";
import type { LogBatch } from "../../../src/storage/engine/log-batch";
import type {
  AppliedRecord,
  DiskTimes,
  GroupLogState,
  Storage,
  StorageListener,
  StorageMemory,
  StorageStatistics,
  StoredEntry,
} from "../../../src/storage/engine/types";
import { AppliedRows } from "./applied-rows";
import { decodeLogBatch } from "./group-log";
import type { CrashOptions, DiskOperation, MemoryDisk } from "./memory-disk";
import type { MemoryDriver } from "./memory-driver";
import { MemoryLog } from "./memory-log";
import { MemoryReads } from "./memory-reads";
import { MemorySnapshots } from "./memory-snapshots";
import type { BackgroundSteps } from "./memory-snapshots";
import type { RowImage } from "./ordered-map";

export interface MemoryStorageOptions {
  readonly nodeId: number;
  readonly driver: MemoryDriver;
  /** `never` reports a log batch as synced when it is written. Default: `always`. */
  readonly fsync?: "always" | "never";
  /** The size at which the files of a group snapshot are cut. Default: 4 KiB, so that tests have several files. */
  readonly snapshotFileBytes?: number;
}

/**
 * open → failed → refused. `failed`: a disk operation has failed. `refused`: the listener has been told, and calls
 * are refused. `closed` and `crashed` are final.
 */
type Phase = "open" | "failed" | "refused" | "closed" | "crashed";

export class MemoryStorage extends MemoryReads implements Storage {
  readonly nodeId: number;
  readonly incarnation: number;
  readonly groupSnapshots: MemorySnapshots;
  /** Set by a driver whose steps take time. */
  diskTimes: DiskTimes | undefined;
  private readonly syncs: boolean;
  private phase: Phase = "open";
  private listener: StorageListener | undefined;
  private readonly reports: (() => void)[] = [];

  private readonly log: MemoryLog;
  private readonly rows: AppliedRows;
  /** The last log batch whose sync was reported, or is about to be. */
  private syncedTicket = 0;
  private flushIsWanted = false;
  private closing: Promise<void> | undefined;
  /** A failure that the listener has not been told of yet. */
  private untold: Error | undefined;
  private readonly totals = { logBatches: 0, logSyncs: 0, applyEntries: 0, dataFlushes: 0 };

  /** Throws BasaltError DIR_IN_USE, DIR_NODE_ID. */
  constructor(
    private readonly disk: MemoryDisk,
    options: MemoryStorageOptions,
  ) {
    super(options.driver);
    this.nodeId = options.nodeId;
    this.syncs = (options.fsync ?? "always") === "always";
    disk.recover(options.nodeId, this.driver.random);
    this.incarnation = disk.incarnation;
    this.rows = new AppliedRows(disk.data);
    this.log = new MemoryLog(disk, this.rows);
    const { random } = this.driver;
    const { snapshotFileBytes = 4096 } = options;
    this.groupSnapshots = new MemorySnapshots(disk, this.log, this.rows, random, snapshotFileBytes, {
      run: (steps) => this.runInBackground(steps),
      canChangeGroups: () => this.reaches("groupChange"),
    });
    disk.isOpen = true;
  }

  listen(listener: StorageListener): void {
    this.checkUsable();
    assert(this.listener === undefined, "a storage has only one listener");
    this.listener = listener;
  }

  readMetadata(name: string): ByteString | undefined {
    this.checkUsable();
    return this.disk.metadata.get(name);
  }

  writeMetadata(name: string, value: ByteString, urgency?: "mayLag"): void {
    if (!this.hasFailed) this.checkUsable();
    if (!this.hasFailed && this.reaches("metadataWrite")) this.disk.metadata.set(name, value);
    else if (urgency !== "mayLag") throw refusedAfterFailure();
  }

  groups(): number[] {
    this.checkUsable();
    return [...new Set([...this.log.groups(), ...this.rows.groupIds()])].sort((left, right) => left - right);
  }

  readLogState(group: number): GroupLogState {
    this.checkUsable();
    return this.log.state(group);
  }

  readEntries(group: number, low: number, high: number, maxBytes: number): StoredEntry[] {
    this.checkUsable();
    return this.log.entries(group, low, high, maxBytes);
  }

  submitLog(batch: LogBatch): number {
    this.checkUsable();
    assert(this.listener, "a storage has a listener before anything is submitted");
    for (const { group } of decodeLogBatch(batch)) this.groupSnapshots.checkStable(group);
    const ticket = this.log.submit(batch);
    this.driver.onPending?.();
    return ticket;
  }

  submitLogInPlace(batch: LogBatch): boolean {
    const mayWrite = this.driver.mayWriteInPlace?.() ?? true;
    const isInPlace = mayWrite && this.log.isReported && !hasCompaction(batch);
    const ticket = this.submitLog(batch);
    if (!isInPlace || !this.isWorking) return false;
    const writes = this.log.write();
    if (!this.reaches("logWrite")) return false;
    this.log.written(writes);
    this.totals.logBatches++;
    if (this.syncs) {
      if (!this.reaches("logSync")) return false;
      this.disk.syncLog();
      this.totals.logSyncs++;
    }
    this.syncedTicket = ticket;
    this.log.reported(ticket);
    return true;
  }

  readApplied(group: number): AppliedRecord {
    this.checkUsable();
    return this.rows.applied(group);
  }

  submitApply(group: number, lastIndex: number): void {
    this.checkUsable();
    this.groupSnapshots.checkStable(group);
    assert(
      lastIndex <= this.log.syncedIndex(group),
      "an entry is applied only after this node's log has synced it",
    );
    this.rows.submit(group, lastIndex);
    this.driver.onPending?.();
  }

  flush(): void {
    this.checkUsable();
    this.flushIsWanted = true;
    this.driver.onPending?.();
  }

  reclaimSpace(): void {
    this.flush();
  }

  /** Memory has no space that stays occupied after a deletion. */
  reclaimDeletions(): void {
    this.checkUsable();
  }

  /** Creates a disk with the synced logs and the applied rows of the moment when the load runs. */
  checkpoint(name: string, kept: number, done: (failure: BasaltError | undefined) => void): void {
    this.load(
      undefined,
      (image) => (this.disk.failing.has("checkpoint") ? false : this.disk.addCheckpoint(name, kept, image)),
      (made) =>
        done(made ? undefined : new BasaltError("CHECKPOINT_FAILED", "The disk failed (checkpoint).")),
    );
  }

  checkpoints(): string[] {
    return [...this.disk.checkpoints.keys()].sort();
  }

  removeGroup(group: number, done: () => void): void {
    this.checkUsable();
    this.groupSnapshots.remove(group, done);
  }

  releaseMemory(done: () => void): void {
    this.load(undefined, () => undefined, done);
  }

  /** All zero: everything is in the JavaScript heap. */
  memory(): StorageMemory {
    return { blockCacheBytes: 0, memtableBytes: 0, tableReaderBytes: 0, heldLogBytes: 0 };
  }

  statistics(): StorageStatistics {
    if (this.phase !== "refused") this.checkUsable();
    return {
      logBatchesTotal: this.totals.logBatches,
      logSyncsTotal: this.totals.logSyncs,
      logQueueBatches: this.log.waitingBatches,
      applyEntriesTotal: this.totals.applyEntries,
      dataFlushesTotal: this.totals.dataFlushes,
      loadsTotal: this.loadsTotal,
      pinnedSnapshots: this.pinnedSnapshots,
    };
  }

  /** Finishes and flushes all submitted work, but does not report it. */
  close(): Promise<void> {
    if (this.closing) return this.closing;
    assert(this.phase !== "crashed", "a crashed storage is not closed");
    while (this.stepLog() || this.syncLog() || this.stepApply());
    this.stepFlush();
    this.disk.crash(this.driver.random, { unsynced: this.phase === "open" ? "kept" : "prefix" });
    this.end("closed");
    this.closing = this.untold === undefined ? Promise.resolve() : Promise.reject(this.untold);
    return this.closing;
  }

  // Steps. Each returns whether there was something to do.

  get pendingLog(): boolean {
    return this.isWorking && this.log.waitingBatches > 0;
  }

  /**
   * Whether there are written log batches without a sync. With fsync "never", they may still be synced, as an operating
   * system might do.
   */
  get pendingSync(): boolean {
    // A restore syncs the log, too, but only a step of the log thread reports that.
    return this.isWorking && (this.disk.unsyncedBatches > 0 || this.syncedTicket < this.log.writtenTicket);
  }

  get pendingApply(): boolean {
    return this.isWorking && this.rows.hasWork;
  }

  /**
   * Whether a flush was requested. `stepFlush` also works without a request, because RocksDB flushes when its
   * memtables are full.
   */
  get pendingFlush(): boolean {
    return this.isWorking && this.flushIsWanted;
  }

  get pendingLoad(): boolean {
    return this.isWorking && this.loads.length > 0;
  }

  get pendingDelivery(): boolean {
    return this.reports.length > 0;
  }

  /** Whether `runAll` has anything to do. */
  get pending(): boolean {
    const reportsSync = this.syncs && this.pendingSync;
    const works =
      this.pendingLog || reportsSync || this.pendingApply || this.pendingFlush || this.pendingLoad;
    return works || this.pendingDelivery;
  }

  /** Writes all waiting log batches, as the log thread does. With fsync "never", also reports them as synced. */
  stepLog(): boolean {
    if (!this.pendingLog) return false;
    const writes = this.log.write();
    if (!this.reaches("logWrite")) return true;
    this.log.written(writes);
    this.totals.logBatches += writes.length;
    if (this.syncs) this.driver.onPending?.();
    else this.reportSynced();
    return true;
  }

  /** Syncs all written log batches. With fsync "always", also reports them. */
  syncLog(): boolean {
    if (!this.pendingSync) return false;
    if (!this.reaches("logSync")) return true;
    this.disk.syncLog();
    this.totals.logSyncs++;
    if (this.syncs) this.reportSynced();
    return true;
  }

  /**
   * Applies entries of one randomly chosen group in one write, as the apply thread does. Takes at most `maxEntries`. By
   * default, the number is random.
   */
  stepApply(maxEntries?: number): boolean {
    if (!this.pendingApply) return false;
    if (!this.reaches("dataWrite")) return true;
    const group = this.driver.random.pick(this.rows.groupsWithWork());
    const waiting = this.rows.waitingEntries(group);
    const count = Math.min(waiting, maxEntries ?? this.driver.random.between(1, waiting));
    try {
      const reached = this.rows.apply(group, count, (index) => this.log.entryToApply(group, index));
      this.totals.applyEntries += count;
      if (reached !== undefined) this.report(() => this.listener?.applied(group, reached));
      else this.driver.onPending?.();
    } catch (error) {
      this.fail(error);
    }
    return true;
  }

  /** Flushes the rows and applied records of all groups atomically, even without a request. */
  stepFlush(): boolean {
    if (!this.isWorking) return false;
    this.flushIsWanted = false;
    if (!this.reaches("dataFlush")) return true;
    this.disk.data = this.rows.image;
    this.totals.dataFlushes++;
    // Put these reports first: the addon, too, may report entries as persisted before it reports them as applied.
    for (const [group, index] of this.rows.flushed()) {
      this.reports.unshift(() => {
        this.rows.reportPersisted(group, index);
        this.listener?.persisted(group, index);
      });
      this.driver.onPending?.();
    }
    return true;
  }

  /** Lets one randomly chosen load make progress: it reads its data, or reports it. */
  stepLoad(): boolean {
    if (!this.pendingLoad) return false;
    try {
      const report = this.loads.step(this.driver.random);
      if (report) this.report(report);
    } catch (error) {
      this.fail(error);
    }
    return true;
  }

  /** Calls the listener for all queued reports, in order. Stops early if the storage ends. */
  deliver(): boolean {
    if (this.reports.length === 0) return false;
    for (let report = this.reports.shift(); report; report = this.reports.shift()) report();
    return true;
  }

  /** Runs all steps and reports until no work is left, including work that callbacks submit. For tests. */
  runAll(): void {
    while (this.pending) {
      this.stepLog();
      if (this.syncs) this.syncLog();
      this.stepApply();
      if (this.pendingFlush) this.stepFlush();
      this.stepLoad();
      this.deliver();
    }
  }

  /**
   * Simulates the death of the process or the machine. This object can no longer be used, but its
   * disk can be opened again.
   */
  crash(random: SeededRandom, options: CrashOptions = {}): void {
    assert(this.phase !== "crashed" && this.phase !== "closed", "a storage ends only once");
    this.disk.crash(random, options);
    this.end("crashed");
  }

  protected get image(): RowImage {
    return this.rows.image;
  }

  get hasFailed(): boolean {
    return this.phase === "refused";
  }

  private get isWorking(): boolean {
    return this.phase === "open";
  }

  private end(phase: Phase): void {
    this.phase = phase;
    this.reports.length = 0;
    this.loads.clear();
  }

  protected checkUsable(): void {
    if (this.phase === "open" || this.phase === "failed") return;
    if (this.phase === "refused") throw refusedAfterFailure();
    if (this.phase === "closed") throw new BasaltError("STORAGE_CLOSED", "The storage is closed.");
    assert(false, "a crashed storage is not used again");
  }

  private report(callback: () => void): void {
    this.reports.push(callback);
    this.driver.onPending?.();
  }

  private reportSynced(): void {
    const ticket = this.log.writtenTicket;
    this.syncedTicket = ticket;
    this.report(() => {
      this.log.reported(ticket);
      this.listener?.logSynced(ticket);
    });
  }

  /** Returns whether the disk can do the operation. If not, the storage fails. */
  private reaches(operation: DiskOperation): boolean {
    if (!this.disk.failing.has(operation)) return true;
    this.fail(new BasaltError("STORAGE_FAILED", `The disk failed (${operation}); nothing more is written.`));
    return false;
  }

  private fail(cause: unknown): void {
    const error = cause instanceof Error ? cause : new Error(errorText(cause));
    this.phase = "failed";
    this.untold = error;
    this.loads.clear();
    this.report(() => {
      this.phase = "refused";
      this.untold = undefined;
      this.listener?.failed(error);
    });
  }

  private runInBackground(steps: BackgroundSteps): void {
    if (this.phase === "refused") return;
    this.checkUsable();
    this.loads.add(() => {
      const { done, value } = steps.next();
      if (!done) this.runInBackground(steps);
      return value ?? (() => undefined);
    });
    this.driver.onPending?.();
  }
}

/** Compactions are left to the log thread, because it also deletes the compacted entries. */
function hasCompaction(batch: LogBatch): boolean {
  return decodeLogBatch(batch).some(({ kind }) => kind === LogRecord.compact);
}

function refusedAfterFailure(): BasaltError {
  return new BasaltError(
    "STORAGE_FAILED",
    "The storage has failed and accepts no more calls. Restart the node.",
  );
}
