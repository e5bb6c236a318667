// Looks through the primary's operations before a standby applies them. It leaves out the rows that name the primary's nodes and archive,
// and notes those of which the standby has to know.
import { textOf } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { FIELDS_OF_OLD_CLUSTER } from "../../cluster/control/index";
import type { GroupSession } from "../../database/kv/index";
import { MetaField, OperationReader, OperationTag, Space } from "../../storage/engine/index";

/** Rows of these spaces carry commit times, or hold effects that will. */
const TIMED_SPACES: ReadonlySet<number> = new Set([
  Space.streamRecord,
  Space.ordered,
  Space.orderedVersion,
  Space.transaction,
  Space.round,
]);

/** The operations of one batch, or of the part of a round. */
export class CopiedRows {
  bytes = 0;
  changesCatalog = false;
  changesOwners = false;
  changesRound = false;
  hasTimedRows = false;
  /** The rows of transactions, in their order. A deleted one has no value. */
  readonly records: (readonly [key: ByteString, value: ByteString | undefined])[] = [];
  private readonly runs: { readonly operations: Buffer; readonly count: number }[] = [];

  /** Throws BasaltError CORRUPT_PAYLOAD. */
  add(operations: Buffer, count: number): void {
    const reader = new OperationReader(operations, 0, operations.length, count);
    let [runStart, runCount] = [0, 0];
    for (let at = 0; reader.next(); at = reader.at) {
      if (this.takes(operations, reader)) {
        runCount++;
        continue;
      }
      this.keep(operations.subarray(runStart, at), runCount);
      [runStart, runCount] = [reader.at, 0];
    }
    this.keep(operations.subarray(runStart), runCount);
  }

  writeTo(session: GroupSession): void {
    for (const { operations, count } of this.runs) session.bulk.append(operations, count);
  }

  private keep(operations: Buffer, count: number): void {
    if (count > 0) this.runs.push({ operations, count });
    this.bytes += operations.length;
  }

  private takes(bytes: Buffer, { tag, keyStart, keyEnd, valueStart, valueEnd }: OperationReader): boolean {
    const space = bytes[keyStart]!;
    if (space === Space.header || space === Space.element) return true;
    this.hasTimedRows ||= TIMED_SPACES.has(space);
    this.changesRound ||= space === Space.round;
    if (space === Space.transaction) {
      const value = tag === OperationTag.put ? textOf(bytes, valueStart, valueEnd) : undefined;
      this.records.push([textOf(bytes, keyStart, keyEnd), value]);
    }
    if (space !== Space.meta) return true;
    const field = bytes[keyStart + 1]!;
    this.changesCatalog ||= field === MetaField.catalog;
    this.changesOwners ||= field === MetaField.ownedKeys;
    return !FIELDS_OF_OLD_CLUSTER.includes(field);
  }
}
