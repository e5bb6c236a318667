// Snapshots of a Raft group: all its rows as files, which travel to another node and replace the group there.
//
//   sender                                     receiver
//   export    write the files                  receive      which bytes are already here?
//   readChunk ───────── network ─────────────► writeChunk   in pieces, resumed after a broken connection
//   release   delete the files                 verify       checksums; the files are synced
//                                              (the Raft core accepts the snapshot)
//                                              restore      rows, log and state change together
//
// README.md, "Snapshots of a group", has the protocol on disk. Nothing here holds more than a few chunks in memory.
//
// Callbacks follow the rules of `Storage`: they never run during the call, and not at all after `close` or a failure of
// the storage. A `BasaltError` that a callback receives concerns only that transfer, and the storage goes on.
import { BasaltError, ByteReader, Layout, bytesOf, crc32c } from "../../base/primitives/index";
import type { AppliedRecord, HardStateRecord } from "../addon/index";

export const SNAPSHOT_FORMAT = 1;
const MAX_SNAPSHOT_FILES = 0xffff;
const FILE_BYTES = 13;
const CRC_BYTES = 4;

/** The column family whose rows a file replaces: all spaces below 0x40, or the tombstones. The numbers are stored. */
export const SnapshotFamily = { keyValues: 1, tombstones: 2 } as const;

export interface SnapshotFile {
  /** A number of SnapshotFamily. */
  readonly family: number;
  readonly bytes: number;
  /** CRC32C of the whole file. */
  readonly checksum: number;
}

/** Describes an exported snapshot. Sent to the receiver before the first chunk. */
export interface SnapshotDescription {
  readonly group: number;
  /** A random number. Two exports never share it, so parts of different exports are never mixed. */
  readonly id: number;
  /** The last entry whose rows the files contain. */
  readonly applied: AppliedRecord;
  readonly files: readonly SnapshotFile[];
}

export interface ExportOptions {
  /** Limits how fast the files are written. Default: no limit. */
  readonly maxBytesPerSecond?: number;
}

/** The state of the group's log after a restore. Its truncation point is the snapshot's applied entry. */
export interface RestoredState {
  /** The configuration as of the snapshot's applied entry, encoded by the raft host. */
  readonly configuration: Uint8Array;
  readonly hardState: HardStateRecord;
}

/** Hears the result of a call, or why there is none. */
export type Outcome<Result = undefined> = (result: Result | BasaltError) => void;

export interface GroupSnapshots {
  /**
   * Writes all rows of the group to files. The rows are those of this moment, however long the export takes. Returns
   * the applied record of the same moment, so that the caller can note the configuration that belongs to it.
   *
   * The files remain until `release`. Those of an earlier process are deleted when the storage opens. Error:
   * SNAPSHOT_FAILED.
   */
  export(group: number, options: ExportOptions, done: Outcome<SnapshotDescription>): AppliedRecord;
  /**
   * Reads up to `maxBytes` of an exported file, and fewer only at its end. Errors: SNAPSHOT_UNKNOWN, SNAPSHOT_FAILED.
   */
  readChunk(id: number, file: number, offset: number, maxBytes: number, done: Outcome<Uint8Array>): void;
  /** Deletes the files of an export. Does nothing if the id is unknown. */
  release(id: number): void;

