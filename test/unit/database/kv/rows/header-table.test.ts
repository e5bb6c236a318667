// Tests the header rows in memory. Rows are written by batches, loaded from storage, undone, aged and evicted, and
// looked up by bytes and by text. The last test compares the table with a plain map of lists.
import { SeededRandom, assert } from "../../../../../src/base/primitives/index";
import { Batch } from "../../../../../src/database/kv/batches/batch";
import { HeaderTable } from "../../../../../src/database/kv/rows/header-table";
import type { RowReader } from "../../../../../src/database/kv/rows/header-table";
import type { HeaderRow } from "../../../../../src/database/kv/rows/header-row";
import {
  ABSENT_LENGTH,
  NOT_IN_MEMORY_LENGTH,
  OperationReader,
  PAYLOAD_HEADER_BYTES,
  ValueEncoding,
  ValueType,
  encodeValueHeader,
  headerKey,
} from "../../../../../src/storage/engine/index";
import type { ValueHeader } from "../../../../../src/storage/engine/index";

function headerOf(rest: string, expiryMs = 0): ValueHeader {
  const { length } = rest;
  return {
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs,
    versionMs: 2 ** 47 + 5,
    versionCounter: 65_535,
    length,
    rest,
  };
}

/** A table to which every operation is written as a batch of its own. */
class Rows {
  readonly budget = { youngBytes: 0, youngMaxSequence: 0, oldMaxSequence: 0, hasFullShare: false };
  readonly table = new HeaderTable(this.budget);
  committed = 0;
  sequence = 0;
  private last: { batch: Batch; keyStart: number; keyEnd: number } | undefined;

  write(database: number, userKey: string, value: ValueHeader | null): void {
    const batch = new Batch(++this.sequence, 16);
    if (value === null) batch.delete(headerKey(database, userKey));
    else batch.putHeader(database, userKey, value);
    const reader = new OperationReader(batch.bytes, PAYLOAD_HEADER_BYTES, batch.length, 1);
    assert(reader.next(), "there is one operation");
    const { keyStart, keyEnd, valueStart, valueEnd } = reader;
    const { sequence } = this;
    this.table.indexed(batch, keyStart, keyEnd, valueStart, valueEnd, sequence, sequence, this.committed);
    this.last = { batch, keyStart, keyEnd };
  }

  undoLast(): void {
    const { batch, keyStart, keyEnd } = this.last!;
    this.table.undo(batch.bytes, keyStart, keyEnd);
  }

  load(database: number, userKey: string, value: ValueHeader | null): HeaderRow {
    return this.table.loaded(database, userKey, value === null ? null : encodeValueHeader(value));
  }

  rests(database: number, userKey: string): (string | null)[] {
    const found: (string | null)[] = [];
    for (let row = this.table.findText(database, userKey); row !== undefined; row = this.table.older(row))
      found.push(row.type === 0 ? null : row.rest);
    return found;
  }
}

test("a header row returns every field as it was written", () => {
  const rows = new Rows();
  const longest = { ...headerOf("x".repeat(64 * 1024), 2 ** 52), length: 2 ** 52 };
  rows.write(3, "k".repeat(64 * 1024), longest);
  const row = rows.table.findText(3, "k".repeat(64 * 1024))!;
  const { type, encoding, expiryMs, versionMs, versionCounter, length, rest } = row;
  expect({ type, encoding, expiryMs, versionMs, versionCounter, length, rest }).toEqual(longest);
  expect([row.database, row.userKey.length, row.sequence, row.order]).toEqual([3, 64 * 1024, 1, 1]);
  expect(row.value).toBe(encodeValueHeader(longest));
  expect(row.bytes.toString("latin1", row.restStart, row.restEnd)).toBe(rest);
  expect(rows.load(3, "", headerOf("")).value).toBe(encodeValueHeader(headerOf("")));
  expect(rows.load(4, "none", null).type).toBe(0);
});

test("the same user key has a separate row in each database", () => {
  const rows = new Rows();
  rows.write(0, "k", headerOf("zero"));
  rows.write(0xffff_fffe, "k", headerOf("last"));
  expect(rows.rests(0, "k")).toEqual(["zero"]);
  expect(rows.rests(0xffff_fffe, "k")).toEqual(["last"]);
  expect(rows.rests(1, "k")).toEqual([]);
});

