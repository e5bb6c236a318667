// The results of FT.SEARCH, and their order. Keys break all ties, so pages are the same however the keys are divided among shards.

import type { ByteString } from "../../../base/primitives/index";
import type { SearchRequest } from "../language/requests";
import { compareValues, decodeJson, encodeJson } from "../language/values";
import type { Value } from "../language/values";
import type { ProfileNode } from "./profile";

export interface Hit {
  readonly key: ByteString;
  readonly score: number;
  /** In the order of `Hits.distances`. */
  readonly distances: readonly (number | null)[];
  readonly sortValue: Value;
  /** The node adds what the reply shows of the document. */
  content?: ByteString;
}

/** The best results of one shard, in order. */
export interface Hits {
  readonly total: number;
  readonly hits: readonly Hit[];
  /** The names of the distances. */
  readonly distances: readonly ByteString[];
  /** The count of KNN, whose distance is the last one. Then `hits` has the nearest documents, in the order of that distance. */
  readonly nearest?: number | undefined;
  readonly profile?: ProfileNode | undefined;
}

type PackedHit = readonly [key: ByteString, score: number, sortValue: Value, ...distances: (number | null)[]];

/** JSON, with a list for each hit. One string passes between threads and nodes much faster than many objects. */
export function encodeHits({ hits, ...head }: Hits): ByteString {
  return encodeJson([
    head,
    hits.map(({ key, score, sortValue, distances }): PackedHit => [key, score, sortValue, ...distances]),
  ]);
}

export function decodeHits(text: ByteString): Hits {
  const [head, packed] = decodeJson(text) as [Omit<Hits, "hits">, PackedHit[]];
  const hitOf = (hit: PackedHit): Hit => ({
    key: hit[0],
    score: hit[1],
    distances: hit.slice(3) as number[],
    sortValue: hit[2],
    content: "",
  });
  return Object.assign(head, { hits: packed.map(hitOf) });
}

export type Order = (one: Hit, other: Hit) => number;

const byKey: Order = (one, other) => compareValues(one.key, other.key);
export const byDistance: Order = (one, other) =>
  compareValues(one.distances.at(-1)!, other.distances.at(-1)!) || byKey(one, other);

export function orderOf({ sort }: SearchRequest): Order {
  if (sort === undefined) return (one, other) => other.score - one.score || byKey(one, other);
  return (one, other) =>
    compareValues(one.sortValue, other.sortValue, sort.isDescending) || byKey(one, other);
}

/** The requested page of all shards' results. */
export function pageOf(shards: readonly Hits[], request: SearchRequest): Hits {
  const { nearest, distances } = shards[0]!;
  const all = ([] as Hit[]).concat(...shards.map(({ hits }) => hits));
  const hits = nearest === undefined ? all : all.sort(byDistance).slice(0, nearest);
  if (nearest === undefined || request.sort !== undefined) hits.sort(orderOf(request));
  const total = nearest === undefined ? shards.reduce((sum, each) => sum + each.total, 0) : hits.length;
  return { total, distances, hits: hits.slice(request.offset, request.offset + request.count) };
}

/** The first `count` items in an order, without keeping all of them. */
export function firstOf<T>(items: Iterable<T>, count: number, order: (one: T, other: T) => number): T[] {
  const kept: T[] = [];
  const trim = (): T[] => {
    kept.sort(order).length = Math.min(count, kept.length);
    return kept;
  };
  for (const item of items) if (kept.push(item) >= 2 * count + 1000) trim();
  return trim();
}
