// Finds the first matches in an order without reading all of them. It walks the documents in that order, and tests each for the query.
// That is cheap if many documents match. Otherwise all matches are read.

import type { SqlValue } from "../../../storage/addon/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Field } from "../language/definition";
import type { Value } from "../language/values";
import { firstOf } from "../results/hits";
import { sortedKey } from "../store/entries";
import type { IndexReader } from "../store/index-reader";
import { partsOf } from "./matches";
import type { Matches } from "./matches";

/** Reading a match costs as much as passing this many documents. */
const PASSED_PER_READ = 8;
const MOST_AT_ONCE = 4096;

/** The documents of a walk come in batches. A batch has any order, but all its documents precede those of later ones. */
export type Walk = (firstCount: number) => Iterable<Float64Array>;

/** The matches of a query, which need not be found before the walk. */
export interface WalkedMatches {
  readonly store: IndexReader;
  readonly check: () => void;
  /** No more documents than these match. */
  readonly estimate: number;
  readonly matches: Matches;
  among(ids: Float64Array): Matches;
}

// No generator function below lies within another function. V8 would make a new prototype and hidden class for it at each call.

/** `itemsOf` may leave out some matches. */
export function firstMatches<Item>(
  run: WalkedMatches,
  walk: Walk | undefined,
  wanted: number,
  itemsOf: (matches: Matches) => Iterable<Item>,
  order: (one: Item, other: Item) => number,
): Item[] {
  const { store, estimate } = run;
  const expected = Math.ceil((wanted * store.state.documents) / Math.max(1, estimate));
  const progress = { wanted, expected, found: 0, passed: 0, most: PASSED_PER_READ * estimate };
  if (walk !== undefined && estimate > 2 * wanted && expected < progress.most) {
    const first = firstOf(walkedItems(run, walk, itemsOf, progress), wanted, order);
    if (progress.found >= wanted || progress.passed <= progress.most) return first;
  }
  const { matches } = run;
  return firstOf(
    matches.ids.length <= MOST_AT_ONCE ? itemsOf(matches) : allItems(run, itemsOf),
    wanted,
    order,
  );
}

/** Ends when enough items are `found`, or more than `most` documents are `passed`. */
function* walkedItems<Item>(
  run: WalkedMatches,
  walk: Walk,
  itemsOf: (matches: Matches) => Iterable<Item>,
  progress: Record<"wanted" | "expected" | "found" | "passed" | "most", number>,
): Generator<Item> {
  for (const ids of walk(Math.min(progress.expected, MOST_AT_ONCE))) {
    for (const part of partsOf(ids.sort(), run.check))
      for (const item of itemsOf(run.among(part))) {
        progress.found++;
        yield item;
      }
    progress.passed += ids.length;
    if (progress.found >= progress.wanted) return;
    // The estimate was too high, or the matches come late in this order.
    if (progress.passed > 4 * progress.expected + MOST_AT_ONCE)
      progress.most = PASSED_PER_READ * run.matches.ids.length;
    if (progress.passed > progress.most) return;
  }
}

function* allItems<Item>(
  { matches, check }: WalkedMatches,
  itemsOf: (matches: Matches) => Iterable<Item>,
): Generator<Item> {
  let at = 0;
  for (const ids of partsOf(matches.ids, check)) {
    yield* itemsOf({ ids, scores: matches.scores.subarray(at, at + ids.length) });
    at += ids.length;
  }
}

const nextCount = (count: number): number => Math.min(2 * count, MOST_AT_ONCE);

/** In the order of the keys, from `from` on. */
export function keyWalk(store: IndexReader, from: ByteString = ""): Walk {
  return (firstCount) => byKey(store, from, firstCount);
}

function* byKey({ database }: IndexReader, from: ByteString, firstCount: number): Generator<Float64Array> {
  for (let [key, count] = [from, firstCount]; ; count = nextCount(count)) {
    const ids = database.numbers("SELECT id FROM docs WHERE key >= ? ORDER BY key LIMIT ?", [key, count]);
    const last = ids.at(-1);
    yield ids;
    if (ids.length < count) return;
    key = `${database.rows("SELECT key FROM docs WHERE id = ?", [last!])[0] as ByteString}\0`;
  }
}

export interface SortOrder {
  readonly field: Field;
  readonly isDescending: boolean;
  /** Keys break ties. Otherwise a batch has all documents with the same value. */
  readonly isTiedByKey: boolean;
  /** The walk may leave out the documents before this number and key. */
  readonly from?: readonly [value: Value, key: ByteString] | undefined;
}

/** In the order of a field. Documents without a value come last. */
export function sortWalk(store: IndexReader, order: SortOrder): Walk {
  return (firstCount) => byField(store, order, firstCount);
}

function* byField(store: IndexReader, order: SortOrder, firstCount: number): Generator<Float64Array> {
  const { from, isTiedByKey } = order;
  const hasPassedValues = from?.[0] === null;
  const met = new Set<number>();
  for (const ids of hasPassedValues ? [] : byValue(store, order, firstCount)) {
    yield ids;
    for (const id of ids) met.add(id);
  }
  // Documents before `from` come again, and the caller leaves them out.
  const others = (ids: Float64Array): Float64Array => ids.filter((id) => !met.has(id));
  for (const ids of isTiedByKey ? byKey(store, hasPassedValues ? from[1] : "", firstCount) : [store.allIds()])
    yield others(ids);
}

function* byValue(store: IndexReader, order: SortOrder, firstCount: number): Generator<Float64Array> {
  const { database } = store;
  const { field, isDescending, isTiedByKey, from } = order;
  const [beyond, direction] = isDescending ? ["<", "DESC"] : [">", "ASC"];
  let value = from?.[0] as SqlValue | undefined;
  if (value !== undefined)
    yield* tied(store, order, [value, isTiedByKey ? sortedKey(from![1]) : ""], firstCount);
  for (let count = firstCount; ; count = nextCount(count)) {
    const select = `FROM sorts WHERE field = ?${value === undefined ? "" : ` AND value ${beyond} ?`}`;
    const bounds = value === undefined ? [field.number] : [field.number, value];
    [value] = database.rows(`SELECT value ${select} ORDER BY value ${direction} LIMIT 1 OFFSET ?`, [
      ...bounds,
      count,
    ]);
    yield value === undefined
      ? database.numbers(`SELECT id ${select}`, bounds)
      : database.numbers(`SELECT id ${select} AND ? ${beyond} value`, [...bounds, value]);
    if (value === undefined) return;
    yield* tied(store, order, [value, ""], count);
  }
}

/** The documents with one value, from a key on. The table has only the beginnings of keys, so those may be equal, too. */
function* tied(
  { database }: IndexReader,
  { field, isTiedByKey }: SortOrder,
  [value, fromKey]: readonly [SqlValue, ByteString],
  firstCount: number,
): Generator<Float64Array> {
  const select = "FROM sorts WHERE field = ? AND value = ? AND key >= ?";
  for (let [key, count] = [fromKey, firstCount]; ; count = nextCount(count)) {
    const bounds = [field.number, value, key];
    const [last] = isTiedByKey
      ? database.rows(`SELECT key ${select} ORDER BY key LIMIT 1 OFFSET ?`, [...bounds, count])
      : [];
    yield last === undefined
      ? database.numbers(`SELECT id ${select}`, bounds)
      : database.numbers(`SELECT id ${select} AND key <= ?`, [...bounds, last]);
    if (last === undefined) return;
    key = `${last as ByteString}\0`;
  }
}
