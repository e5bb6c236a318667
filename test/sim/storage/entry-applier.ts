// Applies the log entries of one group, in the in-memory twin. The addon's apply thread does the same
// (native/src/apply/group-applier.cc).
//
// 1. Check the entry: its index must follow, its term must equal the payload's, and its HLC must rise.
// 2. Decode all operations before the first is written, so that a damaged entry changes nothing.
// 3. If the entry is a fragment of a larger batch, keep its operations until the last fragment arrives. An entry of
//    another term drops them.
// 4. Write all operations together with the new applied record.
//
// Entries without operations may stand between fragments. They count as applied together with the batch.
//
// Applying never makes decisions. An entry that breaks a rule is an error that stops the node.
import { BasaltError, assert, byteString, putU16, putU48, putU64 } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  PayloadFlag,
  readPayloadHeader,
} from "../../../src/storage/engine/payload";
import type { PayloadHeader } from "../../../src/storage/engine/payload";
import { MetaField, Space, metaKey } from "../../../src/storage/engine/row-kinds";
import { EntryKind } from "../../../src/storage/engine/types";
import type { AppliedRecord, StoredEntry } from "../../../src/storage/engine/types";
import type { OrderedMap } from "./ordered-map";

const APPLIED_FORMAT = 1;
const APPLIED_KEY = metaKey(MetaField.applied);

export const noApplied: AppliedRecord = { index: 0, term: 0, hlcMs: 0, hlcCounter: 0 };

/** Encodes the applied record: format u8 ‖ index u64 ‖ term u64 ‖ HLC u64. */
export function encodeAppliedRecord(record: AppliedRecord): ByteString {
  const value = Buffer.allocUnsafe(25);
  value[0] = APPLIED_FORMAT;
  putU64(value, 1, record.index);
  putU64(value, 9, record.term);
  putU48(value, 17, record.hlcMs);
  putU16(value, 23, record.hlcCounter);
  return value.toString("latin1");
}

function refused(what: string): BasaltError {
  return new BasaltError(
    "CORRUPT_PAYLOAD",
    `A log entry cannot be applied (${what}); nothing of it was applied. Restore this node from another copy.`,
  );
}

interface Operation {
  readonly tag: number;
  readonly key: ByteString;
  /** The value of a put, or the end of a delete-range. */
  readonly value: ByteString;
}

function checkKey(key: ByteString): void {
  if (key.charCodeAt(0) > Space.tombstone) throw refused("an operation names an unknown key space");
}

/** Throws BasaltError CORRUPT_PAYLOAD if the operation is not allowed. */
function checkOperation(operation: Operation): void {
  const { tag, key, value } = operation;
  checkKey(key);
  if (tag !== OperationTag.deleteRange) {
    if (key === APPLIED_KEY) throw refused("an operation names the applied record");
    return;
  }
  if (value < key) throw refused("a range ends before it starts");
  const space = key.charCodeAt(0);
  if (value.charCodeAt(0) !== space && value !== String.fromCharCode(space + 1)) {
    throw refused("a range leaves its key space");
  }
  if (key <= APPLIED_KEY && APPLIED_KEY < value) throw refused("a range covers the applied record");
}

function decodeOperations(payload: Uint8Array, header: PayloadHeader, into: Operation[]): void {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  const reader = new OperationReader(bytes, PAYLOAD_HEADER_BYTES, bytes.length, header.operationCount);
  while (reader.next()) {
    const operation: Operation = {
      tag: reader.tag,
      key: byteString(bytes, reader.keyStart, reader.keyEnd),
      value: byteString(bytes, reader.valueStart, reader.valueEnd),
    };
    checkOperation(operation);
    into.push(operation);
  }
}

export class EntryApplier {
  /** The operations of an incomplete batch of fragments. */
  private held: Operation[] = [];
  private heldFragments = 0;
  private heldTerm = 0;
  private heldHlcMs = 0;
  private heldHlcCounter = 0;

  /**
   * `groupPrefix` is the group as u32; it precedes the key of every row. `takenThrough` is the last entry that was
   * processed. At first, that is the applied index; later it can be higher, while fragments wait for the last one.
   */
  constructor(
    private readonly groupPrefix: ByteString,
    public takenThrough: number,
  ) {}

  /**
   * Processes one entry. Returns the new applied record, which is already written, or undefined if the
   * entry has to wait for the last fragment of its batch. Throws BasaltError CORRUPT_PAYLOAD and writes
   * nothing if the entry is damaged.
   */
  apply(rows: OrderedMap, applied: AppliedRecord, entry: StoredEntry): AppliedRecord | undefined {
    assert(entry.index === this.takenThrough + 1, "entries are applied in order, without gaps");
    assert(entry.term >= applied.term && entry.term >= this.heldTerm, "terms never decrease along a log");
    if (entry.term !== this.heldTerm) this.drop();
    if (entry.type !== EntryKind.normal || entry.payload.length === 0) {
      this.takenThrough = entry.index;
      if (this.heldFragments > 0) return undefined;
      return this.write(rows, { ...applied, index: entry.index, term: entry.term }, []);
    }
    const header = readPayloadHeader(entry.payload);
    this.checkHeader(header, applied, entry.term);
    const operations: Operation[] = [];
    decodeOperations(entry.payload, header, operations);
    this.takenThrough = entry.index;
    if (header.flags === PayloadFlag.fragment) {
      this.held.push(...operations);
      this.heldFragments++;
      this.heldTerm = entry.term;
      this.heldHlcMs = header.hlcMs;
      this.heldHlcCounter = header.hlcCounter;
      return undefined;
    }
    const all = this.heldFragments > 0 ? this.held.concat(operations) : operations;
    this.drop();
    const { hlcMs, hlcCounter } = header;
    return this.write(rows, { index: entry.index, term: entry.term, hlcMs, hlcCounter }, all);
  }

  private checkHeader(header: PayloadHeader, applied: AppliedRecord, term: number): void {
    if (header.term !== term) throw refused("it was evaluated in another term than it was proposed in");
    const lastMs = this.heldFragments > 0 ? this.heldHlcMs : applied.hlcMs;
    const lastCounter = this.heldFragments > 0 ? this.heldHlcCounter : applied.hlcCounter;
    if (header.hlcMs < lastMs || (header.hlcMs === lastMs && header.hlcCounter <= lastCounter)) {
      throw refused("its clock does not rise above the entry before it");
    }
    const isFragment = (header.flags & PayloadFlag.fragment) !== 0;
    if (!isFragment && this.heldFragments > 0) throw refused("the fragments of a batch are interrupted");
    if (isFragment && header.fragment !== this.heldFragments)
      throw refused("a fragment of a batch is missing");
  }

  private drop(): void {
    this.held = [];
    this.heldFragments = 0;
    this.heldTerm = 0;
  }

  private write(rows: OrderedMap, record: AppliedRecord, operations: readonly Operation[]): AppliedRecord {
    const prefix = this.groupPrefix;
    for (const { tag, key, value } of operations) {
      if (tag === OperationTag.put) rows.put(prefix + key, value);
      else if (tag === OperationTag.delete) rows.delete(prefix + key);
      else rows.deleteRange(prefix + key, prefix + value);
    }
    rows.put(prefix + APPLIED_KEY, encodeAppliedRecord(record));
    return record;
  }
}
