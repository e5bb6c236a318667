// A chunk: operations on rows that travel from one group to another. They are encoded as in a log entry (storage/engine/README.md), but name logical
// databases. So the receiver only has to put its own physical ids in.
import { BasaltError, putVarint, varintLength, xxhash32 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { GroupSession } from "../../../database/kv/index";
import { OperationReader, OperationTag, hasDatabase, packString } from "../../../storage/engine/index";
import type { Rows } from "./key-rows";

export interface Chunk {
  readonly operations: Buffer;
  readonly count: number;
  /** xxHash32 of the operations, with the seed 0. */
  readonly checksum: number;
}

/** A put with its value, a deletion without one, or a range deletion with its end. */
export function encodeOperation(tag: number, key: ByteString, second: ByteString): ByteString {
  return String.fromCharCode(tag) + packString(key) + (tag === OperationTag.delete ? "" : packString(second));
}

/** Encodes a put for each row. The result is a part of `spare` if it fits. */
export function putsOf({ keys, values }: Rows, spare?: Buffer): Buffer {
  const packedLength = (sum: number, { length }: ByteString): number => sum + varintLength(length) + length;
  const length = values.reduce(packedLength, keys.reduce(packedLength, keys.length));
  const puts = spare !== undefined && spare.length >= length ? spare : Buffer.allocUnsafe(length);
  let at = 0;
  const pack = (text: ByteString): void => {
    at = putVarint(puts, at, text.length);
    at += puts.write(text, at, "latin1");
  };
  keys.forEach((key, row) => {
    puts[at++] = OperationTag.put;
    pack(key);
    pack(values[row]!);
  });
  return puts.subarray(0, length);
}

export function sealed(operations: Buffer, count: number): Chunk {
  return { operations, count, checksum: xxhash32(operations, 0) };
}

export function chunkOf(encoded: readonly ByteString[]): Chunk {
  return sealed(Buffer.from(encoded.join(""), "latin1"), encoded.length);
}

export function chunkOfRows(rows: Rows): Chunk {
  return sealed(putsOf(rows), rows.keys.length);
}

export function isIntact({ operations, checksum }: Chunk): boolean {
  return xxhash32(operations, 0) === checksum;
}

/**
 * Writes a chunk in the present evaluation. None of its rows may be locked. `databases` has the physical ids.
 * `GroupSession.append` explains `isUnread`.
 * Throws BasaltError CORRUPT_PAYLOAD before it writes anything.
 */
export function writeChunk(
  session: GroupSession,
  { operations, count }: Chunk,
  databases: readonly number[],
  isUnread = false,
): void {
  // The sender may be on this node, and may send the chunk again.
  const bytes = Buffer.from(operations);
  const translate = (keyStart: number): void => {
    const physical = databases[bytes.readUInt32BE(keyStart + 1)];
    if (physical === undefined)
      throw new BasaltError("CORRUPT_PAYLOAD", "A chunk names an unknown database.");
    bytes.writeUInt32BE(physical, keyStart + 1);
  };
  const reader = new OperationReader(bytes, 0, bytes.length, count);
  while (reader.next()) {
    if (!hasDatabase(bytes[reader.keyStart]!)) continue;
    translate(reader.keyStart);
    if (reader.tag === OperationTag.deleteRange) translate(reader.valueStart);
  }
  session.bulk.append(bytes, count, isUnread);
}
