// Reads and writes the payload of a log entry: a header of 34 bytes, then operations. README.md, "Entry
// payload", has the format.
//
// Example: `SET foo bar` in term 2, 67 bytes:
//
//   01 00 0000000000000002 0000000000000000 019b76daa8000005 00000001 00000000
//   │  │  term             route epoch      HLC              1        fragment 0
//   │  flags                                                 operation
//   format
//
//   00 0e 10000000002f96510e80b3666f6f 10 01010000019b76daa800000503626172
//   │  │  header key of "foo"          │  value header with "bar"
//   │  14 bytes                        16 bytes
//   put
//
// The evaluator writes payloads, and the addon's apply thread decodes them. The decoder here is for the
// overlay, the in-memory twin and tools. The format is frozen; golden vectors are in
// test/unit/storage/engine/payload.test.ts and native/test.
import { BasaltError, ByteReader, getU48, putU16, putU32, putU48, putU64 } from "../../base/primitives/index";

export const PAYLOAD_FORMAT = 1;
export const PAYLOAD_HEADER_BYTES = 34;
/** The largest payload of an entry. A single element's value is therefore smaller. */
export const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024 + 256 * 1024;

export const PayloadFlag = { fragment: 1, lastFragment: 2 } as const;
export const OperationTag = { put: 0, delete: 1, deleteRange: 2 } as const;

export interface PayloadHeader {
  flags: number;
  /** The term in which the commands were evaluated. */
  term: number;
  routeEpoch: number;
  /** The highest HLC used in the batch. It is above that of all earlier entries. */
  hlcMs: number;
  hlcCounter: number;
  operationCount: number;
  /** The number of the fragment, from 0. Also 0 for a whole batch. */
  fragment: number;
}

export function putPayloadHeader(target: Buffer, at: number, header: PayloadHeader): void {
  target[at] = PAYLOAD_FORMAT;
  target[at + 1] = header.flags;
  putU64(target, at + 2, header.term);
  putU64(target, at + 10, header.routeEpoch);
  putU48(target, at + 18, header.hlcMs);
  putU16(target, at + 24, header.hlcCounter);
  putU32(target, at + 26, header.operationCount);
  putU32(target, at + 30, header.fragment);
}

function corrupt(what: string): BasaltError {
  return new BasaltError(
    "CORRUPT_PAYLOAD",
    `A log entry cannot be decoded (${what}); nothing of it was applied. Restore this node from another copy.`,
  );
}

/** Whether this payload completes its batch: it is a whole batch, or the last fragment. */
export function endsBatch(payload: Uint8Array): boolean {
  return payload.length < 2 || (payload[1]! & 3) !== PayloadFlag.fragment;
}

/** The milliseconds of a batch's timestamp. 0 for a fragment. */
export function wholeBatchMs(payload: Uint8Array): number {
  return payload.length < PAYLOAD_HEADER_BYTES || payload[1] !== 0 ? 0 : getU48(payload, 18);
}

/** Throws BasaltError CORRUPT_PAYLOAD. */
export function readPayloadHeader(payload: Uint8Array): PayloadHeader {
  const reader = new ByteReader(payload);
  const format = reader.u8();
  const header: PayloadHeader = {
    flags: reader.u8(),
    term: reader.u64(),
    routeEpoch: reader.u64(),
    hlcMs: reader.u48(),
    hlcCounter: reader.u16(),
    operationCount: reader.u32(),
    fragment: reader.u32(),
  };
  if (reader.failed) throw corrupt("its header is cut short or out of range");
  if (format !== PAYLOAD_FORMAT) throw corrupt(`payload format ${format} is unknown`);
  const { flags, fragment } = header;
  if (flags > 3 || flags === PayloadFlag.lastFragment) throw corrupt(`flags ${flags} are unknown`);
  if (flags === 0 && fragment !== 0) throw corrupt("a whole batch has no fragment number");
  return header;
}

/**
 * Iterates over the operations of a payload without copying. After `next`, the fields hold the current operation, as
 * offsets into the payload.
 */
export class OperationReader {
  private readonly reader: ByteReader;
  private left: number;
  tag = 0;
  keyStart = 0;
  keyEnd = 0;
  /** The value of a put, or the end key of a delete-range. */
  valueStart = 0;
  valueEnd = 0;

  constructor(payload: Uint8Array, start: number, end: number, operationCount: number) {
    this.reader = new ByteReader(payload, start, end);
    this.left = operationCount;
  }

  /** The offset of the next operation. */
  get at(): number {
    return this.reader.at;
  }

  /** Moves to the next operation. Returns false at the end. Throws BasaltError CORRUPT_PAYLOAD. */
  next(): boolean {
    const reader = this.reader;
    if (this.left === 0) {
      if (reader.remaining !== 0) throw corrupt("bytes follow its last operation");
      return false;
    }
    this.left--;
    this.tag = reader.varint();
    if (this.tag > OperationTag.deleteRange) throw corrupt(`operation tag ${this.tag} is unknown`);
    const keyLength = reader.varint();
    this.keyStart = reader.skip(keyLength);
    this.keyEnd = this.keyStart + keyLength;
    this.valueEnd = this.keyEnd;
    this.valueStart = this.valueEnd;
    if (this.tag !== OperationTag.delete) {
      const valueLength = reader.varint();
      this.valueStart = reader.skip(valueLength);
      this.valueEnd = this.valueStart + valueLength;
    }
    if (reader.failed) throw corrupt("an operation is cut short");
    if (keyLength === 0) throw corrupt("an operation has an empty key");
    return true;
  }
}
