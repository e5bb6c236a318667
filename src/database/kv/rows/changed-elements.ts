// The elements and plain rows that a batch changes, so that a scan finds those in its range without reading the whole batch.
//
// The index is built when the first scan asks, and later scans extend it. A load that never scans does not pay for it.
// The keys of one collection are divided by the first byte behind their prefix. In a hash or a set this byte is part of
// the member's hash. So a scan of a narrow range looks at few keys, however many members are being written.
// Plain rows are kept in one sorted list, because their keys have no hash that would spread them.
import type { ByteString } from "../../../base/primitives/index";
import {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  Space,
  elementPrefixLength,
  isPlainSpace,
} from "../../../storage/engine/index";
import type { EncodedOperations } from "../batches/latest-operations";

/** The keys under one element prefix, by the byte that follows the prefix. */
type Siblings = Map<number, ByteString[]>;

export class ChangedElements {
  private readonly collections = new Map<ByteString, Siblings>();
  private readonly plainRows: ByteString[] = [];
  /** The operations before this offset are in the index. */
  private length = PAYLOAD_HEADER_BYTES;
  private count = 0;

  constructor(private readonly operations: EncodedOperations) {}

  /**
   * Adds the changed keys in [lower, upper) to `found`. Both bounds lie within one element prefix of `prefixBytes` bytes.
   * Also finds keys whose change was taken back.
   */
  collect(lower: ByteString, upper: ByteString, prefixBytes: number, found: Set<ByteString>): void {
    this.extend();
    const prefix = lower.slice(0, prefixBytes);
    const siblings = this.collections.get(prefix);
    if (siblings === undefined) return;
    const first = lower.length > prefixBytes ? lower.charCodeAt(prefixBytes) : 0;
    const last = upper.startsWith(prefix) ? upper.charCodeAt(prefixBytes) : 0xff;
    if (last - first < siblings.size) {
      for (let byte = first; byte <= last; byte++) collectWithin(siblings.get(byte), lower, upper, found);
    } else {
      for (const keys of siblings.values()) collectWithin(keys, lower, upper, found);
    }
  }

  /** The same for a range of plain rows. */
  collectPlain(lower: ByteString, upper: ByteString, found: Set<ByteString>): void {
    this.extend();
    const { plainRows } = this;
    for (let at = firstFrom(plainRows, lower); at < plainRows.length && plainRows[at]! < upper; at++)
      found.add(plainRows[at]!);
  }

  /** Adds the numbers of changed keys under an element prefix to `counts`, by the byte that follows it. */
  countByByte(prefix: ByteString, counts: Uint32Array): void {
    this.extend();
    for (const [byte, { length }] of this.collections.get(prefix) ?? []) counts[byte]! += length;
  }

  /** The operations from `length` on were taken back, and others may follow in their place. */
  truncate(length: number, operationCount: number): void {
    if (this.length <= length) return;
    this.length = length;
    this.count = operationCount;
  }

  private extend(): void {
    const { bytes, length, operationCount } = this.operations;
    if (this.length >= length) return;
    const reader = new OperationReader(bytes, this.length, length, operationCount - this.count);
    while (reader.next()) {
      const { tag, keyStart, keyEnd } = reader;
      const space = bytes[keyStart]!;
      if (tag === OperationTag.deleteRange || (space !== Space.element && !isPlainSpace(space))) continue;
      const key = bytes.toString("latin1", keyStart, keyEnd);
      if (space !== Space.element) {
        const at = firstFrom(this.plainRows, key);
        if (this.plainRows[at] !== key) this.plainRows.splice(at, 0, key);
        continue;
      }
      const prefixBytes = elementPrefixLength(key);
      const prefix = key.slice(0, prefixBytes);
      let siblings = this.collections.get(prefix);
      if (siblings === undefined) {
        siblings = new Map<number, ByteString[]>();
        this.collections.set(prefix, siblings);
      }
      const byte = key.length > prefixBytes ? key.charCodeAt(prefixBytes) : 0;
      const keys = siblings.get(byte);
      if (keys === undefined) siblings.set(byte, [key]);
      else keys.push(key);
    }
    this.length = length;
    this.count = operationCount;
  }
}

/** The position of the first key that is not below `lower`. */
function firstFrom(sorted: readonly ByteString[], lower: ByteString): number {
  let from = 0;
  for (let to = sorted.length; from < to;) {
    const middle = (from + to) >>> 1;
    if (sorted[middle]! < lower) from = middle + 1;
    else to = middle;
  }
  return from;
}

function collectWithin(
  keys: readonly ByteString[] | undefined,
  lower: ByteString,
  upper: ByteString,
  found: Set<ByteString>,
): void {
  if (keys === undefined) return;
  for (const key of keys) if (key >= lower && key < upper) found.add(key);
}
