// Remembers how far each member has acknowledged the log. A member whose log ends earlier was restored from an old copy of its
// directory. It has forgotten entries that were committed with its help, so it must not vote.
//
// The leader of the group writes the indexes down about once a second, while there are other writes. So all replicas know
// them, also after a restart of the whole cluster:
//
//   node 3 acknowledges entry 70      the leader writes {3: 70}
//   an old copy of node 3 starts      its hello says that its log ends at 50, so every member refuses it
//
// A copy that lacks only the entries of the last second is not found.
import {
  BasaltError,
  ByteReader,
  byteString,
  bytesOf,
  nodeOfReplica,
  putU16,
  putU64,
} from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, metaKey } from "../../storage/index";
import type { Storage } from "../../storage/index";
import type { Evaluator } from "../../kv/index";

/** A member has synced all entries up to `index`, and they are committed. */
export interface LogEnd {
  /** The replica id. */
  readonly node: number;
  readonly incarnation: number;
  readonly index: number;
}

export interface LogEndsOptions {
  readonly storage: Storage;
  readonly evaluator: Evaluator;
  readonly group: number;
  /** The members as the leader knows them now. */
  readonly present: () => readonly LogEnd[];
}

const KEY = metaKey(MetaField.logEnds);
const FORMAT = 1;
const HEAD_BYTES = 3;
const MEMBER_BYTES = 24;

export class LogEnds {
  /** The commit index after the last write of this object. Without later entries there is no news. */
  private writtenIndex = 0;
  /** A write waits for the end of a long write. */
  private isWaiting = false;

  constructor(private readonly options: LogEndsOptions) {}

  /** The last entry that this member is known to have acknowledged. */
  acknowledgedBy(node: number, incarnation: number): number {
    const end = this.endOn(nodeOfReplica(node), incarnation);
    return end?.node === node ? end.index : 0;
  }

  /** The same for the member on a node, whatever its generation. */
  endOn(node: number, incarnation: number): LogEnd | undefined {
    const { storage, group } = this.options;
    const row = storage.get(group, KEY, "anywhere");
    if (typeof row !== "string") return undefined;
    return decodeLogEnds(row).find(
      (end) => nodeOfReplica(end.node) === node && end.incarnation === incarnation,
    );
  }

  /** A new leader knows nothing of a member that has not answered yet. Then the position from earlier terms counts. */
  private furthest({ node, incarnation, index }: LogEnd): LogEnd {
    return { node, incarnation, index: Math.max(index, this.acknowledgedBy(node, incarnation)) };
  }

  /** Call this once a second. Only the leader writes, and only if there were other writes. */
  write(): void {
    if (this.isWaiting) return;
    this.isWaiting = true;
    this.options.evaluator.whenFree(() => {
      this.isWaiting = false;
      this.writeNow();
    });
  }

  private writeNow(): void {
    const { evaluator, present } = this.options;
    if (!evaluator.available || evaluator.congested) return;
    if (evaluator.committedIndex <= this.writtenIndex) return;
    const ends = present();
    if (ends.length < 2) return;
    evaluator.beginLatest().put(KEY, encodeLogEnds(ends.map((end) => this.furthest(end))));
    const sequence = evaluator.finish();
    const noteIndex = (): void => void (this.writtenIndex = evaluator.committedIndex);
    if (sequence > 0) evaluator.waitFor(sequence, { released: noteIndex, lost: () => undefined });
  }
}

export function encodeLogEnds(ends: readonly LogEnd[]): ByteString {
  const bytes = Buffer.alloc(HEAD_BYTES + ends.length * MEMBER_BYTES);
  bytes[0] = FORMAT;
  putU16(bytes, 1, ends.length);
  ends.forEach(({ node, incarnation, index }, position) => {
    const at = HEAD_BYTES + position * MEMBER_BYTES;
    putU64(bytes, at, node);
    putU64(bytes, at + 8, incarnation);
    putU64(bytes, at + 16, index);
  });
  return byteString(bytes, 0, bytes.length);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeLogEnds(row: ByteString): LogEnd[] {
  const reader = new ByteReader(bytesOf(row));
  const format = reader.u8();
  const count = reader.u16();
  if (reader.failed || format !== FORMAT || reader.remaining !== count * MEMBER_BYTES) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The stored positions of the cluster's members cannot be decoded. Restore this node from another copy.",
    );
  }
  return Array.from({ length: count }, () => {
    const [node, incarnation, index] = [reader.replicaId(), reader.u64(), reader.u64()];
    return { node, incarnation, index };
  });
}
