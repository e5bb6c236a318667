// The interface to a node's disk. There are two implementations, which tests compare with each other: NativeStorage
// (RocksDB through the addon) and MemoryStorage (the deterministic in-memory twin).
//
// Rules for callers:
//
// - Make all calls on one JavaScript thread. Callbacks arrive on the same thread, but never during a call.
// - Writes are submitted first and reported later, in order. The log thread syncs, the apply thread applies, and
//   other threads load rows.
// - Keys are logical keys (keys.ts): ByteStrings that begin at the space byte. The storage puts the group before
//   them.
// - You may reuse a buffer when the call has returned. Entry payloads are the exception: do not change them until the
//   entry is applied.
import type { BasaltError, ByteString } from "../../base/primitives/index";
import type { AppliedRecord, GroupLogState } from "../addon/index";
import type { TableFiles } from "./damage";
import type { GroupSnapshots } from "./group-snapshot";
import type { LogBatch } from "./log-batch";
import type { ExpiringPage, ExpiringRequest, RowCount, Tally, TallyName } from "./tallies";
import type { RowKeys, ValueReceiver } from "./row-keys";

export type { AppliedRecord, GroupLogState, HardStateRecord } from "../addon/index";

/** The types of log entries. The numbers are stored, and the raft core uses the same ones. */
export const EntryKind = { normal: 0, configurationChange: 1, configurationChangeV2: 2 } as const;

export interface StoredEntry {
  readonly index: number;
  readonly term: number;
  readonly type: number;
  /** Empty for the first entry of a leader's term. The receiver owns the bytes. */
  readonly payload: Uint8Array;
}

/** Where a read may look. `memory` never blocks on the disk, but can answer `notInMemory`. `anywhere` may block. */
export type ReadTier = "memory" | "anywhere";

/** `getBehind` returns these instead of the length of a value. */
export const ABSENT_LENGTH = -1;
export const NOT_IN_MEMORY_LENGTH = -2;

export const notInMemory: unique symbol = Symbol("not in memory");
export type NotInMemory = typeof notInMemory;

export interface Snapshot {
  readonly id: number;
  /** Frees the snapshot. Do not use or release it again. */
  release(): void;
}

export type RowFilter = (bytes: Buffer, keyAt: number, valueAt: number) => boolean;

export interface ScanRequest {
  /** The first key of the range, included. */
  readonly lower: ByteString;
  /** The end of the range, excluded. */
  readonly upper: ByteString;
  readonly maxRows: number;
  /** The page ends with the row at which its keys and values reach this size. */
  readonly maxBytes: number;
  /** Read downwards from `upper`. */
  readonly reverse?: boolean;
  /** The rows are read only once, so they should not push others out of the cache. */
  readonly isBulk?: boolean;
  /**
   * A hint from a caller that retains no key or value, so these may share their memory. A page may leave out any row for which
   * this is false, except its last one. The row's key is [keyAt, valueAt) of `bytes`, and its value follows.
   */
  readonly wants?: RowFilter;
  /** Return only the first bytes of each value, up to this number. Default: whole values. */
  readonly valuePrefixBytes?: number;
  readonly snapshot?: Snapshot;
}

export interface ScanPage {
  readonly keys: ByteString[];
  readonly values: ByteString[];
  /** Whether the range has no further rows. */
  readonly done: boolean;
}

export interface CountRequest extends TallyName {
  /** Rows of these slots are not counted. Rising borders: a range begins at the first, and ends before the second. */
  readonly hiddenSlots?: readonly number[];
  /** Rows that expire at or before this time count only with their bytes. */
  readonly nowMs: number;
  readonly snapshot?: Snapshot;
}

export interface SlotSampleRequest {
  /** The physical id of the database. */
  readonly database: number;
  /** Slots [fromSlot, toSlot). */
  readonly fromSlot: number;
  readonly toSlot: number;
  /** The most rows to read in one slot. */
  readonly maxRows: number;
  readonly snapshot?: Snapshot;
}

/**
 * The number of headers that were read in a slot, and the hash of the last one. Together they allow an estimate of
 * the slot's size.
 */
export interface SlotSample {
  readonly slot: number;
  readonly rows: number;
  readonly lastHash: number;
}

export interface GarbageRequest {
  /** The `next` of the previous answer. undefined starts a new pass. */
  readonly from: ByteString | undefined;
  /** The most rows to examine for one answer. */
  readonly maxRows: number;
  /** The physical ids of all existing databases. Rows with any other id are garbage. */
  readonly databases: readonly number[];
}