  /**
   * Prepares to receive a snapshot, or continues an interrupted transfer, also one of an earlier process. Answers how
   * many bytes of each file are already here. Drops the parts of any other snapshot of the same group. Calls may overtake
   * one another, so wait for the answers to all earlier ones on received files. Errors: SNAPSHOT_FAILED.
   */
  receive(description: SnapshotDescription, done: Outcome<readonly number[]>): void;
  /**
   * Appends bytes to a file. They must continue it, so submit the next chunk of a file when the last one is done.
   * Errors: SNAPSHOT_UNKNOWN, SNAPSHOT_MISPLACED (the bytes do not continue the file; nothing was written),
   * SNAPSHOT_FAILED (call `receive` to learn how much was written).
   */
  writeChunk(id: number, file: number, offset: number, bytes: Uint8Array, done: Outcome): void;
  /**
   * Checks the received files and syncs them. Reads every byte, so it can take seconds. Errors: SNAPSHOT_UNKNOWN,
   * SNAPSHOT_INCOMPLETE, SNAPSHOT_FAILED, and SNAPSHOT_DAMAGED: the damaged files were deleted, so `receive` answers 0
   * for them and they can be sent again.
   */
  verify(id: number, done: Outcome): void;
  /**
   * Replaces the group by a verified snapshot: its rows, its applied record, its log, its configuration and its hard
   * state. After a crash, all of them are old or all are new. Afterwards the log is empty and begins behind the
   * snapshot's applied entry, which counts as persisted.
   *
   * First finishes everything that was submitted for the group. Until `done`, submit nothing more for this group. Reads
   * continue, and see the old rows or the new ones. Neither `applied` nor `persisted` is reported for the snapshot.
   *
   * The error SNAPSHOT_OUTDATED means that entries at or above the snapshot's applied entry were already submitted to
   * be applied. Then nothing has changed. A failed write ends the storage, as everywhere.
   */
  restore(id: number, state: RestoredState, done: Outcome): void;
  /** Deletes what was received for the group, whether complete or not. */
  abandon(group: number, done: Outcome): void;
}

const APPLIED = Layout.of({ index: Layout.u64, term: Layout.u64, hlcMs: Layout.u48, hlcCounter: Layout.u16 });
const HEAD = Layout.of({ group: Layout.u32, id: Layout.u64, applied: APPLIED, count: Layout.u32 });
const FILE = Layout.of({ family: Layout.u8, bytes: Layout.u64, checksum: Layout.u32 });

/** Encodes a description: format u8 (1) ‖ head ‖ files ‖ CRC32C u32 of everything before it. */
export function encodeSnapshotDescription(description: SnapshotDescription): Buffer {
  const { files } = description;
  const body =
    HEAD.format(SNAPSHOT_FORMAT).encode({ ...description, count: files.length }) + FILE.list().encode(files);
  return bytesOf(body + Layout.u32.encode(crc32c(bytesOf(body), 0, body.length)));
}

/** Throws BasaltError SNAPSHOT_DESCRIPTION if the bytes are damaged or have an unknown format. */
export function decodeSnapshotDescription(bytes: Uint8Array): SnapshotDescription {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== SNAPSHOT_FORMAT) throw refused(`format ${format} is unknown`);
  const { count, ...head } = HEAD.read(reader);
  if (reader.failed || count === 0 || count > MAX_SNAPSHOT_FILES) throw refused("its head is damaged");
  if (reader.remaining !== count * FILE_BYTES + CRC_BYTES) throw refused("its length is wrong");
  const files = Array.from({ length: count }, () => FILE.read(reader));
  if (
    files.some(({ family }) => family !== SnapshotFamily.keyValues && family !== SnapshotFamily.tombstones)
  ) {
    throw refused("a file has an unknown column family");
  }
  const checksum = reader.u32();
  if (reader.failed) throw refused("a number is out of range");
  if (checksum !== crc32c(bytes, 0, bytes.length - CRC_BYTES)) throw refused("its checksum does not match");
  return { ...head, files };
}

function refused(what: string): BasaltError {
  return new BasaltError(
    "SNAPSHOT_DESCRIPTION",
    `The description of a snapshot cannot be used (${what}); nothing was received.`,
  );
}

const LASTING_ERRORS = new Set(["SNAPSHOT_OUTDATED", "SNAPSHOT_INCOMPLETE"]);

/** An error that ends a transfer. Most of them allow another attempt. */
export function snapshotError(code: string, message: string): BasaltError {
  return new BasaltError(code, message, { retryable: !LASTING_ERRORS.has(code) });
}
