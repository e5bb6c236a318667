// The part of a node's data directory that survives a crash, for the in-memory twin:
//
// - the synced raft logs;
// - log batches that are written but not synced, each of them atomic. A crash keeps the first few of them;
// - the applied data at its last flush;
// - the metadata;
// - received parts of group snapshots, and records of groups that are being replaced (group-changes.ts).
//
// One MemoryStorage at a time uses a disk. After `crash` or `close`, the next one can open it. Failing operations are
// configured here, so a broken disk stays broken after a restart.
import { BasaltError, assert, byteString, putU64 } from "../../../src/base/primitives/index";
import type { ByteString, SeededRandom } from "../../../src/base/primitives/index";
import { u32String } from "../../../src/storage/engine/keys";
import { MetaField, metaKey } from "../../../src/storage/engine/row-kinds";
import { encodeAppliedRecord } from "./entry-applier";
import { changedLog, changedRows } from "./group-changes";
import type { GroupChange } from "./group-changes";
import { GroupLog } from "./group-log";
import type { LogWrite } from "./group-log";
import { RowImage } from "./ordered-map";
import type { ReceivedSnapshot } from "./received-snapshot";

/**
 * `snapshotFile` covers reads and writes of the files of group snapshots, `groupChange` the restore or removal of a
 * group.
 */
export type DiskOperation =
  | "logWrite"
  | "logSync"
  | "dataWrite"
  | "dataFlush"
  | "metadataWrite"
  | "checkpoint"
  | "snapshotFile"
  | "groupChange";

export interface CrashOptions {
  /**
   * `kill` ends only the process, so all written bytes survive. `powerLoss`, the default, keeps a random number of the
   * first unsynced log batches.
   */
  readonly kind?: "kill" | "powerLoss";
  /**
   * Overrides `kind`: keep no unsynced log batches, a random number of the first ones, all of them, or exactly this
   * many.
   */
  readonly unsynced?: "lost" | "prefix" | "kept" | number;
}

function u64String(value: number): ByteString {
  const bytes = Buffer.alloc(8);
  putU64(bytes, 0, value);
  return byteString(bytes, 0, 8);
}

export class MemoryDisk {
  readonly metadata = new Map<string, ByteString>();
  nodeId: number | undefined;
  incarnation = 0;
  /** The operations that fail. */
  readonly failing = new Set<DiskOperation>();
  /** The synced logs of all groups. */
  readonly syncedLogs = new Map<number, GroupLog>();
  /** Log batches that are written but not synced, oldest first. */
  private unsynced: LogWrite[] = [];
  /** The applied data and applied records at the last flush. */
  data: RowImage = RowImage.empty;
  isOpen = false;
  /** Checkpoints by name. Each is a disk that can be opened. */
  readonly checkpoints = new Map<string, MemoryDisk>();
  /** Whether this is a checkpoint that no storage has opened yet. Its first storage draws a new incarnation. */
  isCheckpoint = false;
  /** Received group snapshots by group. Checkpoints do not contain them. */
  readonly received = new Map<number, ReceivedSnapshot>();
  /** Groups whose restore or removal has begun. */
  readonly changes = new Map<number, GroupChange>();

  /** As `cp -a` of a directory that no process uses. */
  copy(data = this.data): MemoryDisk {
    const copy = new MemoryDisk();
    for (const [key, value] of this.metadata) copy.metadata.set(key, value);
    copy.nodeId = this.nodeId;
    copy.incarnation = this.incarnation;
    for (const [group, log] of this.openedLogs()) copy.syncedLogs.set(group, log);
    copy.data = data;
    for (const [group, change] of this.changes) copy.changes.set(group, change);
    return copy;
  }

  /** Saves a copy of this disk with `data` as applied rows. Removes the oldest checkpoints, so that `kept` remain. */
  addCheckpoint(name: string, kept: number, data: RowImage): true {
    const copy = this.copy(data);
    copy.isCheckpoint = true;
    this.checkpoints.set(name, copy);
    const names = [...this.checkpoints.keys()].sort();
    for (const old of names.slice(0, Math.max(0, names.length - kept))) this.checkpoints.delete(old);
    return true;
  }

  private openedLogs(): Map<number, GroupLog> {
    return new Map([...this.syncedLogs].map(([group, log]) => [group, log.copy()]));
  }

