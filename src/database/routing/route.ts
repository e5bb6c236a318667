// A route: a range that belongs to one group. There are routes of slots, for Redis keys, and routes of ordered keys.

/** The numbers appear in the stored format and in the Distribution service. */
export const RouteState = { active: 1, writeFenced: 2, migratingSource: 3, migratingTarget: 4 } as const;
export type RouteState = (typeof RouteState)[keyof typeof RouteState];

/** A value of the hybrid logical clock of group 1. */
export interface Timestamp {
  readonly ms: number;
  readonly counter: number;
}

/** From `start` up to, but without, `end`. */
export interface RouteOf<Bound> {
  /** Never used again. */
  readonly id: number;
  readonly start: Bound;
  readonly end: Bound;
  readonly group: number;
  readonly state: RouteState;
  /** The route from which this one was split, or 0. */
  readonly parent: number;
  /** The time of that split, or NEVER. */
  readonly splitAt: Timestamp;
}

/** A range of slots. */
export type Route = RouteOf<number>;

export const FIRST_GROUP = 1;
/** Stands for the owner of keys that nobody serves at the moment. */
export const NO_GROUP = 0;
export const NEVER: Timestamp = { ms: 0, counter: 0 };

/** The route that contains a slot or key. The routes are sorted, and leave no gap. */
export function routeAt<Bound extends number | string>(
  routes: readonly RouteOf<Bound>[],
  place: Bound,
): RouteOf<Bound> {
  let low = 0;
  for (let high = routes.length - 1; low < high;) {
    const middle = (low + high + 1) >>> 1;
    if (routes[middle]!.start <= place) low = middle;
    else high = middle - 1;
  }
  return routes[low]!;
}
