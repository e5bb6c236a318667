// The messages with which a leader copies a group to a member that is new or far behind.
//
//   leader                                       member
//     │── offer: description, configuration ──────▶│  which bytes are already here?
//     │◀───────────────────────────── position ────│
//     │── chunk ──────────────────────────────────▶│  writes it
//     │── chunk ──────────────────────────────────▶│
//     │◀───────────────────────────── position ────│
//     ⋮                                            ⋮  checks the files, then passes the snapshot to its Raft core,
//     │◀─────────── the core's usual answer ───────│  which accepts or ignores it
//
// Any message may be lost, repeated or late. If the position does not advance for a while, the leader sends another
// offer, and the answer tells it where to continue. So a broken connection and a restarted member need no messages of
// their own.
//
// A *position* counts the bytes of all files, one after another.
import type { SnapshotFile } from "../../../storage/engine/index";

export type SnapshotMessageKind = "offer" | "position" | "chunk" | "cancel";

export interface SnapshotMessage {
  readonly kind: SnapshotMessageKind;
  readonly group: number;
  /** The id of the export, which `SnapshotDescription` explains. */
  readonly id: number;
  /** Offers of a transfer are numbered. A position repeats the number of the last offer. 0 in other messages. */
  readonly round: number;
  /** In an offer: the term in which the sender leads. */
  readonly term: number;
  /** The first byte that is missing, or the first byte of a chunk. */
  readonly position: number;
  /** In an offer: the configuration as of the snapshot's last entry, as it is stored. */
  readonly configuration: Uint8Array;
  /** In an offer: the encoded description. In a chunk: the bytes, all from one file. */
  readonly bytes: Uint8Array;
}

export const NO_BYTES: Uint8Array = new Uint8Array(0);

export interface FilePlace {
  readonly file: number;
  readonly offset: number;
  /** The bytes from this place to the end of the file. */
  readonly left: number;
}

/** Converts positions to places in files. */
export class FileLayout {
  private readonly starts: number[] = [];
  readonly totalBytes: number;

  constructor(private readonly files: readonly SnapshotFile[]) {
    let bytes = 0;
    for (const file of files) {
      this.starts.push(bytes);
      bytes += file.bytes;
    }
    this.totalBytes = bytes;
  }

  /** The place of a byte, or undefined if there is no such byte. */
  placeOf(position: number): FilePlace | undefined {
    if (position < 0 || position >= this.totalBytes) return undefined;
    const file = this.starts.findLastIndex((start) => start <= position);
    const offset = position - this.starts[file]!;
    return { file, offset, left: this.files[file]!.bytes - offset };
  }

  /** The first missing byte, if each file has this length so far. */
  firstMissing(lengths: readonly number[]): number {
    const file = this.files.findIndex(({ bytes }, at) => lengths[at]! < bytes);
    return file === -1 ? this.totalBytes : this.starts[file]! + lengths[file]!;
  }
}