test("undoing a write restores the row before it, even in the older generation", () => {
  const rows = new Rows();
  rows.write(0, "k", headerOf("first"));
  rows.write(0, "k", headerOf("second"));
  rows.table.rotate();
  expect(rows.rests(0, "k")).toEqual(["second", "first"]);
  rows.undoLast();
  expect(rows.rests(0, "k")).toEqual(["first"]);
  rows.write(0, "k", null);
  expect(rows.rests(0, "k")).toEqual([null, "first"]);
  rows.undoLast();
  expect(rows.rests(0, "k")).toEqual(["first"]);
  rows.table.rotate();
  rows.undoLast();
  expect(rows.rests(0, "k")).toEqual([]);
});

test("a row that was handed out stays readable while records are not reused, whatever happens to the table", () => {
  const rows = new Rows();
  rows.table.reuses = false;
  rows.write(0, "k", headerOf("kept"));
  const row = rows.table.findText(0, "k")!;
  rows.table.rotate();
  rows.write(0, "k", headerOf("other"));
  rows.table.rotate();
  rows.table.clear();
  expect([row.userKey, row.rest]).toEqual(["k", "kept"]);
  expect(rows.table.older(row)).toBe(undefined);
  expect(rows.table.size).toBe(0);
});

test("a new generation reuses the memory of the discarded one, but not the memory of rows that are held", () => {
  const rows = new Rows();
  const memory = new Set<Buffer>();
  const value = (round: number, n: number): string => `${round}:${n};`.repeat(2000);
  const fill = (round: number): void => {
    for (let n = 0; n < 100; n++) {
      rows.write(0, `k${n}`, headerOf(value(round, n)));
      memory.add(rows.table.findText(0, `k${n}`)!.bytes);
      rows.committed = rows.sequence;
    }
    // A lookup moves a row to the young generation. Rows with odd numbers are not looked up, so they stay in the old
    // one.
    rows.table.rotate();
    for (let n = 0; n < 100; n += 2) {
      expect(rows.table.findText(0, `k${n}`)!.rest).toBe(value(round, n));
      memory.add(rows.table.findText(0, `k${n}`)!.bytes);
    }
  };
  for (let round = 0; round < 5; round++) fill(round);
  const taken = memory.size;
  for (let round = 5; round < 10; round++) fill(round);
  expect(memory.size).toBe(taken);

  rows.table.reuses = false;
  const held = Array.from({ length: 100 }, (_, n) => rows.table.findText(0, `k${n}`)!);
  rows.table.rotate();
  rows.table.rotate();
  rows.table.reuses = true;
  for (let round = 10; round < 14; round++) fill(round);
  held.forEach((row, n) => expect(row.rest).toBe(value(9, n)));
});

test("a row from storage is found beside the uncommitted rows of its key, until rows are forgotten", () => {
  const rows = new Rows();
  rows.write(0, "k", headerOf("new"));
  rows.load(0, "k", headerOf("stored"));
  expect(rows.rests(0, "k")).toEqual(["new"]);
  expect(rows.table.findRecentText(0, "k")!.rest).toBe("stored");
  rows.table.rotate();
  expect(rows.table.findRecentText(0, "k")).toBe(undefined);
});

test("when the cache was full once, a row becomes hot only at its second read from storage", () => {
  const rows = new Rows();
  rows.load(0, "first", headerOf("1"));
  expect(rows.rests(0, "first")).toEqual(["1"]);
  rows.table.rotate();
  const { youngBytes } = rows.budget;
  for (let n = 0; n < 100; n++) rows.load(0, `k${n}`, headerOf("1"));
  expect(rows.rests(0, "k7")).toEqual([]);
  expect(rows.table.findRecentText(0, "k7")!.rest).toBe("1");
  expect(rows.budget.youngBytes).toBe(youngBytes);
  rows.table.retain(() => true);
  rows.load(0, "k7", headerOf("1"));
  expect(rows.rests(0, "k7")).toEqual(["1"]);
});

