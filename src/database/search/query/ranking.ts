// Chooses the best matches of a shard for FT.SEARCH. Only candidates for the page are read, so a query may match millions.

import type { Field } from "../language/definition";
import { knownField } from "../language/field-conditions";
import type { SearchRequest } from "../language/requests";
import { refusal, shown } from "../language/words";
import { byDistance, firstOf, orderOf } from "../results/hits";
import type { Hit, Hits } from "../results/hits";
import { hasSortEntries, sortValueOf } from "../store/entries";
import { among, filtered } from "./matches";
import type { Matches } from "./matches";
import { firstMatches, keyWalk, sortWalk } from "./ordered-walk";
import type { QueryRun } from "./query-run";

/** The node joins the hits of all shards in one turn. */
const MAX_HITS = 100_000;

export function bestHits(run: QueryRun, request: SearchRequest): Hits {
  const { query, store } = run;
  const { sort, offset, count, skipsCount = false } = request;
  const field =
    sort === undefined || query.distances.includes(sort.name)
      ? undefined
      : knownField(store.definition, sort.name);
  if (field?.type === "VECTOR") throw refusal(`The vectors of ${shown(field.name)} cannot be sorted`);
  const nearest = query.nearest?.count;
  const wanted = nearest ?? (count === 0 ? 0 : offset + count);
  const isCounted = !skipsCount || wanted === 0 || wanted > MAX_HITS;
  const best = sort === undefined && wanted > 0 && wanted <= MAX_HITS ? run.best(wanted) : undefined;
  if (isCounted && Math.min(best?.total ?? run.count, wanted) > MAX_HITS)
    throw refusal(
      `FT.SEARCH reaches only the first ${MAX_HITS} results. Use FT.AGGREGATE WITHCURSOR for more`,
    );
  const hits =
    best !== undefined
      ? firstOfBest(run, request, best, wanted)
      : wanted === 0
        ? []
        : firstHits(run, request, field, wanted);
  return {
    total: best?.total ?? run.knownCount ?? hits.length,
    hits,
    distances: query.distances,
    nearest,
    profile: run.profile,
  };
}

function firstHits(run: QueryRun, request: SearchRequest, field: Field | undefined, wanted: number): Hit[] {
  const { store, query } = run;
  const { sort } = request;
  const hitsOf = (matches: Matches): Hit[] => hitsFor(run, matches, sort?.name ?? "", field);
  if (query.nearest !== undefined) return firstMatches(run, undefined, wanted, hitsOf, byDistance);
  const order = orderOf(request);
  if (sort !== undefined) {
    const walk =
      field && hasSortEntries(field)
        ? sortWalk(store, { field, isDescending: sort.isDescending, isTiedByKey: true })
        : undefined;
    return firstMatches(run, walk, wanted, hitsOf, order);
  }
  if (run.isEverything && store.definition.scoreField === undefined)
    return firstMatches(run, keyWalk(store), wanted, hitsOf, order);
  if (run.count <= wanted) return firstMatches(run, undefined, wanted, hitsOf, order);
  return firstOfBest(run, request, atLeast(run.matches, highest(run.matches.scores, wanted)), wanted);
}

/** Many matches may have the score of the last wanted one, as all do for a tag. The first of these are found in the order of the keys. */
function firstOfBest(run: QueryRun, request: SearchRequest, best: Matches, wanted: number): Hit[] {
  const { store, check } = run;
  const hitsOf = (matches: Matches): Hit[] => hitsFor(run, matches, "", undefined);
  const order = orderOf(request);
  if (best.ids.length <= 2 * wanted) return firstOf(hitsOf(best), wanted, order);
  const lowest = highest(best.scores, wanted);
  const better = hitsOf(filtered(best, (_, at) => best.scores[at]! > lowest)).sort(order);
  const matches = better.length === 0 ? best : filtered(best, (_, at) => best.scores[at] === lowest);
  const ties = {
    store,
    check,
    matches,
    estimate: matches.ids.length,
    among: (ids: Float64Array) => among(matches, ids),
  };
  return better.concat(firstMatches(ties, keyWalk(store), wanted - better.length, hitsOf, order));
}

function hitsFor(
  { store, query, distances }: QueryRun,
  { ids, scores }: Matches,
  sortName: string,
  field: Field | undefined,
): Hit[] {
  const distanceOf = (name: string, id: number): number | null => distances.get(name)?.get(id) ?? null;
  const contents = field && store.contentsOf(ids, [field.number]);
  return store.keysOf(ids).map((key, at) => ({
    key,
    score: scores[at]!,
    distances: query.distances.map((name) => distanceOf(name, ids[at]!)),
    sortValue:
      field === undefined
        ? distanceOf(sortName, ids[at]!)
        : sortValueOf(store.definition, field, contents!.next().value![field.number]!),
    content: "",
  }));
}

/** Usually few of many matches stay, so these are counted before memory is taken for them. */
function atLeast(matches: Matches, lowest: number): Matches {
  const { ids, scores } = matches;
  let count = 0;
  for (let at = 0; at < scores.length; at++) if (scores[at]! >= lowest) count++;
  if (count === ids.length) return matches;
  const kept = { ids: new Float64Array(count), scores: new Float64Array(count) };
  for (let at = 0, next = 0; next < count; at++) {
    if (!(scores[at]! >= lowest)) continue;
    kept.ids[next] = ids[at]!;
    kept.scores[next++] = scores[at]!;
  }
  return kept;
}

/** The score of this rank. The highest has the rank 1. */
function highest(scores: Float64Array, rank: number): number {
  // A heap of the highest scores so far, with the lowest of them on top.
  const heap = scores.slice(0, rank).sort();
  for (let at = rank; at < scores.length; at++) {
    const score = scores[at]!;
    if (!(score > heap[0]!)) continue;
    let place = 0;
    for (let child = 1; child < rank; child = 2 * place + 1) {
      if (child + 1 < rank && heap[child + 1]! < heap[child]!) child++;
      if (heap[child]! >= score) break;
      heap[place] = heap[child]!;
      place = child;
    }
    heap[place] = score;
  }
  return heap[0]!;
}
