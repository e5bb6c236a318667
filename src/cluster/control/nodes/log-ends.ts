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
import { Layout, byteString, nodeOfReplica } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import {
  EntryKind,
  MetaField,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  metaKey,
  readPayloadHeader,
  wholeBatchMs,
} from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";
import { GroupRow } from "../group-rows";

/** A member has synced all entries up to `index`, and they are committed. */
const LOG_END = Layout.of({ node: Layout.replicaId, incarnation: Layout.u64, index: Layout.u64 });
export type LogEnd = LaidOut<typeof LOG_END>;

export const LOG_ENDS = new GroupRow(
  metaKey(MetaField.logEnds),
  LOG_END.list(Layout.u16).format(1),
  "The stored positions of the cluster's members",
);

/**
 * The positions in the last entry of a log that has just been opened. After the last write of a client, that entry is this row. A restart does
 * not know it as committed, but its positions are true all the same.
 */
export function unappliedLogEnds(
  storage: Pick<Storage, "readApplied" | "readEntries" | "readLogState">,
  group: number,
): readonly LogEnd[] {
  const { lastIndex, truncatedIndex } = storage.readLogState(group);
  if (lastIndex <= Math.max(storage.readApplied(group).index, truncatedIndex)) return [];
  const { type, payload: bytes } = storage.readEntries(group, lastIndex, lastIndex + 1, 1)[0]!;
  const payload = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (type !== EntryKind.normal || wholeBatchMs(payload) === 0) return [];
  const { operationCount } = readPayloadHeader(payload);
  const operations = new OperationReader(payload, PAYLOAD_HEADER_BYTES, payload.length, operationCount);
  while (operations.next()) {
    const { tag, keyStart, keyEnd, valueStart, valueEnd } = operations;
    if (tag === OperationTag.put && byteString(payload, keyStart, keyEnd) === LOG_ENDS.key)
      return LOG_ENDS.decode(byteString(payload, valueStart, valueEnd));
  }
  return [];
}

export interface LogEndsOptions extends Needs<"storage" | "evaluator"> {
  readonly group: number;
  /** The members as the leader knows them now. */
  readonly present: () => readonly LogEnd[];
}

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
    const ends = LOG_ENDS.read(storage, group);
    return ends?.find((end) => nodeOfReplica(end.node) === node && end.incarnation === incarnation);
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
    evaluator.beginLatest().put(LOG_ENDS.key, LOG_ENDS.encode(ends.map((end) => this.furthest(end))));
    const sequence = evaluator.finish();
    const noteIndex = (): void => {
      this.writtenIndex = evaluator.committedIndex;
    };
    if (sequence > 0) evaluator.waitFor(sequence, { released: noteIndex, lost: () => undefined });
  }
}
