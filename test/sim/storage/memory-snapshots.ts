// Group snapshots and the removal of groups, in the in-memory twin.
//
// Each call is a generator. Every `yield` ends a step of a background thread, so a driver can place a crash there. The
// steps run as loads (`stepLoad`), in random order among the other loads.
import { assert, crc32c } from "../../../src/base/primitives/index";
import type { BasaltError, SeededRandom } from "../../../src/base/primitives/index";
import { snapshotError } from "../../../src/storage/engine/group-snapshot";
import type {
  ExportOptions,
  GroupSnapshots,
  RestoredState,
  SnapshotDescription,
  SnapshotFile,
} from "../../../src/storage/engine/group-snapshot";
import type { AppliedRecord } from "../../../src/storage/engine/types";
import type { AppliedRows } from "./applied-rows";
import { changedLog, changedRows } from "./group-changes";
import type { GroupChange } from "./group-changes";
import type { MemoryDisk } from "./memory-disk";
import type { MemoryLog } from "./memory-log";
import { ReceivedSnapshot } from "./received-snapshot";
import { exportedFiles } from "./snapshot-files";

/** Work that ends with a report to the caller, or without one if the storage has failed. */
export type BackgroundSteps = Generator<undefined, (() => void) | undefined, void>;

export interface SnapshotThreads {
  /** Runs the steps, one at each `stepLoad`. */
  run(steps: BackgroundSteps): void;
  /** Returns whether the disk can write the rows and records of a changed group. If not, the storage fails. */
  canChangeGroups(): boolean;
}

export class MemorySnapshots implements GroupSnapshots {
  private readonly exports = new Map<number, readonly Buffer[]>();
  /** Ids that this process has begun to receive. Parts of an earlier process count only after `receive`. */
  private readonly begun = new Set<number>();
  /** Groups that are being replaced or removed. */
  private readonly changing = new Set<number>();
  /** Calls that work on received files. */
  private unanswered = 0;

  constructor(
    private readonly disk: MemoryDisk,
    private readonly log: MemoryLog,
    private readonly rows: AppliedRows,
    private readonly random: SeededRandom,
    private readonly fileBytes: number,
    private readonly threads: SnapshotThreads,
  ) {}

  export(
    group: number,
    _options: ExportOptions,
    done: (result: SnapshotDescription | BasaltError) => void,
  ): AppliedRecord {
    assert(!this.changing.has(group), "a group is not exported while it is restored or removed");
    const { image } = this.rows;
    const applied = this.rows.applied(group);
    const id = 1 + this.random.next32() * 0x10_0000 + this.random.below(0x10_0000);
    const files: Buffer[] = [];
    const described: SnapshotFile[] = [];
    const steps = function* (this: MemorySnapshots): BackgroundSteps {
      for (const { family, file } of exportedFiles(image, group, this.fileBytes)) {
        if (this.filesFail) return () => done(this.failure("written"));
        files.push(file);
        described.push({ family, bytes: file.length, checksum: crc32c(file) });
        yield undefined;
      }
      this.exports.set(id, files);
      return () => done({ group, id, applied, files: described });
    };
    this.threads.run(steps.call(this));
    return applied;
  }

  readChunk(
    id: number,
    file: number,
    offset: number,
    maxBytes: number,
    done: (result: Uint8Array | BasaltError) => void,
  ): void {
    this.once(() => {
      const source = this.exports.get(id)?.[file];
      if (!source) return () => done(unknownSnapshot());
      if (this.filesFail) return () => done(this.failure("read"));
      return () => done(Buffer.from(source.subarray(offset, offset + maxBytes)));
    });
  }

  release(id: number): void {
    this.exports.delete(id);
  }

  receive(description: SnapshotDescription, done: (received: readonly number[] | BasaltError) => void): void {
    const { group, id } = description;
    assert(this.unanswered === 0, "a snapshot is received after the answers to all earlier calls");
    this.onReceived(() => {
      if (this.filesFail) return () => done(this.failure("written"));
      const present = this.disk.received.get(group);
      const snapshot = present?.description.id === id ? present : new ReceivedSnapshot(description);
      this.disk.received.set(group, snapshot);
      this.begun.add(id);
      const { received } = snapshot;
      return () => done(received);
    });
  }

