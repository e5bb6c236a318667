// Group snapshots in the addon. native/src/transfer does the work; this file converts the calls and their answers.
//
// The first byte of an answer is 0 if the call succeeded. Otherwise the code of an error follows, a line break and its
// message (native/src/addon/engine-object-snapshots.cc).
import { assert, getU64 } from "../../../base/primitives/index";
import type { BasaltError } from "../../../base/primitives/index";
import type { AppliedRecord, NativeEngine } from "../../addon/index";
import { decodeSnapshotDescription, encodeSnapshotDescription, snapshotError } from "../group-snapshot";
import type {
  ExportOptions,
  GroupSnapshots,
  Outcome,
  RestoredState,
  SnapshotDescription,
} from "../group-snapshot";

/** Registers a load and returns its number. undefined after a failure of the storage: the load is never answered. */
export type AddLoad = (unpack: (packed: Buffer) => void) => number | undefined;

const NOT_APPLIED: AppliedRecord = { index: 0, term: 0, hlcMs: 0, hlcCounter: 0 };

function unpack<T>(packed: Buffer, read: (answer: Buffer) => T): T | BasaltError {
  if (packed[0] === 0) return read(packed.subarray(1));
  const text = packed.toString("utf8", 1);
  const end = text.indexOf("\n");
  return snapshotError(text.slice(0, end), text.slice(end + 1));
}

function lengthsOf(answer: Buffer): number[] {
  return Array.from({ length: answer.length / 8 }, (_, file) => getU64(answer, file * 8));
}

export class NativeSnapshots implements GroupSnapshots {
  constructor(
    private readonly engine: NativeEngine,
    private readonly addLoad: AddLoad,
    /** Whether the engine still accepts calls that are not answered. */
    private readonly isOpen: () => boolean,
  ) {}

  export(group: number, options: ExportOptions, done: Outcome<SnapshotDescription>): AppliedRecord {
    const load = this.addLoad((packed) => done(unpack(packed, decodeSnapshotDescription)));
    if (load === undefined) return NOT_APPLIED;
    return this.engine.exportSnapshot(load, group, options.maxBytesPerSecond ?? 0);
  }

  readChunk(id: number, file: number, offset: number, maxBytes: number, done: Outcome<Uint8Array>): void {
    const load = this.addLoad((packed) => done(unpack(packed, (bytes) => bytes)));
    if (load !== undefined) this.engine.readSnapshotChunk(load, id, file, offset, maxBytes);
  }

  release(id: number): void {
    if (this.isOpen()) this.engine.releaseSnapshotExport(id);
  }

  receive(description: SnapshotDescription, done: Outcome<readonly number[]>): void {
    const load = this.addLoad((packed) => done(unpack(packed, lengthsOf)));
    if (load !== undefined) this.engine.receiveSnapshot(load, encodeSnapshotDescription(description));
  }

  writeChunk(id: number, file: number, offset: number, bytes: Uint8Array, done: Outcome): void {
    const load = this.addOutcome(done);
    if (load !== undefined) this.engine.writeSnapshotChunk(load, id, file, offset, bytes);
  }

  verify(id: number, done: Outcome): void {
    const load = this.addOutcome(done);
    if (load !== undefined) this.engine.verifySnapshot(load, id);
  }

  restore(id: number, state: RestoredState, done: Outcome): void {
    const load = this.addOutcome(done);
    const { term, vote, commit } = state.hardState;
    if (load !== undefined) this.engine.restoreSnapshot(load, id, state.configuration, term, vote, commit);
  }

  abandon(group: number, done: Outcome): void {
    const load = this.addOutcome(done);
    if (load !== undefined) this.engine.abandonSnapshot(load, group);
  }

  remove(group: number, done: () => void): void {
    const load = this.addOutcome((failure) => {
      assert(failure === undefined, "the removal of a group fails only with the storage");
      done();
    });
    if (load !== undefined) this.engine.removeGroup(load, group);
  }

  private addOutcome(done: Outcome): number | undefined {
    return this.addLoad((packed) => done(unpack(packed, () => undefined)));
  }
}
