// Draws random elements of a hash or a set, each with the same probability, without reading a large collection.
//
// The element rows lie in the order of 32-bit hashes, so a range of hashes holds about as many elements as any other of
// the same width. The hashes are divided into ranges of 16 elements on average. One draw:
//
//   1. Choose a range, and count its n elements: in its run (kv/values/run.ts), or else by a scan.
//   2. Choose a place from 0 to 39. If it is below n, return the element there. Otherwise begin again.
//
// So an element in a full range has the same chance as one in an almost empty range. This takes 2.5 tries on average.
//
// A range with more than 40 elements is crowded. By chance this happens once in ten million tries. But if a client scans a
// collection and deletes what it finds, the rest lies close together. Then the ranges are laid over the hashes that are
// still in use, and made narrower until they are not crowded. If that does not help either, the collection is read in
// order, up to a random place.
import { assert, prefixEnd } from "../../../../base/primitives/index";
import type { ByteString, SeededRandom } from "../../../../base/primitives/index";
import { Run, eachPage, loaded } from "../../../../database/kv/index";
import type { NamedRows, Page, Reader, ScanLimits, Steps } from "../../../../database/kv/index";
import {
  PackedCursor,
  ValueEncoding,
  ValueType,
  getU32String,
  hasLongName,
  nameInRow,
  u32String,
} from "../../../../storage/engine/index";
import type { StoredValue } from "../types/stored-value";
import { ELEMENTS_A_TURN } from "../pace";
import { contentOf } from "./named-elements";
import { eachElementAt, namedRowsOf } from "./named-runs";

const HASHES = 0x1_0000_0000;
const RANGE_ELEMENTS = 16;
const RANGE_MAX_ELEMENTS = 40;
/** Contents are not needed. */
const RANGE = { maxRows: RANGE_MAX_ELEMENTS + 1, maxBytes: 64 * 1024, valuePrefixBytes: 0 } as const;
const IN_ORDER = { maxRows: 1000, maxBytes: 256 * 1024, valuePrefixBytes: 0 } as const;
/** After this many tries, reading in order is likely to be faster. */
const MAX_TRIES = 500;
const TRIES_A_STEP = 50;
/** How many elements `several` usually names, about. */
const SEVERAL = 512;
/** `several` reads this number of neighbouring ranges at once, because each scan has a cost of its own. */
const RANGES_TOGETHER = 4;
const RANGES = { ...RANGE, maxRows: 2 * RANGES_TOGETHER * RANGE_ELEMENTS } as const;
/** The scan of a range costs as much as reading about this many elements in order. */
const ELEMENTS_A_SCAN = 40;
/** The same for a draw from runs in memory. */
const ELEMENTS_A_DRAW = 10;
/** In a larger collection, a run is seldom met again while it is in memory, and making it costs more than the scan of a range. */
export const MAX_IN_RUNS = 500_000;
/** Passing over elements in runs is faster still. That pays only in a collection so small that a scan of it would not hurt. */
const PASSED_A_DRAW = 250;
const MAX_PASSED = 2000;
const MAX_SORTED_RANKS = 1000;
/** The names of a collection are kept in memory only up to this size. */
const MAX_NAMES_BYTES = 64 * 1024 * 1024;
/** The overhead of one name in memory. */
const NAME_BYTES = 40;

/** Draws names from a collection that does not change meanwhile. A name may come several times. */
export class ElementLottery {
  private readonly namedRows: NamedRows;
  private readonly prefix: ByteString;
  /** The elements of a packed collection. */
  private readonly packed: ByteString | undefined;
  /** The keys of all rows, if there are few, or if many are drawn. A long name is read only when its row is drawn. */
  private rows: readonly ByteString[] | undefined;
  /** No element has a lower hash. */
  private lowestHash = 0;
  private ranges: number;
  private triesTotal = 0;
  private scansTotal = 0;

  /** `visit` receives the rows from which names are drawn, without their values, unless one of them has a long name. */
  constructor(
    private readonly reader: Reader,
    private readonly value: StoredValue,
    private readonly random: SeededRandom,
    private readonly visit?: (page: Page) => void,
  ) {
    const { header } = value;
    this.namedRows = namedRowsOf(value);
    this.prefix = this.namedRows.prefix;
    this.ranges = Math.ceil(header.length / RANGE_ELEMENTS);
    this.packed = header.encoding === ValueEncoding.packed ? header.rest : undefined;
  }

