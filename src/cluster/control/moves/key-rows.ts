// Finds all rows that belong to a set of keys, in every space. storage/engine/row-kinds.ts has the layouts:
//
//   headers, elements, items      space ‖ id u32 ‖ slot ‖ …     one range for each database or table, and each range of slots
//   clients' transactions         space ‖ slot ‖ …              one range for each range of slots
//   ordered keys                  space ‖ key …                 one range for each range of keys
//   global indexes, streams       space ‖ … ‖ slot              scattered: the whole space is read and filtered
//   labels of time series         space ‖ db u32 ‖ … ‖ slot     scattered, within each database
//
// Outside a group, Redis's rows name their logical database. Each group has its own physical ids.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { ScanLimits } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import {
  ORDERED_SPACES,
  SLOTTED_SPACES,
  databaseRange,
  getU32String,
  hasDatabase,
  kindOfSpace,
  spaceRange,
  u16String,
} from "../../../storage/engine/index";
import type { RowRange, ScanPage } from "../../../storage/engine/index";
import { rowInDatabase } from "../../../database/transactions/index";
import { pagesFrom } from "../group-rows";

/** The applied rows of a group, or a pinned view of them. */
export interface RowSource {
  /** The physical ids of the logical databases. */
  readonly databases: readonly number[];
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits): Promise<ScanPage>;
}

export interface Rows {
  readonly keys: readonly ByteString[];
  readonly values: readonly ByteString[];
}

const ONE_KEY = { maxRows: 1, maxBytes: 1, valuePrefixBytes: 1 } as const;

/** Whether the rows of different slots are mixed in this space. */
export function isScattered(space: number): boolean {
  return kindOfSpace(space).slotAt === "end";
}

/** The first range in the space of `from` that ends after it and may have rows of the keys. */
export function nextRange(keys: KeySet, from: ByteString): RowRange | undefined {
  const space = from.charCodeAt(0);
  const { orderedKey, slotAt, stays } = kindOfSpace(space);
  if (orderedKey !== undefined) return nextOrderedRange(keys, from);
  if (keys.slots.length === 0 || slotAt === undefined || stays) return undefined;
  if (slotAt === "end")
    return hasDatabase(space) ? databaseRange(space, getU32String(from, 1)) : spaceRange(space);
  const nextId = prefixEnd(from.slice(0, slotAt).padEnd(slotAt, "\0"))!;
  const isLastId = nextId.charCodeAt(0) !== space;
  return nextSlotRange(keys, from, slotAt) ?? (isLastId ? undefined : nextSlotRange(keys, nextId, slotAt));
}

function nextSlotRange(keys: KeySet, from: ByteString, slotAt: number): RowRange | undefined {
  const head = from.slice(0, slotAt + 2).padEnd(slotAt + 2, "\0");
  const slots = keys.slotRangeFrom((head.charCodeAt(slotAt) << 8) | head.charCodeAt(slotAt + 1));
  const prefix = head.slice(0, slotAt);
  return slots && { lower: prefix + u16String(slots[0]), upper: prefix + u16String(slots[1]) };
}

function nextOrderedRange(keys: KeySet, from: ByteString): RowRange | undefined {
  const space = from.charCodeAt(0);
  const { lower, upper } = spaceRange(space);
  const bound = (key: ByteString): ByteString =>
    lower + (kindOfSpace(space).orderedKey === "escaped" ? key.replaceAll("\0", "\0\xff") : key);
  return keys.orderedRanges
    .map(([start, end]) => ({ lower: bound(start), upper: end === "" ? upper : bound(end) }))
    .find((range) => range.upper > from);
}

/** The ranges that have rows of the keys. Their order is the same in every group. In a scattered space, the range has other rows, too. */
export async function* rangesOf(keys: KeySet, source: RowSource): AsyncGenerator<RowRange> {
  const areas: RowRange[] = [];
  if (keys.slots.length > 0) {
    for (const space of SLOTTED_SPACES)
      areas.push(...(hasDatabase(space) ? await usedDatabases(space, source) : [spaceRange(space)]));
  }
  if (keys.ordered.length > 0) areas.push(...ORDERED_SPACES.map(spaceRange));
  for (const area of areas) {
    // Usually, one scan finds that all ranges up to the next row are empty.
    for (let from = area.lower; from < area.upper;) {
      const [row] = (await source.scan(from, area.upper, ONE_KEY)).keys;
      const range = row === undefined ? undefined : nextRange(keys, row);
      if (row === undefined || range === undefined) break;
      if (row >= range.lower) yield range;
      from = row >= range.lower ? range.upper : range.lower;
    }
  }
}

/** The databases that have rows in a space, in their logical order. Most are empty, and one scan skips all of those up to the next row. */
async function usedDatabases(space: number, source: RowSource): Promise<RowRange[]> {
  const used = new Set<number>();
  for (let left = source.databases; left.length > 0;) {
    const [first, last] = [databaseRange(space, Math.min(...left)), databaseRange(space, Math.max(...left))];
    const [row] = (await source.scan(first.lower, last.upper, ONE_KEY)).keys;
    if (row === undefined) break;
    const id = getU32String(row, 1);
    used.add(id);
    left = left.filter((other) => other > id);
  }
  return source.databases.filter((id) => used.has(id)).map((id) => databaseRange(space, id));
}

/** The rows of the keys within a range. A page may be empty. */
export async function* pagesIn(
  range: RowRange,
  keys: KeySet,
  source: RowSource,
  limits: ScanLimits,
): AsyncGenerator<Rows> {
  const bulk = { ...limits, isBulk: true };
  for await (const page of pagesFrom(range.lower, (from) => source.scan(from, range.upper, bulk))) {
    if (!isScattered(range.lower.charCodeAt(0))) yield page;
    else {
      const isWanted = page.keys.map((key) => keys.hasRow(key));
      yield {
        keys: page.keys.filter((_, at) => isWanted[at]),
        values: page.values.filter((_, at) => isWanted[at]),
      };
    }
  }
}

/** All rows of the keys, with logical databases. A page may be empty. */
export async function* pagesOf(keys: KeySet, source: RowSource, limits: ScanLimits): AsyncGenerator<Rows> {
  for await (const range of rangesOf(keys, source)) {
    const logical = logicalDatabaseOf(range.lower, source.databases);
    for await (const page of pagesIn(range, keys, source, limits)) {
      if (logical === undefined) yield page;
      else yield { keys: page.keys.map((key) => rowInDatabase(key, logical)), values: page.values };
    }
  }
}

/** undefined if the row has no database, and -1 if its database was flushed. */
export function logicalDatabaseOf(row: ByteString, databases: readonly number[]): number | undefined {
  return hasDatabase(row.charCodeAt(0)) ? databases.indexOf(getU32String(row, 1)) : undefined;
}
