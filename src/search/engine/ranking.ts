// Chooses the best matches of a shard for FT.SEARCH. Only candidates for the page are read, so a query may match millions.

import type { ByteString } from "../../base/index";
import type { Field } from "../language/definition";
import { knownField } from "../language/field-conditions";
import type { SearchRequest } from "../language/requests";
import { lowerCase } from "../language/text";
import type { Value } from "../language/values";
import { refusal, shown } from "../language/words";
import { byDistance, firstOf, orderOf } from "../results/hits";
import type { Hit, Hits } from "../results/hits";
import { firstValue, itemsOf } from "./document";
import { filtered, positionOf } from "./matches";
import { partsOf } from "./query-run";
import type { QueryRun } from "./query-run";

/** With fewer matches, all are read. */
const MANY = 200;
/** Making a hit costs as much as passing this many keys. */
const KEYS_PER_HIT = 8;
/** The node joins the hits of all shards in one turn. */
const MAX_HITS = 100_000;

export function bestHits(run: QueryRun, request: SearchRequest): Hits {
  const { matches, query, store } = run;
  const { sort, offset, count } = request;
  const field =
    sort === undefined || query.distances.includes(sort.name)
      ? undefined
      : knownField(store.definition, sort.name);
  if (field?.type === "VECTOR") throw refusal(`The vectors of ${shown(field.name)} cannot be sorted`);
  const nearest = query.nearest?.count;
  const wanted = nearest ?? (count === 0 ? 0 : offset + count);
  let { ids } = matches;
  if (wanted === 0) ids = new Float64Array();
  else if (nearest === undefined && ids.length > MANY + 2 * wanted) {
    if (sort === undefined) ids = bestByScore(run, wanted);
    else if (field?.type === "NUMERIC") ids = bestByNumber(run, field, sort.isDescending, wanted);
  }
  if (Math.min(wanted, ids.length) > MAX_HITS)
    throw refusal(
      `FT.SEARCH reaches only the first ${MAX_HITS} results. Use FT.AGGREGATE WITHCURSOR for more`,
    );
  const hits = firstOf(
    hitsOf(run, ids, sort?.name, field),
    wanted,
    nearest === undefined ? orderOf(request) : byDistance,
  );
  return { total: matches.ids.length, hits, distances: query.distances, nearest, profile: run.profile };
}

function* hitsOf(
  run: QueryRun,
  all: Float64Array,
  sortName: ByteString | undefined,
  field: Field | undefined,
): Generator<Hit> {
  const { matches, query, store } = run;
  const distanceOf = (name: ByteString, id: number): number | null =>
    run.distances.get(name)?.get(id) ?? null;
  const normalized = (value: Value): Value =>
    typeof value === "string" && !field!.flags.includes("UNF") ? lowerCase(value) : value;
  for (const ids of partsOf(all, run.check)) {
    const contents = field && store.contentsOf(ids);
    for (const [at, key] of store.keysOf(ids).entries()) {
      const id = ids[at]!;
      yield {
        key,
        score: matches.scores[positionOf(matches.ids, id)]!,
        distances: query.distances.map((name) => distanceOf(name, id)),
        sortValue:
          field === undefined
            ? distanceOf(sortName ?? "", id)
            : normalized(
                firstValue(store.definition, field, itemsOf(store.definition, contents![at]![field.number]!)),
              ),
      };
    }
  }
}

/** Many matches may have the score of the last wanted one, as all do for `*`. The first of these are found in the order of the keys. */
function bestByScore({ matches, store, check }: QueryRun, wanted: number): Float64Array {
  const { ids, scores } = matches;
  const lowest = highest(scores, wanted);
  const better: number[] = [];
  let ties = 0;
  for (let at = 0; at < ids.length; at++) {
    if (scores[at]! > lowest) better.push(ids[at]!);
    else if (scores[at] === lowest) ties++;
  }
  // With evenly spread ties, the first try is enough.
  for (
    let rows = Math.ceil((2 * wanted * store.state.documents) / ties);
    rows < KEYS_PER_HIT * ties;
    rows *= 4
  ) {
    check();
    const first = store.database
      .numbers("SELECT id FROM docs ORDER BY key LIMIT ?", [rows])
      .filter((id) => scores[positionOf(ids, id)] === lowest);
    if (better.length + first.length >= wanted)
      return Float64Array.from([...better, ...first.subarray(0, wanted)]);
  }
  return filtered(matches, (_, at) => scores[at]! >= lowest).ids;
}

/** The score of this rank. The highest has the rank 1. */
function highest(scores: Float64Array, rank: number): number {
  const kept = new Float64Array(2 * rank + 256);
  let [count, limit] = [0, -Infinity];
  const trim = (): number => {
    kept.subarray(0, count).sort().reverse();
    count = rank;
    return kept[rank - 1]!;
  };
  for (let at = 0; at < scores.length; at++) {
    if (scores[at]! > limit) kept[count++] = scores[at]!;
    if (count === kept.length) limit = trim();
  }
  return trim();
}

/** Walks the numbers in their order until it has passed enough matches, and all that are tied with the last one. */
function bestByNumber(
  { matches, store, check }: QueryRun,
  field: Field,
  isDescending: boolean,
  wanted: number,
): Float64Array {
  const sql = `SELECT id, value FROM numbers WHERE field = ? AND other = 0 ORDER BY value ${isDescending ? "DESC" : ""} LIMIT ?`;
  for (let rows = 2 * wanted; rows < 8 * matches.ids.length; rows *= 8) {
    check();
    const pairs = store.database.numbers(sql, [field.number, rows]);
    const first = pairs.filter(
      (id, at) => at % 2 === 0 && pairs[at + 1] !== pairs.at(-1) && positionOf(matches.ids, id) >= 0,
    );
    if (first.length >= wanted) return first;
  }
  return matches.ids;
}
