// Finds the nearest vectors. How a filter is applied depends on how many documents pass it:
//
//   most      the graph is searched without it, and only the nearest documents are tested
//   many      all its matches are found, and the search of the graph passes over all others
//   few       all its matches are compared

import { MAX_BREADTH } from "../language/definition";
import type { Nearest, VectorCondition } from "../language/query";
import type { IndexReader } from "../store/index-reader";
import { partsOf, positionOf } from "./matches";

/** A search of the graph computes about this many distances for each candidate that it keeps. */
const DISTANCES_PER_CANDIDATE = 20;
/** A query can ask for the graph up to this cost, although comparing all matches is cheaper. */
const MAX_FORCED_DISTANCES = 200_000;
/** If a smaller share of the nearest documents passes the filter, a broader search would cost more than finding all its matches. */
const LEAST_PASSING_SHARE = 1 / 8;
const SCANNED_AT_ONCE = 2048;

export type Neighbour = readonly [id: number, distance: number];

export interface VectorFilter {
  /** No more documents than these pass. */
  readonly estimate: number;
  /** Those that pass. Ids are rising. */
  all(): Float64Array;
  among(ids: Float64Array): Float64Array;
}

export interface Guard {
  /** Throws when the time is over, or the query takes too much memory. */
  readonly check: () => void;
  readonly leftMs: () => number;
}

export class VectorSearch {
  constructor(
    private readonly store: IndexReader,
    private readonly guard: Guard,
  ) {}

  /** May return more than are wanted. */
  nearest(nearest: Nearest, filter: VectorFilter | undefined): readonly Neighbour[] {
    const { count } = nearest;
    if (count === 0) return [];
    const isWide = this.usesGraph(nearest, filter?.estimate);
    const quick = isWide
      ? filter
        ? this.testedAfterwards(nearest, filter)
        : this.inGraph(nearest, undefined)
      : [];
    if (quick.length >= count) return quick;
    const allowed = filter?.all();
    const found =
      allowed !== undefined && this.usesGraph(nearest, allowed.length) ? this.inGraph(nearest, allowed) : [];
    // A graph may have parts that no search reaches.
    return found.length >= count ? found : this.exactly(nearest, allowed);
  }

  /** `limit` returns the distance beyond which documents are left out. */
  eachWithin(
    { field, vector }: VectorCondition,
    candidates: Float64Array | undefined,
    limit: () => number,
    visit: (neighbour: Neighbour) => unknown,
  ): void {
    const own = this.store.vectors.get(field.number)!;
    const take = (pairs: Float64Array): void => {
      for (let at = 0; at < pairs.length; at += 2)
        if (pairs[at + 1]! <= limit()) visit([pairs[at]!, pairs[at + 1]!]);
    };
    if (candidates !== undefined) {
      for (const ids of partsOf(candidates, this.guard.check)) take(own.distances(vector, ids));
      return;
    }
    for (let from = 0; from < this.storedCount(field.number); from += SCANNED_AT_ONCE) {
      this.guard.check();
      take(own.scan(vector, from, from + SCANNED_AT_ONCE, limit()));
    }
  }

  private storedCount(field: number): number {
    return this.store.state.vectors[field]?.count ?? 0;
  }

  /** The graph passes all vectors that a filter refuses. So its cost grows as the filter narrows, while that of comparing all falls. */
  private usesGraph({ field, count, breadth, policy }: Nearest, passing = Infinity): boolean {
    const { documents } = this.store.state;
    const [kept, candidates] = [Math.max(breadth, count), Math.min(passing, documents)];
    const cost = (kept * DISTANCES_PER_CANDIDATE * documents) / candidates;
    const compared = (candidates * this.storedCount(field.number)) / documents;
    return (
      field.vector!.algorithm === "HNSW" &&
      policy !== "ADHOC_BF" &&
      kept <= MAX_BREADTH &&
      cost < Math.max(compared, policy === "BATCHES" ? MAX_FORCED_DISTANCES : 0)
    );
  }

  /** The documents of this many vectors, the nearest first. */
  private search(
    { field, vector, breadth }: Nearest,
    vectors: number,
    allowed: Float64Array | undefined,
  ): Neighbour[] {
    const pairs = this.store.vectors
      .get(field.number)!
      .nearest(vector, vectors, Math.max(breadth, vectors), this.guard.leftMs(), allowed);
    const found: Neighbour[] = [];
    for (let at = 0; at < pairs.length; at += 2) found.push([pairs[at]!, pairs[at + 1]!]);
    return found.sort((one, other) => one[1] - other[1]);
  }

  /** Several of the nearest vectors may belong to one document. */
  private inGraph(nearest: Nearest, allowed: Float64Array | undefined): readonly Neighbour[] {
    const most = Math.min(MAX_BREADTH, this.storedCount(nearest.field.number));
    for (let vectors = nearest.count; ; vectors *= 4) {
      const found = this.search(nearest, Math.min(vectors, MAX_BREADTH), allowed);
      if (found.length >= nearest.count || vectors >= most) return found;
    }
  }

  /** Returns too few if the filter refuses too many. */
  private testedAfterwards(nearest: Nearest, filter: VectorFilter): readonly Neighbour[] {
    const { count } = nearest;
    const passing = (found: readonly Neighbour[]): readonly Neighbour[] => {
      const ids = filter.among(Float64Array.from(found, ([id]) => id).sort());
      return found.filter(([id]) => positionOf(ids, id) >= 0);
    };
    const breadth = Math.max(nearest.breadth, count);
    const found = this.search(nearest, breadth, undefined);
    const first = passing(found.slice(0, count));
    if (first.length === count) return first;
    // The recall stays the same if as many candidates pass as a search without a filter keeps.
    const share = (first.length + passing(found.slice(count)).length) / breadth;
    const broader = Math.ceil(breadth / share);
    return share < LEAST_PASSING_SHARE || broader > MAX_BREADTH
      ? []
      : passing(this.search(nearest, broader, undefined)).slice(0, count);
  }

  /** Keeps all vectors that are as near as the last one. Their keys decide later, so the result does not depend on the shards. */
  private exactly(nearest: Nearest, allowed: Float64Array | undefined): readonly Neighbour[] {
    let best: Neighbour[] = [];
    let [limit, room] = [Infinity, 2 * nearest.count + 100];
    const trim = (): void => {
      limit = Float64Array.from(best, ([, distance]) => distance).sort()[nearest.count - 1] ?? Infinity;
      best = best.filter(([, distance]) => distance <= limit);
      room = Math.max(room, 2 * best.length);
    };
    this.eachWithin(
      nearest,
      allowed,
      () => limit,
      (neighbour) => best.push(neighbour) >= room && trim(),
    );
    trim();
    return best;
  }
}