/** Possible garbage. The evaluator checks each item again before it deletes anything. */
export interface Garbage {
  /** The element prefixes of incarnations that no longer have a header. */
  readonly orphans: ByteString[];
  /** The physical ids of deleted databases that still have rows. */
  readonly databases: number[];
  /** Where to continue. undefined at the end of the pass. */
  readonly next: ByteString | undefined;
  readonly rowsExamined: number;
}

export interface StorageListener {
  /** All log batches up to this ticket are synced. */
  logSynced(ticket: number): void;
  /** The group's entries up to `index` are applied. Later reads see them. */
  applied(group: number, index: number): void;
  /** The group's applied data is on disk up to `index`. The log may be compacted up to there. */
  persisted(group: number, index: number): void;
  /**
   * A write or sync failed. Work that was submitted but not yet reported never will be. Later calls throw, with two
   * exceptions: `statistics` still works, and loads are accepted but never answered.
   */
  failed(error: Error): void;
}

/**
 * Figures by name, with the unit in the name. Names that end in `Total` are counters, which only grow. The others are
 * current values.
 */
export type StorageStatistics = Readonly<Record<string, number>>;

/** Memory outside of the JavaScript heap, by owner. */
export interface StorageMemory {
  readonly blockCacheBytes: number;
  readonly memtableBytes: number;
  readonly tableReaderBytes: number;
  /** Log entries kept in memory until they are applied. */
  readonly heldLogBytes: number;
}

/** How long the disk takes. This covers reads, writes and syncs of all files of the storage. No call waits for the disk. */
export interface DiskTimes {
  /** The age of the oldest operation that has not ended. 0 if there is none. */
  pendingMs(): number;
  /** The duration of the longest operation that has ended since the last call. */
  takeLongestMs(): number;
  /** Writes, syncs and reads one page, which is the same work on every node. One probe runs at a time. It ends like a load. */
  probe(done: (ms: number, failure?: string) => void): void;
}

/** The applied rows of a group, as an evaluator reads them. */
export interface RowStorage {
  /** The listener has heard `failed`. From then on, calls throw, and loads are never answered. */
  readonly hasFailed?: boolean;
  readApplied(group: number): AppliedRecord;
  /** A client waits until entries are applied. Absent if the storage never delays them. */
  hurryApply?(): void;

  // Reads see at least all entries that were reported as applied. A key has at most MAX_ROW_KEY_BYTES, and a bound
  // one byte more. A range must stay within one column family.
  get(group: number, key: ByteString, tier: ReadTier): ByteString | null | NotInMemory;
  /**
   * `get` without strings. The key is [keyStart, keyEnd) of `buffer`. Writes the value behind the key and returns its
   * length, or only returns the length if the value does not fit. The four bytes before the key are overwritten.
   */
  getBehind(group: number, buffer: Buffer, keyStart: number, keyEnd: number, tier: ReadTier): number;
  scan(group: number, request: ScanRequest, tier: ReadTier): ScanPage | NotInMemory;
  pinSnapshot(): Snapshot;

  // Loads do the same reads on the addon's threads. Callbacks come in any order, and not at all
  // after `close` or a failure.
  /** `areOnDisk`: `get` has just refused these rows, so it is no use to look in memory again. */
  loadMany(
    group: number,
    keys: readonly ByteString[],
    done: (values: (ByteString | null)[]) => void,
    snapshot?: Snapshot,
    areOnDisk?: boolean,
  ): void;
  /**
   * `loadMany` without strings, for rows that may well be in memory. Calls `each` for every key whose value is not too long, and then
   * `done`. `each` must copy the bytes, and must not call the storage. The keys must not change before `done`.
   */
  loadBytes(group: number, keys: RowKeys, each: ValueReceiver, done: () => void): void;
  loadScan(group: number, request: ScanRequest, done: (page: ScanPage) => void): void;
  /**
   * Counts rows exactly. It reads only those that are hidden, or have expired and are not deleted yet. The returned function
   * cancels the count; `done` is then not called.
   */
  countRows(group: number, request: CountRequest, done: (count: RowCount) => void): () => void;
  /**
   * Reads the first headers of each slot that has any, to estimate how many keys each slot has. Costs one seek per
   * slot and the rows read.
   */
  sampleSlots(group: number, request: SlotSampleRequest, done: (samples: SlotSample[]) => void): void;
}

export interface Storage extends RowStorage {
  readonly nodeId: number;
  /**
   * A random number, drawn when the directory was first opened. A checkpoint gets a new one when it is first opened, so
   * it never passes for the original.
   */
  readonly incarnation: number;
  /** Copies of whole groups, for members that are new or far behind. */
  readonly groupSnapshots: GroupSnapshots;
  /** Absent if the storage has no files. */
  readonly tables?: TableFiles;
  /** Absent if the disk takes no time. */
  readonly diskTimes?: DiskTimes | undefined;

