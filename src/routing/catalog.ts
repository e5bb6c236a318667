// The catalog: which groups there are, and which slots each of them owns.
//
// A catalog is a value. Every change makes a new one, whose version is one higher. Each slot always belongs to exactly one route:
//
//   slots    0 ──────────── 5000 ─────── 9000 ───────────── 16384
//   routes   │ 3: group 1   │ 5: group 2 │ 4: group 1       │
import { SLOT_COUNT, assert } from "../base/index";
import type { RingOptions } from "./ring";

/** The numbers appear in the stored format and in the Distribution service. */
export const RouteState = { active: 1, writeFenced: 2, migratingSource: 3, migratingTarget: 4 } as const;
export type RouteState = (typeof RouteState)[keyof typeof RouteState];

/** A value of the hybrid logical clock of group 1. */
export interface Timestamp {
  readonly ms: number;
  readonly counter: number;
}

/** Slots from `start` up to, but without, `end`. */
export interface Route {
  /** Never used again. */
  readonly id: number;
  readonly start: number;
  readonly end: number;
  readonly group: number;
  readonly state: RouteState;
  /** The route from which this one was split, or 0. */
  readonly parent: number;
  /** The time of that split, or NEVER. */
  readonly splitAt: Timestamp;
}

export interface ShardGroup {
  /** Never used again. */
  readonly id: number;
  /** The nodes that had a replica at first. Later members are in the group's own configuration. */
  readonly founders: readonly number[];
  /** Other groups may still ask for a group that was removed. So its entry stays. */
  readonly isRemoved: boolean;
}

export interface Catalog {
  readonly version: number;
  readonly ring: RingOptions;
  /** Ids for the next route and group. */
  readonly nextRoute: number;
  readonly nextGroup: number;
  /** By their first slot. */
  readonly routes: readonly Route[];
  /** By their id. */
  readonly groups: readonly ShardGroup[];
}

export interface CatalogChange {
  /** The catalog must have this version. Afterwards it has the next one. */
  readonly previousVersion: number;
  readonly ring: RingOptions;
  readonly nextRoute: number;
  readonly nextGroup: number;
  /** New and changed routes and groups. */
  readonly routes: readonly Route[];
  readonly groups: readonly ShardGroup[];
  /** Ids of routes that are gone. */
  readonly deletedRoutes: readonly number[];
}

export const FIRST_GROUP = 1;
export const NEVER: Timestamp = { ms: 0, counter: 0 };

/** The catalog of every cluster before its first change: group 1 owns all slots. */
export const FIRST_CATALOG: Catalog = {
  version: 1,
  ring: { hash: "murmur3", virtualNodes: 256 },
  nextRoute: 2,
  nextGroup: 2,
  routes: [
    {
      id: 1,
      start: 0,
      end: SLOT_COUNT,
      group: FIRST_GROUP,
      state: RouteState.active,
      parent: 0,
      splitAt: NEVER,
    },
  ],
  groups: [{ id: FIRST_GROUP, founders: [], isRemoved: false }],
};

/** Throws an AssertionFailure if the change does not fit: the leader has checked it before it was logged. */
export function changed(catalog: Catalog, change: CatalogChange): Catalog {
  assert(change.previousVersion === catalog.version, "changes of the catalog follow one another");
  const gone = new Set([...change.deletedRoutes, ...change.routes.map(({ id }) => id)]);
  const routes = [...catalog.routes.filter(({ id }) => !gone.has(id)), ...change.routes];
  const replaced = new Set(change.groups.map(({ id }) => id));
  const groups = [...catalog.groups.filter(({ id }) => !replaced.has(id)), ...change.groups];
  const { ring, nextRoute, nextGroup } = change;
  return checked({ version: catalog.version + 1, ring, nextRoute, nextGroup, routes, groups });
}

/** Sorts routes and groups, and makes sure that each slot has one owner. */
export function checked(catalog: Catalog): Catalog {
  const routes = [...catalog.routes].sort((one, other) => one.start - other.start);
  const groups = [...catalog.groups].sort((one, other) => one.id - other.id);
  const owners = new Set(groups.filter(({ isRemoved }) => !isRemoved).map(({ id }) => id));
  let slot = 0;
  for (const { start, end, group } of routes) {
    assert(start === slot && end > start, "each slot belongs to one route");
    assert(owners.has(group), "each route belongs to a group");
    slot = end;
  }
  assert(slot === SLOT_COUNT, "every slot belongs to a route");
  return { ...catalog, routes, groups };
}

/** The route of a slot. */
export function routeOf({ routes }: Catalog, slot: number): Route {
  let low = 0;
  for (let high = routes.length - 1; low < high;) {
    const middle = (low + high + 1) >>> 1;
    if (routes[middle]!.start <= slot) low = middle;
    else high = middle - 1;
  }
  return routes[low]!;
}
