// Finds the first matches in an order without reading all of them. It walks the documents in that order, and tests each for the query.
// That is cheap if many documents match. Otherwise all matches are read.

import type { SqlValue } from "../../addon/index";
import type { ByteString } from "../../base/index";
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

/** `itemsOf` may leave out some matches. */
export function firstMatches<Item>(
  run: WalkedMatches,
  walk: Walk | undefined,
  wanted: number,
  itemsOf: (matches: Matches) => Iterable<Item>,
  order: (one: Item, other: Item) => number,
): Item[] {
  const { store, check, estimate } = run;
  const expected = Math.ceil((wanted * store.state.documents) / Math.max(1, estimate));
  let [most, passed, count] = [PASSED_PER_READ * estimate, 0, 0];
  function* walked(batches: Iterable<Float64Array>): Generator<Item> {
    for (const ids of batches) {
      for (const part of partsOf(ids.sort(), check))
        for (const item of itemsOf(run.among(part))) {
          count++;
          yield item;
        }
      passed += ids.length;
      // The estimate was too high, or the matches come late in this order.
      if (count < wanted && passed > 4 * expected + MOST_AT_ONCE)
        most = PASSED_PER_READ * run.matches.ids.length;
      if (count >= wanted || passed > most) return;
    }
  }
  function* all({ ids, scores }: Matches): Generator<Item> {
    let at = 0;
    for (const part of partsOf(ids, check)) {
      yield* itemsOf({ ids: part, scores: scores.subarray(at, at + part.length) });
      at += part.length;
    }
  }
  if (walk !== undefined && estimate > 2 * wanted && expected < most) {
    const found = firstOf(walked(walk(Math.min(expected, MOST_AT_ONCE))), wanted, order);
    if (count >= wanted || passed <= most) return found;
  }
  return firstOf(all(run.matches), wanted, order);
}

const nextCount = (count: number): number => Math.min(2 * count, MOST_AT_ONCE);

/** In the order of the keys, from `from` on. */
export function keyWalk({ database }: IndexReader, from: ByteString = ""): Walk {
  return function* (firstCount) {
    for (let [key, count] = [from, firstCount]; ; count = nextCount(count)) {
      const ids = database.numbers("SELECT id FROM docs WHERE key >= ? ORDER BY key LIMIT ?", [key, count]);
      const last = ids.at(-1);
      yield ids;
      if (ids.length < count) return;
      key = `${database.rows("SELECT key FROM docs WHERE id = ?", [last!])[0] as ByteString}\0`;
    }
  };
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
export function sortWalk(
  store: IndexReader,
  { field: { number }, isDescending, isTiedByKey, from }: SortOrder,
): Walk {
  const { database } = store;
  const [beyond, direction] = isDescending ? ["<", "DESC"] : [">", "ASC"];

  /** The documents with this value. The table has only the beginnings of keys, so those may be equal, too. */
  function* tied(value: SqlValue, fromKey: ByteString, firstCount: number): Generator<Float64Array> {
    const select = "FROM sorts WHERE field = ? AND value = ? AND key >= ?";
    for (let [key, count] = [fromKey, firstCount]; ; count = nextCount(count)) {
      const [last] = isTiedByKey
        ? database.rows(`SELECT key ${select} ORDER BY key LIMIT 1 OFFSET ?`, [number, value, key, count])
        : [];
      if (last === undefined) return yield database.numbers(`SELECT id ${select}`, [number, value, key]);
      yield database.numbers(`SELECT id ${select} AND key <= ?`, [number, value, key, last]);
      key = `${last as ByteString}\0`;
    }
  }

  function* valued(firstCount: number): Generator<Float64Array> {
    let value = from?.[0] as SqlValue | undefined;
    if (value !== undefined) yield* tied(value, isTiedByKey ? sortedKey(from![1]) : "", firstCount);
    for (let count = firstCount; ; count = nextCount(count)) {
      const select = `FROM sorts WHERE field = ?${value === undefined ? "" : ` AND value ${beyond} ?`}`;
      const bounds = value === undefined ? [number] : [number, value];
      [value] = database.rows(`SELECT value ${select} ORDER BY value ${direction} LIMIT 1 OFFSET ?`, [
        ...bounds,
        count,
      ]);
      if (value === undefined) return yield database.numbers(`SELECT id ${select}`, bounds);
      yield database.numbers(`SELECT id ${select} AND ? ${beyond} value`, [...bounds, value]);
      yield* tied(value, "", count);
    }
  }

  return function* (firstCount) {
    const hasPassedValues = from?.[0] === null;
    const met = new Set<number>();
    for (const ids of hasPassedValues ? [] : valued(firstCount)) {
      for (const id of ids) met.add(id);
      yield ids;
    }
    // Documents before `from` come again, and the caller leaves them out.
    const others = (ids: Float64Array): Float64Array => ids.filter((id) => !met.has(id));
    if (!isTiedByKey) return yield others(store.allIds());
    for (const ids of keyWalk(store, hasPassedValues ? from[1] : "")(firstCount)) yield others(ids);
  };
}