  *draw(): Steps<ByteString> {
    const { packed, prefix, random, reader } = this;
    if (packed !== undefined) {
      const cursor = new PackedCursor(packed);
      cursor.skip(random.below(this.value.header.length) * (this.namedRows.hasContents ? 2 : 1));
      cursor.next();
      return cursor.text;
    }
    const row = yield* this.drawRow();
    const value = hasLongName(row, prefix.length) ? yield* loaded(() => reader.get(row)) : "";
    assert(value !== null, "a drawn element exists");
    return nameInRow(row, prefix.length, value);
  }

  private *drawRow(): Steps<ByteString> {
    const { random, value } = this;
    const { length } = value.header;
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      if (this.rows !== undefined) return random.pick(this.rows);
      if (++this.triesTotal % TRIES_A_STEP === 0) yield "pause";
      const range = random.below(this.ranges);
      const place = random.below(RANGE_MAX_ELEMENTS);
      const row = length > MAX_IN_RUNS ? undefined : this.rowInRuns(range, place);
      if (row === null) continue;
      if (row !== undefined) return row;
      // By now, the scans have cost as much as reading all names.
      if (++this.scansTotal === Math.ceil(length / ELEMENTS_A_SCAN)) {
        this.rows = yield* this.allRows();
        if (this.rows !== undefined) continue;
      }
      const rows = yield* this.rowsOf(range, RANGE_MAX_ELEMENTS);
      if (rows.length > RANGE_MAX_ELEMENTS) yield* this.divide();
      else if (place < rows.length) return rows[place]!;
    }
    return yield* this.rowAt(random.below(length));
  }

  /** The row at a place of a range, or null if there is none. Undefined if the range is crowded, or not in memory as runs. */
  private rowInRuns(range: number, place: number): ByteString | null | undefined {
    const [lower, upper] = [this.startOf(range), this.startOf(range + 1)];
    let row: ByteString | null = null;
    let count = 0;
    for (let from = u32String(lower); count <= RANGE_MAX_ELEMENTS;) {
      const run = this.reader.cachedRun(this.namedRows, from);
      if (!(run instanceof Run)) return undefined;
      const [first, end] = [run.countBelow(lower), run.countBelow(upper)];
      const rank = first + place - count;
      if (rank >= first && rank < end) row = this.prefix + run.subKeyAt(rank);
      count += end - first;
      if (run.next === undefined || getU32String(run.next, 0) >= upper)
        return count <= RANGE_MAX_ELEMENTS ? row : undefined;
      from = run.next;
    }
    return undefined;
  }

  /** The lowest hash of a range. */
  private startOf(range: number): number {
    const { lowestHash, ranges } = this;
    return range >= ranges ? HASHES : lowestHash + Math.floor((range * (HASHES - lowestHash)) / ranges);
  }

  /**
   * Names elements in random order: all of a small collection, or else those of random ranges, until there are `wanted`.
   * Returns undefined if the elements lie so close together that few ranges have any, or if a name is long.
   *
   * A range may hold far more than its share here: if whole ranges are taken again and again, the others stay as full as they
   * were, and each range of a smaller collection covers several of them.
   */
  *several(wanted = SEVERAL): Steps<ByteString[] | undefined> {
    const { length } = this.prefix;
    const isSmall = this.value.header.length <= SEVERAL;
    const rows = yield* isSmall ? this.rowsIn(0, HASHES, SEVERAL, IN_ORDER) : this.rowsOfSomeRanges(wanted);
    if (rows.length === 0 || rows.some((row) => hasLongName(row, length))) return undefined;
    return this.random.shuffle(rows.map((row) => nameInRow(row, length, "")));
  }

  private *rowsOfSomeRanges(wanted: number): Steps<ByteString[]> {
    const { random } = this;
    const rows: ByteString[] = [];
    const chosen = new Set<number>();
    for (let tries = 0; rows.length < wanted && tries < MAX_TRIES; tries++) {
      const range = random.below(Math.ceil(this.ranges / RANGES_TOGETHER));
      if (chosen.has(range)) continue;
      chosen.add(range);
      const found = yield* this.rowsOf(range, SEVERAL, RANGES_TOGETHER, RANGES);
      if (found.length <= SEVERAL) {
        rows.push(...found);
        continue;
      }
      yield* this.divide();
      rows.length = 0;
      chosen.clear();
    }
    return rows;
  }

  /** Adapts the ranges to elements that lie close together. */
  private *divide(): Steps {
    const { prefix, reader } = this;
    if (this.lowestHash === 0) {
      // Removals that are not applied yet can leave the first pages empty.
      yield* eachPage(reader, prefix, prefixEnd(prefix)!, RANGE, ({ keys: [first] }) => {
        if (first !== undefined) this.lowestHash = getU32String(first, prefix.length);
        return first === undefined;
      });
      if (this.lowestHash > 0) return;
    }
    this.ranges = Math.min(this.ranges * 2, HASHES - this.lowestHash);
  }

  /** The keys of the rows in a range, or in `together` neighbouring ones. */
  private rowsOf(range: number, max: number, together = 1, limits: ScanLimits = RANGE): Steps<ByteString[]> {
    return this.rowsIn(this.startOf(range * together), this.startOf((range + 1) * together), max, limits);
  }

  /** The keys of the rows in a range of hashes. If there are more than `max`, these are not all of them, but more than `max`. */
  private *rowsIn(from: number, to: number, max: number, limits: ScanLimits = RANGE): Steps<ByteString[]> {
    const { prefix, reader } = this;
    const upper = to === HASHES ? prefixEnd(prefix)! : prefix + u32String(to);
    const rows: ByteString[] = [];
    let lower: ByteString | undefined = prefix + u32String(from);
    while (lower !== undefined && rows.length <= max) {
      const first: ByteString = lower;
      const page: Page = yield* loaded(() => reader.scan(first, upper, limits));
      if (!page.keys.some((row) => hasLongName(row, prefix.length))) this.visit?.(page);
      for (const row of page.keys) rows.push(row);
      lower = page.next;
    }
    return rows;
  }

  /** Undefined if they would take too much memory. */
  private *allRows(): Steps<ByteString[] | undefined> {
    const { prefix, reader } = this;
    const rows: ByteString[] = [];
    let bytes = this.value.header.length * NAME_BYTES;
    yield* eachPage(reader, prefix, prefixEnd(prefix)!, IN_ORDER, ({ keys }) => {
      for (const row of keys) {
        rows.push(row);
        bytes += row.length;
      }
      return bytes <= MAX_NAMES_BYTES;
    });
    return bytes <= MAX_NAMES_BYTES ? rows : undefined;
  }

  /** The key of the row at a place. */
  private *rowAt(place: number): Steps<ByteString> {
    const { prefix, reader } = this;
    let row: ByteString | undefined;
    let rowsBefore = 0;
    yield* eachPage(reader, prefix, prefixEnd(prefix)!, IN_ORDER, ({ keys }) => {
      row = keys[place - rowsBefore];
      rowsBefore += keys.length;
      return row === undefined;
    });
    assert(row !== undefined, "a collection has as many rows as its header says");
    return row;
  }
}

