// Implements `Storage` on disk, with RocksDB in the addon (native/). Each open directory has one instance.
//
// Three buffers are shared with the addon while the storage is open:
//
// - `scratch` passes the bounds of ranges to the addon.
// - `result` returns pages. They are copied out at once.
// - `events` returns completed work, as triples of numbers.
//
// The addon wakes the JavaScript thread once for many events, and `wake` handles all of them.
// Callbacks never run during a call.
import { BasaltError, BusyMap, assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { isDamage } from "../damage";
import type { TableFiles } from "../damage";
import { LOADED_VALUE_MAX_BYTES } from "../row-keys";
import type { RowKeys, ValueReceiver } from "../row-keys";
import type { LogBatch } from "../log-batch";
import { Event, NOT_IN_MEMORY_ANSWER, Tier, asBasaltError } from "../../addon/index";
import type {
  NativeEngine,
  NativeGet,
  NativeGetBehind,
  RunningFaults,
  ScanArguments,
} from "../../addon/index";
import { Space } from "../row-kinds";
import { NativeCheckpoints } from "./native-checkpoints";
import { openEngine } from "./native-engine";
import type { NativeStorageOptions } from "./native-engine";
import {
  packRowKeys,
  packKeys,
  passValues,
  unpackCount,
  unpackEntries,
  unpackExpiring,
  unpackGarbage,
  unpackPage,
  unpackSlotSamples,
  unpackTallies,
  unpackValues,
  unpackWanted,
} from "./native-packing";
import { NativeSnapshots } from "./native-snapshots";
import { MAX_ROW_KEY_BYTES, checkRange, checkRowKey } from "../row-limits";
import { EXPIRY_KINDS } from "../tallies";
import type { ExpiringPage, ExpiringRequest, RowCount, Tally } from "../tallies";
import { notInMemory } from "../types";
import type {
  AppliedRecord,
  CountRequest,
  DiskTimes,
  Garbage,
  GarbageRequest,
  GroupLogState,
  NotInMemory,
  ReadTier,
  ScanPage,
  SlotSample,
  SlotSampleRequest,
  ScanRequest,
  Snapshot,
  Storage,
  StorageListener,
  StorageMemory,
  StorageStatistics,
  StoredEntry,
} from "../types";

/** Room for two bounds of the maximum length. */
const SCRATCH_BYTES = 2 * MAX_ROW_KEY_BYTES + 1024;
const RESULT_BYTES = 256 * 1024;
const MAX_EVENTS = 256;
const ANY_LENGTH = 0xffff_ffff;

/** open → failed → closing → closed, or open → closing → closed. `failed` means that the listener has been told. */
type Phase = "open" | "failed" | "closing" | "closed";

function tierOf(tier: ReadTier): number {
  return tier === "memory" ? Tier.memory : Tier.anywhere;
}

function pageOf(packed: Buffer, { wants }: ScanRequest): ScanPage {
  return wants === undefined ? unpackPage(packed) : unpackWanted(packed, wants);
}

/**
 * Opens a data directory, and creates it if it does not exist. Blocks while RocksDB recovers. Throws BasaltError
 * ADDON_MISSING, DIR_IN_USE, DIR_FORMAT, DIR_NODE_ID, DIR_NOT_WRITABLE, STORAGE_CORRUPT or STORAGE_OPEN_FAILED.
 */
export function openNativeStorage(options: NativeStorageOptions): NativeStorage {
  return new NativeStorage(options);
}

export class NativeStorage implements Storage {
  readonly nodeId: number;
  readonly incarnation: number;
  readonly groupSnapshots: NativeSnapshots;
  readonly tables: TableFiles = {
    list: () => (this.phase === "open" ? this.engine.tables() : []),
    check: (path, done) => {
      const load = this.addLoad((packed) => done(packed.length === 0 ? undefined : packed.toString()));
      if (load !== undefined) this.engine.checkTable(load, path);
    },
  };
  readonly diskTimes: DiskTimes = {
    pendingMs: () => (this.isOpen ? this.engine.pendingDiskMicros() / 1000 : 0),
    takeLongestMs: () => (this.isOpen ? this.engine.takeLongestDiskMicros() / 1000 : 0),
    probe: (done) => {
      const load = this.addLoad((packed) => {
        const [micros, failure] = packed.toString().split("\n");
        done(Number(micros) / 1000, failure === "" ? undefined : failure);
      });
      if (load !== undefined) this.engine.probeDisk(load);
    },
  };
  private readonly engine: NativeEngine;
  private readonly damaged: NativeStorageOptions["damaged"];
  private readonly getRow: NativeGet;
  private readonly getRowBehind: NativeGetBehind;
  private readonly scratch = Buffer.alloc(SCRATCH_BYTES);
  private readonly result = Buffer.alloc(RESULT_BYTES);
  private readonly events = new Float64Array(MAX_EVENTS * 3);
  private readonly copies: NativeCheckpoints;
  private phase: Phase = "open";
  private listener: StorageListener | undefined;
  private readonly loads = new BusyMap<number, { unpack: (packed: Buffer) => void; copies: boolean }>();
  private lastLoad = 0;
  private failure: BasaltError | undefined;
  private closing: Promise<void> | undefined;
  private onClosed: (() => void) | undefined;
  /** A failure that the listener was not told of, because the storage was closing. */
  private failureAtClose: BasaltError | undefined;

  /** Use `openNativeStorage`. */
  constructor(options: NativeStorageOptions) {
    this.engine = openEngine(options, this.scratch, this.result, this.events, () => this.wake());
    this.damaged = options.damaged;
    this.getRow = this.engine.getter();
    this.getRowBehind = this.engine.getterBehind();
    this.nodeId = options.nodeId;
    this.incarnation = this.engine.incarnation();
    this.groupSnapshots = new NativeSnapshots(this.engine, this.addLoad, () => this.isOpen);
    this.copies = new NativeCheckpoints(options.directory, this.engine, this.addLoad);
  }

  get hasFailed(): boolean {
    return this.phase === "failed";
  }

  listen(listener: StorageListener): void {
    this.checkUsable();
    assert(this.listener === undefined, "a storage has only one listener");
    this.listener = listener;
  }

  readMetadata(name: string): ByteString | undefined {
    return this.guard(() => this.usable.readMetadata(name));
  }

  writeMetadata(name: string, value: ByteString, urgency?: "mayLag"): void {
    try {
      this.guard(() => this.usable.writeMetadata(name, value, urgency === "mayLag"));
    } catch (error) {
      // The listener hears of the failure.
      if (urgency !== "mayLag" || !(error instanceof BasaltError) || error.code !== "STORAGE_FAILED")
        throw error;
    }
  }

  groups(): number[] {
    return this.usable.groups();
  }

  readLogState(group: number): GroupLogState {
    return this.guard(() => this.usable.readLogState(group));
  }

  readEntries(group: number, low: number, high: number, maxBytes: number): StoredEntry[] {
    this.checkUsable();
    assert(low <= high, "a range of entries does not end before its start");
    if (low === high) return [];
    return unpackEntries(
      this.guard(() => this.engine.readEntries(group, low, high, maxBytes)),
      low,
    );
  }

  submitLog(batch: LogBatch): number {
    assert(this.listener !== undefined, "a storage has a listener before anything is submitted");
    return this.usable.submitLog(batch.control, batch.length, batch.payloads);
  }

  submitLogInPlace(batch: LogBatch): boolean {
    assert(this.listener !== undefined, "a storage has a listener before anything is submitted");
    return this.usable.submitLogInPlace(batch.control, batch.length, batch.payloads);
  }

  readApplied(group: number): AppliedRecord {
    return this.usable.readApplied(group);
  }

  submitApply(group: number, lastIndex: number): void {
    this.usable.submitApply(group, lastIndex);
  }

  hurryApply(): void {
    this.usable.hurryApply();
  }

  flush(): void {
    this.usable.flush();
  }

  reclaimSpace(): void {
    this.usable.reclaimSpace();
  }

  setPace(restPerWork: number): void {
    this.usable.setPace(restPerWork);
  }

  reclaimDeletions(roomBytes = 0): void {
    this.usable.reclaimDeletions(roomBytes);
  }

  get(group: number, key: ByteString, tier: ReadTier): ByteString | null | NotInMemory {
    this.checkUsable();
    checkRowKey(key);
    try {
      const answer = this.getRow(group, key, tierOf(tier));
      return typeof answer === "number" ? notInMemory : answer;
    } catch (error) {
      throw this.noted(asBasaltError(error));
    }
  }

  getBehind(group: number, buffer: Buffer, keyStart: number, keyEnd: number, tier: ReadTier): number {
    this.checkUsable();
    try {
      return this.getRowBehind(group, buffer, keyStart, keyEnd, tierOf(tier));
    } catch (error) {
      throw this.noted(asBasaltError(error));
    }
  }

  scan(group: number, request: ScanRequest, tier: ReadTier): ScanPage | NotInMemory {
    const scanArguments = this.scanArguments(group, request);
    const packed = this.guard(() => this.usable.scan(tierOf(tier), ...scanArguments));
    if (packed === NOT_IN_MEMORY_ANSWER) return notInMemory;
    return pageOf(typeof packed === "number" ? this.result.subarray(0, packed) : packed, request);
  }

  pinSnapshot(): Snapshot {
    const id = this.usable.pinSnapshot();
    // `close` releases all snapshots on another thread, so they must not be released here after that.
    return { id, release: () => void (this.isOpen && this.engine.releaseSnapshot(id)) };
  }

  loadMany(
    group: number,
    keys: readonly ByteString[],
    done: (values: (ByteString | null)[]) => void,
    snapshot?: Snapshot,
    areOnDisk = false,
  ): void {
    const load = this.addLoad((packed) => done(unpackValues(packed)), true);
    keys.forEach(checkRowKey);
    if (load !== undefined)
      this.engine.loadMany(
        load,
        group,
        packKeys(keys),
        keys.length,
        snapshot?.id ?? 0,
        tierOf(areOnDisk ? "anywhere" : "memory"),
        ANY_LENGTH,
      );
  }

  loadBytes(group: number, keys: RowKeys, each: ValueReceiver, done: () => void): void {
    const load = this.addLoad((packed) => {
      passValues(packed, each);
      done();
    }, true);
    if (load !== undefined)
      this.engine.loadMany(
        load,
        group,
        packRowKeys(keys),
        keys.count,
        0,
        Tier.memory,
        LOADED_VALUE_MAX_BYTES,
      );
  }

  loadScan(group: number, request: ScanRequest, done: (page: ScanPage) => void): void {
    const load = this.addLoad((packed) => done(pageOf(packed, request)), true);
    if (load !== undefined) this.engine.loadScan(load, ...this.scanArguments(group, request));
  }

  readTallies(group: number, space: number): Tally[] {
    return unpackTallies(this.usable.readTallies(group, space));
  }

  findExpiring(group: number, request: ExpiringRequest, done: (page: ExpiringPage) => void): void {
    const load = this.addLoad((packed) => done(unpackExpiring(packed)));
    if (load === undefined) return;
    const { space = Space.header, database, after = { ms: 0, key: "" }, untilMs, maxRows } = request;
    const kind = EXPIRY_KINDS.indexOf(request.kind);
    this.scratch.write(after.key, 0, "latin1");
    this.engine.findExpiring(
      load,
      group,
      space,
      database,
      kind,
      after.ms,
      after.key.length,
      untilMs,
      maxRows,
    );
  }

  countRows(group: number, request: CountRequest, done: (count: RowCount) => void): () => void {
    const load = this.addLoad((packed) => done(unpackCount(packed)));
    if (load === undefined) return () => undefined;
    const { space, id, hiddenSlots = [], nowMs, snapshot } = request;
    this.engine.countRows(load, group, space, id, Uint32Array.from(hiddenSlots), nowMs, snapshot?.id ?? 0);
    return () => {
      if (this.loads.delete(load)) this.engine.cancelCount(load);
    };
  }

  sampleSlots(group: number, request: SlotSampleRequest, done: (samples: SlotSample[]) => void): void {
    const load = this.addLoad((packed) => done(unpackSlotSamples(packed)));
    if (load === undefined) return;
    const { database, fromSlot, toSlot, maxRows, snapshot } = request;
    assert(maxRows >= 1, "a sample examines at least one row");
    this.engine.sampleSlots(load, group, database, fromSlot, toSlot, maxRows, snapshot?.id ?? 0);
  }

  findGarbage(group: number, request: GarbageRequest, done: (garbage: Garbage) => void): void {
    const load = this.addLoad((packed) => done(unpackGarbage(packed)));
    const { from = "", maxRows, databases } = request;
    if (load === undefined) return;
    assert(maxRows >= 1, "a search for garbage examines at least one row");
    assert(from.length <= SCRATCH_BYTES, "a search for garbage continues at a valid key");
    this.scratch.write(from, 0, "latin1");
    this.engine.findGarbage(load, group, from.length, maxRows, Uint32Array.from(databases));
  }

  removeGroup(group: number, done: () => void): void {
    this.groupSnapshots.remove(group, done);
  }

  checkpoint(name: string, kept: number, done: (failure: BasaltError | undefined) => void): void {
    this.copies.make(name, kept, (failure, persisted) => {
      for (const [group, index] of persisted) this.listener?.persisted(group, index);
      done(failure);
    });
  }

  checkpoints(): string[] {
    return this.copies.names();
  }

  measureGroup(group: number, done: (bytes: number) => void): void {
    const load = this.addLoad((packed) => done(Number(packed.toString("latin1"))));
    if (load !== undefined) this.engine.measureGroup(load, group);
  }

  releaseMemory(done: () => void): void {
    const load = this.addLoad(() => done());
    if (load !== undefined) this.engine.releaseMemory(load);
  }

  limitCache(bytes: number): number {
    return this.phase === "open" ? this.engine.limitCache(bytes) : 0;
  }

  memory(): StorageMemory {
    const figures = this.statistics();
    const of = (name: string): number => figures[name] ?? 0;
    return {
      blockCacheBytes: of("blockCacheUsedBytes"),
      memtableBytes: of("dataMemtableBytes") + of("logMemtableBytes"),
      tableReaderBytes: of("dataTableReaderBytes") + of("logTableReaderBytes"),
      heldLogBytes: of("applyQueueBytes"),
    };
  }

  /** Works after a failure, too, because metrics are read until the process ends. */
  statistics(): StorageStatistics {
    if (this.phase !== "failed") this.checkUsable();
    return this.engine.statistics();
  }

  /** After a failure, writes nothing more, but still releases the directory. */
  close(): Promise<void> {
    if (this.closing) return this.closing;
    this.phase = "closing";
    this.loads.clear();
    this.closing = new Promise((resolve, reject) => {
      this.onClosed = () => (this.failureAtClose === undefined ? resolve() : reject(this.failureAtClose));
    });
    this.engine.close();
    return this.closing;
  }

  // Methods that need the test build of the addon.

  /** Ends the process as a power loss would: unsynced bytes are lost. */
  cutPower(): never {
    assert(this.engine.cutPower, "cutPower is called only in the test build");
    return this.engine.cutPower();
  }

  setFaults(faults: RunningFaults): void {
    assert(this.engine.setFaults, "setFaults is called only in the test build");
    this.engine.setFaults(faults);
  }

  /** The number of writes, syncs and directory operations so far. `powerLossAtOperation` counts the same way. */
  fileOperations(): number {
    assert(this.engine.fileOperations, "fileOperations is called only in the test build");
    return this.engine.fileOperations();
  }

  private get isOpen(): boolean {
    return this.phase === "open" || this.phase === "failed";
  }

  private get usable(): NativeEngine {
    this.checkUsable();
    return this.engine;
  }

  private checkUsable(): void {
    if (this.phase === "open") return;
    if (this.phase === "failed") {
      throw new BasaltError(
        "STORAGE_FAILED",
        "The storage has failed and accepts no more calls. Restart the node.",
        { cause: this.failure },
      );
    }
    throw new BasaltError("STORAGE_CLOSED", "The storage is closed.");
  }

  private guard<T>(call: () => T): T {
    try {
      return call();
    } catch (error) {
      throw this.noted(asBasaltError(error));
    }
  }

  private noted<T>(error: T): T {
    if (isDamage(error)) this.damaged?.(error);
    return error;
  }

  private scanArguments(group: number, request: ScanRequest): ScanArguments {
    const { lower, upper, maxRows, maxBytes, reverse, valuePrefixBytes = -1, snapshot } = request;
    assert(maxRows >= 1, "a scan asks for at least one row");
    checkRange(lower, upper);
    this.scratch.write(lower, 0, "latin1");
    this.scratch.write(upper, lower.length, "latin1");
    const flags = (reverse ? 1 : 0) | (request.isBulk ? 2 : 0);
    return [group, lower.length, upper.length, maxRows, maxBytes, flags, valuePrefixBytes, snapshot?.id ?? 0];
  }

  /** `copies`: `unpack` is done with the bytes before it calls anything else, so they need no buffer of their own. */
  private readonly addLoad = (unpack: (packed: Buffer) => void, copies = false): number | undefined => {
    if (this.phase === "failed") return undefined;
    this.checkUsable();
    this.loads.set(++this.lastLoad, { unpack, copies });
    return this.lastLoad;
  };

  private wake(): void {
    for (;;) {
      const count = this.phase === "closed" ? 0 : this.engine.poll();
      // A listener may close the storage. This loop can still finish, because `closed` is always the last event.
      for (let event = 0; event < count; event++) {
        this.dispatch(this.events[event * 3]!, this.events[event * 3 + 1]!, this.events[event * 3 + 2]!);
      }
      if (count < MAX_EVENTS) return;
    }
  }

  private dispatch(kind: number, first: number, second: number): void {
    // Work that finishes while the storage is closing is not reported. Whoever called `close` no longer needs it.
    const listener = this.phase === "open" ? this.listener : undefined;
    switch (kind) {
      case Event.logSynced:
        listener?.logSynced(first);
        break;
      case Event.applied:
        listener?.applied(first, second);
        break;
      case Event.persisted:
        if (!this.copies.holds(first, second)) listener?.persisted(first, second);
        break;
      case Event.failed:
        this.fail();
        break;
      case Event.loaded:
        this.finishLoad(first);
        break;
      case Event.closed:
        this.phase = "closed";
        this.engine.finishClose();
        this.onClosed?.();
        break;
      default:
        assert(false, "the addon sends only known events");
    }
  }

  private fail(): void {
    const { code, message } = this.engine.failure();
    const error = this.noted(new BasaltError(code, message));
    this.loads.clear();
    if (this.phase === "open") {
      this.phase = "failed";
      this.failure = error;
      this.listener?.failed(error);
    } else {
      this.failureAtClose = error;
    }
  }

  private finishLoad(load: number): void {
    const waiting = this.loads.get(load);
    const packed = this.engine.takeLoad(load, waiting?.copies ?? true);
    this.loads.delete(load);
    waiting?.unpack(typeof packed === "number" ? this.result.subarray(0, packed) : packed);
  }
}