test("storage writes a row into its record, whatever room is left there", () => {
  const rows = new Rows();
  const random = new SeededRandom(5);
  const values = new Map<string, string | null>();
  const storage: RowReader = {
    getBehind: (group, buffer, keyStart, keyEnd, tier) => {
      expect([group, tier]).toEqual([7, "memory"]);
      const value = values.get(buffer.toString("latin1", keyStart, keyEnd));
      buffer.writeUInt32BE(group, keyStart - 4);
      if (value === undefined) return NOT_IN_MEMORY_LENGTH;
      if (value === null) return ABSENT_LENGTH;
      if (keyEnd + value.length <= buffer.length) buffer.write(value, keyEnd, "latin1");
      return value.length;
    },
  };
  for (let n = 0; n < 300; n++) {
    const key = `k${n}`.padEnd(random.between(4, 300), "~");
    const rest = `${n};`.repeat(random.below(random.pick([3, 300, 12_000])));
    const value = random.chance(0.2) ? null : headerOf(rest);
    expect(rows.table.readText(storage, 7, "memory", 1, key)).toBe(undefined);
    values.set(headerKey(1, key), value === null ? null : encodeValueHeader(value));
    if (n % 60 === 0) rows.table.rotate();
    rows.table.limitRecent();
    const row = rows.table.readText(storage, 7, "memory", 1, key)!;
    expect([row.database, row.userKey, row.type, row.rest]).toEqual([
      1,
      key,
      value?.type ?? 0,
      value?.rest ?? "",
    ]);
    expect(row.value).toBe(values.get(headerKey(1, key)));
  }
});

test("a key that is overwritten again and again keeps only its last two rows", () => {
  const rows = new Rows();
  rows.write(0, "k", headerOf("000000"));
  rows.write(0, "k", headerOf("000001"));
  const { youngBytes } = rows.budget;
  for (let n = 2; n < 1000; n++) {
    rows.committed = rows.sequence;
    rows.write(0, "k", headerOf(String(n).padStart(6, "0")));
    expect(rows.rests(0, "k")).toEqual([n, n - 1].map((each) => String(each).padStart(6, "0")));
    if (n % 3 === 0) {
      rows.undoLast();
      expect(rows.rests(0, "k")).toEqual([String(n - 1).padStart(6, "0")]);
      rows.write(0, "k", headerOf(String(n).padStart(6, "0")));
    }
  }
  // An undone row leaves its record behind.
  expect(rows.budget.youngBytes).toBeLessThan(youngBytes + 340 * 128);
  rows.table.reuses = false;
  const held = rows.table.findText(0, "k")!;
  const { rest } = held;
  for (let n = 0; n < 3; n++) {
    rows.committed = rows.sequence;
    rows.write(0, "k", headerOf("other!"));
  }
  expect(held.rest).toBe(rest);
});

test.each([1, 2, 3])("the table behaves like a map of lists under random changes, seed %i", (seed) => {
  const random = new SeededRandom(seed);
  const rows = new Rows();
  let young = new Map<string, (string | null)[]>();
  let old = new Map<string, (string | null)[]>();
  const keys = Array.from({ length: 300 }, (_, i) => `key:${i}`.padEnd(random.between(4, 40), "~"));
  const expected = (key: string): (string | null)[] => {
    const aged = young.get(key) ?? old.get(key) ?? [];
    if (!young.has(key) && old.has(key)) young.set(key, aged);
    return aged;
  };
  let lastKey: string | undefined;
  for (let step = 0; step < 20_000; step++) {
    const key = random.pick(keys);
    const kind = random.below(100);
    if (kind < 50) {
      const value = random.chance(0.2) ? null : headerOf(`${step}`.repeat(random.pick([0, 1, 1, 1, 30])));
      const before = expected(key);
      // Only uncommitted rows are ever undone.
      rows.committed = Math.max(rows.committed, rows.sequence - random.below(40));
      rows.write(0, key, value);
      young.set(key, [value === null ? null : value.rest, ...before.slice(0, 3)]);
      lastKey = key;
    } else if (kind < 58 && lastKey !== undefined) {
      const [, ...before] = expected(lastKey);
      rows.undoLast();
      if (before.length > 0) young.set(lastKey, before);
      else {
        young.delete(lastKey);
        old.delete(lastKey);
      }
      lastKey = undefined;
    } else if (kind < 59) {
      rows.table.rotate();
      old = young;
      young = new Map();
      lastKey = undefined;
      // A row links no further back than to the previous generation, so only the newest rows are compared below.
    } else {
      const [newest] = expected(key);
      const row = random.chance(0.5)
        ? rows.table.findText(0, key)
        : rows.table.find(0, Buffer.from(`?${key}`, "latin1"), 1, key.length + 1);
      expect(row === undefined ? undefined : row.type === 0 ? null : row.rest).toBe(newest);
    }
  }
});