  /** Finishes what a crash has interrupted. Then a storage may open the disk. Throws BasaltError DIR_IN_USE, DIR_NODE_ID. */
  recover(nodeId: number, random: SeededRandom): void {
    if (this.isOpen) throw new BasaltError("DIR_IN_USE", "The data directory is in use by another process.");
    if (this.nodeId !== undefined && this.nodeId !== nodeId) {
      throw new BasaltError(
        "DIR_NODE_ID",
        `The data directory belongs to node ${this.nodeId}, not to node ${nodeId}. Start it with its own id.`,
      );
    }
    if (this.nodeId === undefined || this.isCheckpoint) {
      this.claim(nodeId, 1 + random.next32() * 0x10_0000 + random.below(0x10_0000));
    }
    this.recoverChanges();
  }

  /** Writes the metadata of the first start. */
  private claim(nodeId: number, incarnation: number): void {
    this.nodeId = nodeId;
    this.incarnation = incarnation;
    this.isCheckpoint = false;
    this.metadata.set("format-version", u32String(1));
    this.metadata.set("node-id", u64String(nodeId));
    this.metadata.set("incarnation", u64String(incarnation));
  }

  get unsyncedBatches(): number {
    return this.unsynced.length;
  }

  /**
   * Accepts a write, even one that is then reported as failed. Such a write may have reached the disk, so it can
   * survive a crash.
   */
  writeLog(write: LogWrite): void {
    this.unsynced.push(write);
  }

  syncLog(): void {
    for (const write of this.unsynced) this.sink(write);
    this.unsynced = [];
  }

  /** The last step of a group's restore or removal: its log changes, and the record goes. */
  finishChange(group: number, change: GroupChange): void {
    // The sync covers everything that was written before.
    this.syncLog();
    const log = changedLog(group, change);
    if (log) this.syncedLogs.set(group, log);
    else this.syncedLogs.delete(group);
    this.changes.delete(group);
    this.received.delete(group);
  }

  /** Completes or drops the changes that a crash has interrupted. */
  private recoverChanges(): void {
    for (const [group, change] of this.changes) {
      if (change.kind === "remove") {
        this.data = changedRows(this.data, group, []);
      } else {
        const applied = this.data.get(u32String(group) + metaKey(MetaField.applied));
        if (applied !== encodeAppliedRecord(change.applied)) {
          this.changes.delete(group);
          continue;
        }
      }
      this.finishChange(group, change);
    }
  }

  /** Returns copies of the logs for a storage that opens the disk. */
  openLogs(): Map<number, GroupLog> {
    assert(this.unsynced.length === 0, "a disk is opened only after a crash or a close");
    return this.openedLogs();
  }

  /** Keeps some of the unsynced log batches, as `options` say, and loses the others. */
  crash(random: SeededRandom, options: CrashOptions = {}): void {
    const kept = this.surviving(random, options);
    for (const write of this.unsynced.slice(0, kept)) this.sink(write);
    this.unsynced = [];
    for (const snapshot of this.received.values()) {
      snapshot.isVerified = false;
      if (options.kind !== "kill" && options.unsynced !== "kept") snapshot.losePower(random);
    }
    this.isOpen = false;
  }

  /** Flips a bit in a synced log entry, as a failing disk might. */
  damageLogEntry(group: number, index: number, byte: number): void {
    const log = this.syncedLogs.get(group);
    assert(log !== undefined, "the damaged entry exists");
    const row = log.row(index);
    assert(byte < row.length, "the damaged byte lies within the entry");
    row[byte]! ^= 1;
  }

  private surviving(random: SeededRandom, options: CrashOptions): number {
    const written = this.unsynced.length;
    const unsynced = options.unsynced ?? (options.kind === "kill" ? "kept" : "prefix");
    if (typeof unsynced === "number") return Math.min(unsynced, written);
    return unsynced === "kept" ? written : unsynced === "lost" ? 0 : random.between(0, written);
  }

  private sink(write: LogWrite): void {
    for (const change of write.changes) {
      let log = this.syncedLogs.get(change.group);
      if (!log) {
        log = new GroupLog(change.group);
        this.syncedLogs.set(change.group, log);
      }
      log.apply(change);
    }
  }
}