  /** Sets the listener. Call this once, before anything is submitted. */
  listen(listener: StorageListener): void;

  // Metadata of the node. Small and rarely written, so a write is synced before the call returns.
  readMetadata(name: string): ByteString | undefined;
  /**
   * `mayLag` is for values that only the next start reads, and whose loss harms no data. If the disk is slow, the call then returns
   * before they are written. If the disk fails, only the listener hears of it, so timers and messages may cause such a write.
   */
  writeMetadata(name: string, value: ByteString, urgency?: "mayLag"): void;

  // The raft log. Reads are synchronous, because they are rare: at start, and for a follower that is behind.
  /** All groups that have a log or data in this directory. */
  groups(): number[];
  readLogState(group: number): GroupLogState;
  /**
   * Reads the entries [low, high). Returns fewer if their payloads exceed `maxBytes`, but at least one. All of them
   * must be in the log.
   */
  readEntries(group: number, low: number, high: number, maxBytes: number): StoredEntry[];
  /**
   * Queues a log batch for the log thread and returns its ticket: 1, 2, 3 and so on. The object can be cleared and
   * reused at once.
   */
  submitLog(batch: LogBatch): number;
  /**
   * Tries to write and sync the log batch before returning. This blocks the event loop, but saves two thread wake-ups.
   *
   * Returns true if the log batch is synced. `logSynced` is not called for it. Returns false if it was queued instead,
   * as by `submitLog`. This happens if an earlier log batch is not synced yet, if the log thread is busy, or if there
   * is a compaction in it. It gets the next ticket in both cases. If the write or sync fails, the result is false and
   * `failed` is called later.
   */
  submitLogInPlace(batch: LogBatch): boolean;

  // Applied data.
  /** Applies the group's entries up to `lastIndex`. They must be synced in this node's own log. */
  submitApply(group: number, lastIndex: number): void;
  /** Requests a flush of the applied data. `persisted` reports the result. */
  flush(): void;
  /** Requests that deleted rows leave the disk soon. Repeat it while space is short: each time does a part. */
  reclaimSpace(): void;
  /**
   * The same for large deletions, removed groups and compacted log entries alone. Call it from time to time: it is cheap. While little is
   * written, it also has values compressed. Until their old copies are freed, that takes up to `roomBytes` of the disk.
   */
  reclaimDeletions(roomBytes?: number): void;
  /** Exports and the compression of values rest this many times as long as they work (`Pacer`). Absent if they take no time. */
  setPace?(restPerWork: number): void;

  findGarbage(group: number, request: GarbageRequest, done: (garbage: Garbage) => void): void;
  /** The tallies that have rows, by rising id. They come from memory, and include expired rows. */
  readTallies(group: number, space: number): Tally[];
  /** Finds headers or items in the order of their times. */
  findExpiring(group: number, request: ExpiringRequest, done: (page: ExpiringPage) => void): void;

  /**
   * Deletes the group's log, state and rows, and what was received for it. Once begun, a crash does not stop the
   * removal: the next start completes it. First finishes everything that was submitted for the group. Until `done`,
   * submit nothing more for it. Afterwards the group can begin anew.
   */
  removeGroup(group: number, done: () => void): void;

  /**
   * Writes a consistent copy of the whole directory to `checkpoints`/`name`. It can be opened as a data directory.
   * Afterwards, the oldest checkpoints by name are removed, so that `kept` remain. Only one checkpoint can be made at
   * a time. If it fails, the storage continues, unless one of its own writes failed.
   */
  checkpoint(name: string, kept: number, done: (failure: BasaltError | undefined) => void): void;
  /** The names of all checkpoints, oldest first. */
  checkpoints(): string[];

  /** Estimates the disk space of the group's rows. RocksDB counts rows once they are flushed, and deleted ones until they are compacted. */
  measureGroup(group: number, done: (bytes: number) => void): void;

  /** Returns unused memory to the operating system. */
  releaseMemory(done: () => void): void;
  /** Changes the size of the block cache, and returns what it then holds. Absent if the storage has none. */
  limitCache?(bytes: number): number;
  memory(): StorageMemory;
  statistics(): StorageStatistics;

  /**
   * Finishes all submitted work, flushes the data and releases the directory. Reports nothing more. Rejects if
   * something failed and the listener was not told.
   */
  close(): Promise<void>;
}
