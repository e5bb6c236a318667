// The batch that carries a group's part of a round to the log, or the end of a round, or an end and the next part.
import { PAYLOAD_HEADER_BYTES } from "../../../storage/engine/index";
import { Batch } from "../batches/batch";
import { headRow, pieceKey } from "./round-rows";
import type { PartName, PendingPart } from "./round-rows";

const PIECE_BYTES = 1024 * 1024;
/** Room for a head with a few partners, and for the keys of the pieces. */
const HEAD_BYTES = 256;

/** A pending part with its effects, encoded as in a log entry. */
export interface Part extends PendingPart {
  readonly operations: Buffer;
}

export function newPart(
  { leaderEpoch, sequence }: PartName,
  partners: readonly PartName[],
  operations: Buffer,
  operationCount: number,
  earlierGroups: readonly number[],
): Part {
  const groups = [...new Set([...earlierGroups, ...partners.map(({ group }) => group)])];
  const pieces = Math.ceil(operations.length / PIECE_BYTES);
  return { leaderEpoch, sequence, partners, groups, operations, operationCount, pieces };
}

/** The effects of `ended` take effect, and `next` takes its place. Both belong to one leader epoch. */
export function entryOf(ended: Part | undefined, next: Part | undefined): Batch {
  const entry = new Batch(0, (ended?.operations.length ?? 0) + (next?.operations.length ?? 0) + HEAD_BYTES);
  if (ended !== undefined) {
    entry.append(ended.operations, ended.operationCount);
    for (let number = next?.pieces ?? 0; number < ended.pieces; number++) entry.delete(pieceKey(number));
    if (next === undefined) putEndedHead(entry, ended);
  }
  if (next === undefined) return entry;
  entry.put(...headRow(next.leaderEpoch, next));
  for (let number = 0; number < next.pieces; number++)
    entry.putBytes(
      pieceKey(number),
      next.operations.subarray(number * PIECE_BYTES, (number + 1) * PIECE_BYTES),
    );
  return entry;
}

/** The operations that end a part, without its effects. */
export function endWithoutEffects(part: PendingPart): {
  readonly operations: Buffer;
  readonly count: number;
} {
  const entry = entryOf({ ...part, operations: Buffer.alloc(0), operationCount: 0 }, undefined);
  return {
    operations: entry.bytes.subarray(PAYLOAD_HEADER_BYTES, entry.length),
    count: entry.operationCount,
  };
}

function putEndedHead(entry: Batch, { groups, leaderEpoch, sequence }: Part): void {
  entry.put(...headRow(leaderEpoch, { sequence, operationCount: 0, pieces: 0, partners: [], groups }));
}
