// Reads and writes the fields of a hash together with their times, in either form: packed in the header, or in rows.
import type { ByteString } from "../../../base/primitives/index";
import {
  FieldRows,
  PACKED_MAX_BYTES,
  PACKED_MAX_ELEMENTS,
  PackedCursor,
  elementPrefix,
  packString,
  packedExpiries,
  packedHash,
  packedLength,
  timeBytes,
  timeIn,
  versionBytes,
  withoutFieldTimes,
} from "../../../storage/engine/index";
import type { HashContents, ValueHeader } from "../../../storage/engine/index";
import type { RowWriter } from "../batches/held-changes";
import type { Reader } from "../reader";
import type { NotReady } from "../steps";

export interface Field {
  readonly value: ByteString;
  /** 0: never. */
  readonly expiryMs: number;
}

export interface StoredHash {
  /** The physical id. */
  readonly database: number;
  readonly key: ByteString;
  readonly header: ValueHeader;
}

export function hasExpired(expiryMs: number, nowMs: number): boolean {
  return expiryMs !== 0 && expiryMs <= nowMs;
}

export function rowsOf({ database, key, header }: StoredHash): FieldRows {
  return new FieldRows(elementPrefix(database, key, versionBytes(header.versionMs, header.versionCounter)));
}

/** The fields of a hash that lies in its header row, without those that have expired. */
export function unpackFields(header: ValueHeader, nowMs: number): Map<ByteString, Field> {
  const cursor = new PackedCursor(withoutFieldTimes(header).rest);
  const fields = new Map<ByteString, Field>();
  for (const expiryMs of packedExpiries(header)) {
    cursor.next();
    const name = cursor.text;
    cursor.next();
    if (!hasExpired(expiryMs, nowMs)) fields.set(name, { value: cursor.text, expiryMs });
  }
  return fields;
}

export function packFields(fields: ReadonlyMap<ByteString, Field>, keyExpiryMs: number): HashContents {
  let packed = "";
  const expiries: number[] = [];
  for (const [name, { value, expiryMs }] of fields) {
    packed += packString(name) + packString(value);
    expiries.push(expiryMs);
  }
  return packedHash(packed, expiries, keyExpiryMs);
}

/** Whether the fields may lie in the header row. Their times do not count. */
export function fitsHeader(fields: ReadonlyMap<ByteString, Field>): boolean {
  if (fields.size > PACKED_MAX_ELEMENTS) return false;
  let bytes = 0;
  for (const [name, { value }] of fields) bytes += packedLength(name.length) + packedLength(value.length);
  return bytes <= PACKED_MAX_BYTES;
}

/** The time of a field of a large hash. 0 if it has none, or does not exist. */
export function timeInRow(reader: Reader, rows: FieldRows, subKey: ByteString): number | NotReady {
  const time = reader.get(rows.timeOf(subKey));
  return typeof time === "string" ? timeIn(time, 0) : (time ?? 0);
}

/** Replaces the time of a field of a large hash. 0 stands for none. */
export function writeTime(
  writer: RowWriter,
  rows: FieldRows,
  subKey: ByteString,
  oldMs: number,
  newMs: number,
): void {
  if (oldMs === newMs) return;
  if (oldMs !== 0) writer.delete(rows.inOrder(oldMs, subKey));
  if (newMs === 0) return writer.delete(rows.timeOf(subKey));
  writer.put(rows.timeOf(subKey), timeBytes(newMs));
  writer.put(rows.inOrder(newMs, subKey), "");
}
