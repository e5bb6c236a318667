// The rows of receipts and floors. ../README.md, "Formats", describes them.
import {
  BasaltError,
  ByteReader,
  bytesOf,
  putU64,
  putVarint,
  textOf,
  writeText,
} from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, notInMemory, u32String } from "../../../storage/engine/index";
import type { RowStorage } from "../../../storage/engine/index";

/** The reply to one command of a forwarded request. */
export interface Receipt {
  /** The id of the request's ticket, and the place of the command in the request. */
  readonly id: number;
  readonly position: number;
  /** The client's database after the command. */
  readonly database: number;
  readonly reply: ByteString;
}

/** Receipts up to this id were deleted although the process may still have needed them. */
export interface Floor {
  readonly process: number;
  readonly id: number;
}

export type ReceiptRow =
  | { readonly node: number; readonly process: number; readonly number: number; readonly receipts: Receipt[] }
  | { readonly node: number; readonly floors: Floor[] };

const FORMAT = 1;
const RowKind = { receipts: 1, floors: 2 } as const;
/** The most that the four numbers of a receipt take. */
export const RECEIPT_HEAD_BYTES = 24;

export const RECEIPT_RANGE = {
  lower: String.fromCharCode(Space.receipt),
  upper: String.fromCharCode(Space.receipt + 1),
} as const;

function keyOf(kind: number, ...numbers: readonly number[]): ByteString {
  const bytes = Buffer.alloc(8 * numbers.length);
  numbers.forEach((number, at) => putU64(bytes, 8 * at, number));
  return String.fromCharCode(Space.receipt, kind) + textOf(bytes, 0, bytes.length);
}

/** Whether this node's replica of the group has any. Floors do not count. */
export function hasReceipts(storage: Pick<RowStorage, "scan">, group: number): boolean {
  const range = { lower: keyOf(RowKind.receipts), upper: keyOf(RowKind.floors), maxRows: 1, maxBytes: 1 };
  const page = storage.scan(group, range, "anywhere");
  return page === notInMemory || page.keys.length > 0;
}

export function receiptsKey(node: number, processNumber: number, number: number): ByteString {
  return keyOf(RowKind.receipts, node, processNumber) + u32String(number);
}

export function floorsKey(node: number): ByteString {
  return keyOf(RowKind.floors, node);
}

/** `maxBytes` counts each receipt as its reply and `RECEIPT_HEAD_BYTES`. */
export function encodeReceipts(receipts: readonly Receipt[], maxBytes: number): ByteString {
  const bytes = Buffer.allocUnsafe(1 + maxBytes);
  bytes[0] = FORMAT;
  let at = 1;
  for (const { id, position, database, reply } of receipts) {
    at = putVarint(bytes, putVarint(bytes, at, id), position);
    at = putVarint(bytes, putVarint(bytes, at, database), reply.length);
    writeText(reply, bytes, at);
    at += reply.length;
  }
  return bytes.toString("latin1", 0, at);
}

export function encodeFloors(floors: readonly Floor[]): ByteString {
  const bytes = Buffer.alloc(1 + 16 * floors.length, FORMAT);
  floors.forEach(({ process: number, id }, at) => {
    putU64(bytes, 1 + 16 * at, number);
    putU64(bytes, 9 + 16 * at, id);
  });
  return bytes.toString("latin1");
}

/** Throws a BasaltError if the row has another format. */
export function decodeRow(key: ByteString, value: ByteString): ReceiptRow {
  const name = new ByteReader(bytesOf(key), 1);
  const reader = new ByteReader(bytesOf(value));
  const kind = name.u8();
  const node = name.u64();
  const isKnown = reader.u8() === FORMAT && (kind === RowKind.receipts || kind === RowKind.floors);
  const row =
    kind === RowKind.floors
      ? { node, floors: readFloors(reader) }
      : { node, process: name.u64(), number: name.u32(), receipts: readReceipts(reader, value) };
  if (isKnown && !reader.failed && !name.failed) return row;
  throw new BasaltError("DIR_FORMAT", "A row of receipts has a format that this release does not know.");
}

function readFloors(reader: ByteReader): Floor[] {
  const floors: Floor[] = [];
  while (reader.remaining > 0 && !reader.failed) floors.push({ process: reader.u64(), id: reader.u64() });
  return floors;
}

function readReceipts(reader: ByteReader, value: ByteString): Receipt[] {
  const receipts: Receipt[] = [];
  while (reader.remaining > 0 && !reader.failed) {
    const head = { id: reader.varint(), position: reader.varint(), database: reader.varint() };
    const length = reader.varint();
    const start = reader.skip(length);
    receipts.push({ ...head, reply: value.slice(start, start + length) });
  }
  return receipts;
}