/**
 * Visits `count` different elements, or all if there are fewer. Every selection has the same probability. The order has no
 * meaning.
 */
export function* eachOfRandomElements(
  reader: Reader,
  value: StoredValue,
  count: number,
  random: SeededRandom,
  visit: (name: ByteString, content: ByteString) => void,
): Steps {
  const { length, encoding, type } = value.header;
  const walked = Math.max(count * ELEMENTS_A_DRAW, Math.min(count * PASSED_A_DRAW, MAX_PASSED));
  if (encoding === ValueEncoding.packed || length <= walked) {
    if (length > MAX_PASSED || Math.min(count, length) > ELEMENTS_A_TURN) yield "long";
    return yield* eachElementAt(reader, value, risingRanks(length, count, random), visit);
  }
  const lottery = new ElementLottery(reader, value, random);
  const drawn = new Set<ByteString>();
  while (drawn.size < count) {
    const name = yield* lottery.draw();
    if (drawn.has(name)) continue;
    drawn.add(name);
    const content = type === ValueType.set ? "" : yield* loaded(() => contentOf(reader, value, name));
    assert(content !== null, "a drawn element exists");
    visit(name, content);
  }
}

/** Returns a function that gives `count` different ranks below `length` in rising order, and then Infinity. */
function risingRanks(length: number, count: number, random: SeededRandom): () => number {
  if (count <= MAX_SORTED_RANKS && count * 4 < length) {
    const chosen = new Set<number>();
    while (chosen.size < count) chosen.add(random.below(length));
    const ranks = [...chosen].sort((a, b) => b - a);
    return () => ranks.pop() ?? Infinity;
  }
  let rank = 0;
  let missing = Math.min(count, length);
  return () => {
    if (missing === 0) return Infinity;
    while (random.below(length - rank) >= missing) rank++;
    missing--;
    return rank++;
  };
}
