// The files of a group snapshot, in the in-memory twin. As in the addon, each file covers a part of the group's range
// and replaces all rows in it, and together the files cover the whole range.
//
//   lower ‖ upper ‖ key ‖ value ‖ key ‖ value ‖ …      each with its length (u32) before it
//
// These files travel only between twins.
import {
  ByteReader,
  assert,
  byteString,
  bytesOf,
  prefixEnd,
  putU32,
} from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { SnapshotFamily } from "../../../src/storage/engine/group-snapshot";
import { u32String } from "../../../src/storage/engine/keys";
import { Space } from "../../../src/storage/engine/row-kinds";
import type { OrderedMap, RowImage } from "./ordered-map";

/** The range [lower, upper) of all rows of a group. */
export function groupRange(group: number): { lower: ByteString; upper: ByteString } {
  const lower = u32String(group);
  return { lower, upper: prefixEnd(lower) ?? "\uffff" };
}

function encode(fields: readonly ByteString[]): Buffer {
  return Buffer.concat(
    fields.map((field) => {
      const bytes = Buffer.alloc(4 + field.length);
      putU32(bytes, 0, field.length);
      bytes.set(bytesOf(field), 4);
      return bytes;
    }),
  );
}

/** Writes the group's rows to files of about `fileBytes` and yields them one by one, with their column family. */
export function* exportedFiles(
  image: RowImage,
  group: number,
  fileBytes: number,
): Generator<{ family: number; file: Buffer }, void> {
  const { lower, upper } = groupRange(group);
  const border = lower + String.fromCharCode(Space.tombstone);
  for (const file of filesOfRange(image, lower, border, fileBytes))
    yield { family: SnapshotFamily.keyValues, file };
  for (const file of filesOfRange(image, border, upper, fileBytes))
    yield { family: SnapshotFamily.tombstones, file };
}

function* filesOfRange(
  image: RowImage,
  lower: ByteString,
  upper: ByteString,
  fileBytes: number,
): Generator<Buffer, void> {
  let from = lower;
  while (from !== upper) {
    const rows: ByteString[] = [];
    let bytes = 0;
    let to = upper;
    image.walk(from, upper, false, (key, value) => {
      if (bytes >= fileBytes) {
        to = key;
        return false;
      }
      rows.push(key, value);
      bytes += key.length + value.length;
      return true;
    });
    // The end of the highest group has no bytes of its own.
    yield encode([from, to === "\uffff" ? "" : to, ...rows]);
    from = to;
  }
}

/** Replaces the rows in the file's part of the range. */
export function ingestFile(rows: OrderedMap, file: Buffer): void {
  const reader = new ByteReader(file);
  const next = (): ByteString => {
    const length = reader.u32();
    const at = reader.skip(length);
    assert(!reader.failed, "a verified snapshot is complete");
    return byteString(file, at, at + length);
  };
  const lower = next();
  rows.deleteRange(lower, next() || "\uffff");
  while (reader.remaining > 0) rows.put(next(), next());
}
