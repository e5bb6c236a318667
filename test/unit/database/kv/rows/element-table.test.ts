// Tests the rows in memory that are not headers, against a plain map of lists. Every row is written by a batch of its own.
// Batches are committed and applied later, generations age, and whole collections are forgotten.
import { SeededRandom, assert } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import { Batch } from "../../../../../src/database/kv/batches/batch";
import { longValueOf } from "../../../../../src/database/kv/rows/element-table";
import { RowCache } from "../../../../../src/database/kv/rows/row-cache";
import {
  OperationReader,
  PAYLOAD_HEADER_BYTES,
  elementPrefix,
  versionBytes,
} from "../../../../../src/storage/engine/index";

/** The first two collections have the same user key, so their prefixes differ only in the version. */
const PREFIXES = [
  elementPrefix(0, "k", versionBytes(1, 1)),
  elementPrefix(0, "k", versionBytes(1, 2)),
  elementPrefix(0, "other", versionBytes(1, 1)),
  "\x20",
];
const LONG_FROM_BYTES = 60;

interface Version {
  readonly sequence: number;
  readonly value: ByteString | null;
}

class Run {
  private readonly random: SeededRandom;
  private readonly cache = new RowCache(() => undefined);
  private readonly table = this.cache.elements;
  private readonly batches: Batch[] = [];
  /** The newest version comes first. */
  private readonly model = new Map<ByteString, Version[]>();
  private committed = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  step(): void {
    const { random, table, model } = this;
    const key = random.pick(PREFIXES) + `field ${random.between(0, 5)}`;
    switch (random.between(0, 9)) {
      case 0:
        this.committed = random.between(this.committed, this.batches.length);
        return;
      case 1: {
        const [newest] = model.get(key) ?? [];
        if (newest === undefined || newest.sequence <= this.committed) return;
        const batch = this.batches[newest.sequence - 1]!;
        const { keyStart, keyEnd } = operationOf(batch);
        table.undo(batch.bytes, keyStart, keyEnd);
        this.keep(key, (version) => version !== newest);
        return;
      }
      case 2: {
        const prefix = random.pick(PREFIXES.slice(0, 3));
        table.retainWithin(prefix, () => false);
        for (const other of model.keys()) if (other.startsWith(prefix)) model.delete(other);
        return;
      }
      case 3: {
        const sequence = random.between(0, this.committed);
        table.forget(key, sequence);
        this.keep(key, (version) => version.sequence > sequence);
        return;
      }
      case 4:
        table.delete(key);
        model.delete(key);
        return;
      default:
        return this.write(key);
    }
  }

  private keep(key: ByteString, isKept: (version: Version) => boolean): void {
    const left = this.model.get(key)?.filter(isKept) ?? [];
    if (left.length === 0) this.model.delete(key);
    else this.model.set(key, left);
  }

  get writes(): number {
    return this.batches.length;
  }

  private write(key: ByteString): void {
    const { random, table, committed, model } = this;
    const value = random.chance(0.2) ? null : "v".repeat(random.between(0, 100));
    const sequence = this.batches.length + 1;
    const batch = new Batch(sequence, 16);
    this.batches.push(batch);
    if (value === null) batch.delete(key);
    else batch.put(key, value);
    const { keyStart, keyEnd, valueStart, valueEnd } = operationOf(batch);
    if (value !== null && value.length > LONG_FROM_BYTES) {
      const { bytes } = batch;
      table.indexedLong(bytes, keyStart, keyEnd, valueStart, valueEnd, sequence, sequence, committed);
    } else {
      table.indexed(batch, keyStart, keyEnd, valueStart, valueEnd, sequence, sequence, committed);
    }
    model.set(key, [{ sequence, value }, ...(model.get(key) ?? [])]);
  }

  age(): void {
    // Only rows that are applied may go, and the model keeps none of those.
    this.committed = this.batches.length;
    this.table.rotate();
    this.table.rotate();
    this.model.clear();
  }

  /** The versions above the newest committed one, and that one itself, are needed. Older ones may be there or not. */
  check(): void {
    for (const prefix of PREFIXES) {
      for (let field = 0; field <= 5; field++) {
        const key = `${prefix}field ${field}`;
        const versions = this.model.get(key) ?? [];
        let row = this.table.findText(0, key);
        assert((row === undefined) === (versions.length === 0), "a row is found while it has versions");
        for (const { sequence, value } of versions) {
          assert(row !== undefined, "every version that a view can show is linked");
          assert(row.sequence === sequence && this.valueOf(row) === value, "a version is as it was written");
          if (sequence <= this.committed) break;
          row = this.table.older(row);
        }
      }
    }
  }

  private valueOf(row: NonNullable<ReturnType<typeof this.table.findText>>): ByteString | null {
    const place = longValueOf(row);
    if (place === undefined) return row.value;
    return this.batches[row.sequence - 1]!.bytes.toString("latin1", place.start, place.end);
  }
}

function operationOf(batch: Batch): OperationReader {
  const reader = new OperationReader(batch.bytes, PAYLOAD_HEADER_BYTES, batch.length, 1);
  reader.next();
  return reader;
}

test("rows are found in every version that a view can show, until they are forgotten", () => {
  for (let seed = 1; seed <= 6; seed++) {
    const run = new Run(seed);
    for (let step = 1; step <= 500; step++) {
      run.step();
      run.check();
      if (step % 97 === 0) run.age();
    }
    expect(run.writes).toBeGreaterThan(200);
  }
});

test("a field that is overwritten again and again needs no more memory", () => {
  const cache = new RowCache(() => undefined);
  const key = PREFIXES[0]! + "field";
  const sizes = new Set<number>();
  for (let sequence = 1; sequence < 1000; sequence++) {
    const batch = new Batch(sequence, 16);
    batch.put(key, "x".repeat(64));
    const { keyStart, keyEnd, valueStart, valueEnd } = operationOf(batch);
    cache.elements.indexed(batch, keyStart, keyEnd, valueStart, valueEnd, sequence, sequence, sequence - 1);
    if (sequence > 3) sizes.add(cache.bytes);
  }
  expect(sizes.size).toBe(1);
});

test("a row from storage that is too long for this cache is left out", () => {
  const { elements } = new RowCache(() => undefined);
  elements.keep("\x20long", "x".repeat(200_000));
  elements.keep("\x20short", "");
  expect(elements.findText(0, "\x20long")).toBe(undefined);
  expect(elements.findText(0, "\x20short")!.value).toBe("");
});
