// Encodes and decodes the buffers that are exchanged with the addon: keys on the way in; pages, log entries and
// garbage on the way out.
//
// Numbers are little-endian: u32, or doubles in tallies. The layouts are private to this folder and native/src/addon. Results are copied
// out of the packed bytes, except entry payloads, which are views of a Buffer of their own.
import { bytesOf, getU64 } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { RowKeys, ValueReceiver } from "../row-keys";
import type { ExpiringPage, RowCount, Tally } from "../tallies";
import type { Garbage, RowFilter, ScanPage, SlotSample, StoredEntry } from "../types";

/** The length of a value that does not exist. */
const ABSENT = 0xffff_ffff;
/** The length of a value that was left out. */
const TOO_LONG = 0xffff_fffe;
const FEW_ROWS = 32;

/** Packs keys: first all lengths, then all bytes. */
export function packKeys(keys: readonly ByteString[]): Buffer {
  let bytes = keys.length * 4;
  for (const key of keys) bytes += key.length;
  const packed = Buffer.allocUnsafe(bytes);
  let at = keys.length * 4;
  for (let index = 0; index < keys.length; index++) {
    const key = keys[index]!;
    packed.writeUInt32LE(key.length, index * 4);
    at += packed.write(key, at, "latin1");
  }
  return packed;
}

export function packRowKeys(keys: RowKeys): Buffer {
  const { count } = keys;
  const packed = Buffer.allocUnsafe(count * 4 + keys.start(count));
  for (let index = 0; index < count; index++)
    packed.writeUInt32LE(keys.end(index) - keys.start(index), index * 4);
  keys.bytes.copy(packed, count * 4, 0, keys.start(count));
  return packed;
}

/** Decodes a page: number of rows, done, key and value length of each row, then the bytes. */
export function unpackPage(packed: Buffer): ScanPage {
  const rows = packed.readUInt32LE(0);
  const keys: ByteString[] = new Array<ByteString>(rows);
  const values: ByteString[] = new Array<ByteString>(rows);
  let at = 8 + rows * 8;
  for (let row = 0; row < rows; row++) {
    const keyEnd = at + packed.readUInt32LE(8 + row * 8);
    const valueEnd = keyEnd + packed.readUInt32LE(12 + row * 8);
    keys[row] = packed.toString("latin1", at, keyEnd);
    values[row] = packed.toString("latin1", keyEnd, valueEnd);
    at = valueEnd;
  }
  return { keys, values, done: packed.readUInt32LE(4) === 1 };
}

/** The same for the wanted rows and the last one. If these are many, they are slices of one text: that is cheaper, but each keeps all alive. */
export function unpackWanted(packed: Buffer, wants: RowFilter): ScanPage {
  const rows = packed.readUInt32LE(0);
  const lengths = new DataView(packed.buffer, packed.byteOffset + 8, rows * 8);
  const page: ScanPage = { keys: [], values: [], done: packed.readUInt32LE(4) === 1 };
  let text: ByteString | undefined;
  for (let row = 0, at = 8 + rows * 8; row < rows; row++) {
    const valueAt = at + lengths.getUint32(row * 8, true);
    const end = valueAt + lengths.getUint32(row * 8 + 4, true);
    if (wants(packed, at, valueAt) || row === rows - 1) {
      if (page.keys.length === FEW_ROWS) text = packed.toString("latin1");
      page.keys.push(text?.slice(at, valueAt) ?? packed.toString("latin1", at, valueAt));
      page.values.push(text?.slice(valueAt, end) ?? packed.toString("latin1", valueAt, end));
    }
    at = end;
  }
  return page;
}

/** Decodes the values of a page without keys. */
export function unpackValues(packed: Buffer): (ByteString | null)[] {
  const rows = packed.readUInt32LE(0);
  const values = new Array<ByteString | null>(rows);
  for (let row = 0, at = 8 + rows * 8; row < rows; row++) {
    const length = packed.readUInt32LE(12 + row * 8);
    values[row] = length === ABSENT ? null : packed.toString("latin1", at, at + length);
    if (length !== ABSENT) at += length;
  }
  return values;
}

/** The same without copies. */
export function passValues(packed: Buffer, each: ValueReceiver): void {
  const rows = packed.readUInt32LE(0);
  for (let row = 0, at = 8 + rows * 8; row < rows; row++) {
    const length = packed.readUInt32LE(12 + row * 8);
    if (length === ABSENT) each(row, packed, -1, -1);
    else if (length !== TOO_LONG) {
      each(row, packed, at, at + length);
      at += length;
    }
  }
}

/** Decodes log entries: count, 0; for each entry its term (f64), type and payload length; then the payloads. */
export function unpackEntries(packed: Buffer, firstIndex: number): StoredEntry[] {
  const count = packed.readUInt32LE(0);
  const entries: StoredEntry[] = [];
  let at = 8 + count * 16;
  for (let entry = 0; entry < count; entry++) {
    const head = 8 + entry * 16;
    const end = at + packed.readUInt32LE(head + 12);
    entries.push({
      index: firstIndex + entry,
      // A boxed double would change the shape of all Raft messages, and V8 would drop their code (perf-reports/latency.md).
      term: Math.trunc(packed.readDoubleLE(head)),
      type: packed.readUInt32LE(head + 8),
      payload: packed.subarray(at, end),
    });
    at = end;
  }
  return entries;
}

export function unpackSlotSamples(packed: Buffer): SlotSample[] {
  return Array.from({ length: packed.length / 12 }, (_, i) => ({
    slot: packed.readUInt32LE(12 * i),
    rows: packed.readUInt32LE(12 * i + 4),
    lastHash: packed.readUInt32LE(12 * i + 8),
  }));
}

export function unpackGarbage(packed: Buffer): Garbage {
  let word = 0;
  const nextWord = (): number => packed.readUInt32LE(4 * word++);
  const orphanCount = nextWord();
  const databaseCount = nextWord();
  const rowsExamined = nextWord();
  const hasNext = nextWord() === 1;
  const databases: number[] = [];
  for (let database = 0; database < databaseCount; database++) databases.push(nextWord());
  const keyCount = orphanCount + (hasNext ? 1 : 0);
  let at = 4 * (word + keyCount);
  const keys: ByteString[] = [];
  for (let key = 0; key < keyCount; key++) {
    const end = at + nextWord();
    keys.push(packed.toString("latin1", at, end));
    at = end;
  }
  return { orphans: keys.slice(0, orphanCount), databases, next: keys[orphanCount], rowsExamined };
}

export function unpackCount(packed: Buffer, at = 0): RowCount {
  return {
    rows: packed.readDoubleLE(at),
    expiring: packed.readDoubleLE(at + 8),
    bytes: packed.readDoubleLE(at + 16),
  };
}

export function unpackTallies(packed: Buffer): Tally[] {
  const tallies: Tally[] = [];
  for (let at = 0; at < packed.length; at += 48) {
    const { rows, expiring, bytes } = unpackCount(packed, at);
    const firstMs = { keys: packed.readDoubleLE(at + 32), fields: packed.readDoubleLE(at + 40) };
    tallies.push({ id: packed.readDoubleLE(at + 24), rows, expiring, bytes, firstMs });
  }
  return tallies;
}

/** The values of the page are big-endian times. */
export function unpackExpiring(packed: Buffer): ExpiringPage {
  const { keys, values, done } = unpackPage(packed);
  return { rows: keys.map((key, at) => ({ ms: getU64(bytesOf(values[at]!), 0), key })), done };
}
