// Finds the rows of a range that unapplied batches have changed. The index has no order, so scans ask the batches themselves.
import type { ByteString } from "../../../../base/primitives/index";
import {
  DATABASE_SPACES,
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  databaseOfKey,
  isPlainRow,
  u32String,
  userKeyOfHeader,
} from "../../../../storage/engine/index";
import type { Batch } from "../../batches/batch";
import type { Overlay } from "../overlay";
import { collectionOf } from "./range-deletions";

/** A page of a hash or set takes about this many changed rows at most. */
const MAX_ROWS_A_PAGE = 20_000;

/** A row that takes the place of storage's row. It may be applied already: then it comes from the cache. */
export interface OverlayRow {
  readonly key: ByteString;
  /** The batch that wrote it. 0 if it was loaded from storage. */
  readonly sequence: number;
  /** null if the key is deleted. */
  readonly value: ByteString | null;
}

/**
 * The rows that take the place of storage's rows in [lower, upper), in key order. All other keys are as storage has
 * them, unless a range deletion hides them. Only batches that are not applied can have such rows, so the cost does not
 * depend on the number of cached rows.
 */
export function changedRows(
  overlay: Overlay,
  lower: ByteString,
  upper: ByteString,
  committed: boolean,
): OverlayRow[] {
  overlay.indexAll();
  const keys = new Set<ByteString>();
  const collection = collectionOf(lower, upper);
  for (let i = 0; i < overlay.batchCount; i++) {
    const batch = overlay.batchAt(i);
    if (collection !== undefined) batch.changed.collect(lower, upper, collection.length, keys);
    else if (isPlainRow(lower)) batch.changed.collectPlain(lower, upper, keys);
    else collectKeys(batch, lower, upper, keys);
  }
  const rows: OverlayRow[] = [];
  for (const key of [...keys].sort(compareBytes)) {
    if (key.charCodeAt(0) === Space.header) {
      const header = overlay.header(databaseOfKey(key), userKeyOfHeader(key), committed);
      if (header === undefined) continue;
      rows.push({ key, sequence: header.sequence, value: header.value });
    } else {
      const row = overlay.element(key, committed);
      if (row !== undefined) rows.push({ key, sequence: row.sequence, value: overlay.valueOf(row) });
    }
  }
  return rows;
}

/**
 * Where a page of [lower, upper) must end, so that `changedRows` does not stop the node after a huge HSET or SADD. Undefined if it need not
 * end early. Only sub-keys that begin with a hash are spread evenly enough to be divided.
 */
export function earlyEnd(overlay: Overlay, lower: ByteString, upper: ByteString): ByteString | undefined {
  const prefix = overlay.operationCount > MAX_ROWS_A_PAGE ? collectionOf(lower, upper) : undefined;
  if (prefix === undefined) return undefined;
  const first = lower.length > prefix.length ? lower.charCodeAt(prefix.length) : 0;
  const last = upper.startsWith(prefix) ? upper.charCodeAt(prefix.length) : 0xff;
  if (last - first < 2) return undefined;
  overlay.indexAll();
  const counts = new Uint32Array(256);
  for (let i = 0; i < overlay.batchCount; i++) overlay.batchAt(i).changed.countByByte(prefix, counts);
  if (counts.includes(0)) return undefined;
  for (let byte = first, rows = 0; byte + 1 < last; byte++) {
    rows += counts[byte]!;
    if (rows >= MAX_ROWS_A_PAGE) return prefix + u32String((byte + 1) * 2 ** 24);
  }
  return undefined;
}

/** The physical databases whose rows unapplied batches write or delete. */
export function changedDatabases(overlay: Overlay): Set<number> {
  const databases = new Set<number>();
  for (let i = 0; i < overlay.batchCount; i++) {
    const { bytes, length, operationCount } = overlay.batchAt(i);
    const reader = new OperationReader(bytes, PAYLOAD_HEADER_BYTES, length, operationCount);
    while (reader.next()) {
      const { keyStart, keyEnd } = reader;
      if (keyEnd - keyStart > 4 && DATABASE_SPACES.includes(bytes[keyStart]!))
        databases.add(bytes.readUInt32BE(keyStart + 1));
    }
  }
  return databases;
}

/** Compares by char code, which is byte order for ByteStrings. */
function compareBytes(a: ByteString, b: ByteString): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function collectKeys(batch: Batch, lower: ByteString, upper: ByteString, keys: Set<ByteString>): void {
  const reader = new OperationReader(batch.bytes, PAYLOAD_HEADER_BYTES, batch.length, batch.operationCount);
  while (reader.next()) {
    if (reader.tag === OperationTag.deleteRange) continue;
    const key = batch.bytes.toString("latin1", reader.keyStart, reader.keyEnd);
    if (key >= lower && key < upper) keys.add(key);
  }
}