  writeChunk(
    id: number,
    file: number,
    offset: number,
    bytes: Uint8Array,
    done: (failure: BasaltError | undefined) => void,
  ): void {
    const copy = Buffer.from(bytes);
    this.onReceived(() => {
      const snapshot = this.receivedSnapshot(id);
      if (!snapshot) return () => done(unknownSnapshot());
      if (this.filesFail) return () => done(this.failure("written"));
      const failure = snapshot.append(file, offset, copy) ? undefined : misplacedChunk(file, offset);
      return () => done(failure);
    });
  }

  verify(id: number, done: (failure: BasaltError | undefined) => void): void {
    this.onReceived(() => {
      const snapshot = this.receivedSnapshot(id);
      if (!snapshot) return () => done(unknownSnapshot());
      const failure = this.filesFail ? this.failure("read") : snapshot.verify();
      return () => done(failure);
    });
  }

  restore(id: number, state: RestoredState, done: (failure: BasaltError | undefined) => void): void {
    const snapshot = this.receivedSnapshot(id);
    assert(snapshot?.isVerified, "a snapshot is verified before it is restored");
    const { group, applied } = snapshot.description;
    if (applied.index <= this.rows.submittedIndex(group)) {
      return this.once(() => () => done(outdatedSnapshot(group, applied.index)));
    }
    const copy = { configuration: Buffer.from(state.configuration), hardState: { ...state.hardState } };
    this.change(group, { kind: "restore", applied, state: copy }, snapshot.contents, () => done(undefined));
  }

  abandon(group: number, done: (failure: undefined) => void): void {
    assert(!this.changing.has(group), "a snapshot is not abandoned while it is restored");
    this.onReceived(() => {
      this.disk.received.delete(group);
      return () => done(undefined);
    });
  }

  remove(group: number, done: () => void): void {
    this.change(group, { kind: "remove" }, [], done);
  }

  /** Asserts that the caller submits nothing for a group that is being replaced or removed. */
  checkStable(group: number): void {
    assert(!this.changing.has(group), "nothing is submitted for a group while it is restored or removed");
  }

  /** Replaces rows and log of a group, in the steps that group-changes.ts explains. */
  private change(group: number, change: GroupChange, files: readonly Buffer[], done: () => void): void {
    this.checkStable(group);
    this.changing.add(group);
    const steps = function* (this: MemorySnapshots): BackgroundSteps {
      while (this.log.isWriting(group) || this.rows.isApplying(group)) yield undefined;
      if (!this.threads.canChangeGroups()) return undefined;
      this.disk.changes.set(group, change);
      yield undefined;
      if (!this.threads.canChangeGroups()) return undefined;
      this.disk.data = changedRows(this.disk.data, group, files);
      this.rows.replaceGroup(group, changedRows(this.rows.image, group, files));
      yield undefined;
      if (!this.threads.canChangeGroups()) return undefined;
      this.disk.finishChange(group, change);
      this.log.replaceGroup(group, changedLog(group, change));
      return () => {
        this.changing.delete(group);
        done();
      };
    };
    this.threads.run(steps.call(this));
  }

  private onReceived(step: () => () => void): void {
    this.unanswered++;
    this.once(() => {
      const report = step();
      return () => {
        this.unanswered--;
        report();
      };
    });
  }

  private once(step: () => () => void): void {
    const steps = function* (): BackgroundSteps {
      return step();
    };
    this.threads.run(steps());
  }

  private receivedSnapshot(id: number): ReceivedSnapshot | undefined {
    if (!this.begun.has(id)) return undefined;
    return [...this.disk.received.values()].find(({ description }) => description.id === id);
  }

  private get filesFail(): boolean {
    return this.disk.failing.has("snapshotFile");
  }

  private failure(what: string): BasaltError {
    return snapshotError(
      "SNAPSHOT_FAILED",
      `A file of a snapshot cannot be ${what} (the disk failed). Only this transfer ends.`,
    );
  }
}

function unknownSnapshot(): BasaltError {
  return snapshotError(
    "SNAPSHOT_UNKNOWN",
    "This snapshot does not exist here (any more). Begin a new transfer.",
  );
}

function misplacedChunk(file: number, offset: number): BasaltError {
  return snapshotError(
    "SNAPSHOT_MISPLACED",
    `The bytes at ${offset} of file ${file} do not continue it; nothing was written. Ask for the length that is here.`,
  );
}

function outdatedSnapshot(group: number, index: number): BasaltError {
  return snapshotError(
    "SNAPSHOT_OUTDATED",
    `The snapshot of shard ${group} ends at entry ${index}, which this node has already passed; nothing was restored.`,
  );
}
