// The catalog: which groups there are, and which slots and ordered keys each of them owns.
//
// A catalog is a value. Every change makes a new one, whose version is one higher. Each slot always belongs to exactly one route:
//
//   slots    0 ──────────── 5000 ─────── 9000 ───────────── 16384
//   routes   │ 3: group 1   │ 5: group 2 │ 4: group 1       │
import { SLOT_COUNT, assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { FIRST_ORDERED_ROUTE, checkedOrderedRoutes } from "./ordered-routes";
import type { OrderedRoute } from "./ordered-routes";
import type { ReplicaSet } from "./replica-set";
import type { RingOptions } from "./ring";
import { FIRST_GROUP, routeAt } from "./route";
import type { Route } from "./route";

export interface ShardGroup {
  /** Never used again. */
  readonly id: number;
  /** The replica ids of the first voters. Later members are in the group's own configuration. */
  readonly founders: readonly number[];
  /** Other groups may still ask for a group that was removed. So its entry stays. */
  readonly isRemoved: boolean;
  /** Absent while every node has a replica. That is always so for group 1. */
  readonly replicas?: ReplicaSet;
}

export interface Catalog {
  readonly version: number;
  readonly ring: RingOptions;
  /** Ids for the next route, of either kind, and for the next group. */
  readonly nextRoute: number;
  readonly nextGroup: number;
  /** By their first slot. */
  readonly routes: readonly Route[];
  /** By their first key. */
  readonly orderedRoutes: readonly OrderedRoute[];
  /** By their id. */
  readonly groups: readonly ShardGroup[];
}

export interface CatalogChange extends Pick<Catalog, "ring" | "nextRoute" | "nextGroup"> {
  /** The catalog must have this version. Afterwards it has the next one. */
  readonly previousVersion: number;
  /** New and changed routes and groups. */
  readonly routes: readonly Route[];
  readonly orderedRoutes: readonly OrderedRoute[];
  readonly groups: readonly ShardGroup[];
  /** Ids of routes that are gone. */
  readonly deletedRoutes: readonly number[];
  readonly deletedOrderedRoutes: readonly number[];
}

/** The catalog of every cluster before its first change: group 1 owns everything. */
export const FIRST_CATALOG: Catalog = {
  version: 1,
  ring: { hash: "murmur3", virtualNodes: 256 },
  nextRoute: 2,
  nextGroup: 2,
  routes: [{ ...FIRST_ORDERED_ROUTE, id: 1, start: 0, end: SLOT_COUNT }],
  orderedRoutes: [FIRST_ORDERED_ROUTE],
  groups: [{ id: FIRST_GROUP, founders: [], isRemoved: false }],
};

/** Throws an AssertionFailure if the change does not fit: the leader has checked it before it was logged. */
export function changed(catalog: Catalog, change: CatalogChange): Catalog {
  assert(change.previousVersion === catalog.version, "changes of the catalog follow one another");
  return checked({
    version: catalog.version + 1,
    ring: change.ring,
    nextRoute: change.nextRoute,
    nextGroup: change.nextGroup,
    routes: updated(catalog.routes, change.routes, change.deletedRoutes),
    orderedRoutes: updated(catalog.orderedRoutes, change.orderedRoutes, change.deletedOrderedRoutes),
    groups: updated(catalog.groups, change.groups, []),
  });
}

function updated<T extends { readonly id: number }>(
  old: readonly T[],
  written: readonly T[],
  deleted: readonly number[],
): T[] {
  const gone = new Set([...deleted, ...written.map(({ id }) => id)]);
  return [...old.filter(({ id }) => !gone.has(id)), ...written];
}

/** Sorts routes and groups, and makes sure that each slot and each ordered key has one owner. */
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
  const orderedRoutes = checkedOrderedRoutes(catalog.orderedRoutes);
  for (const { group } of orderedRoutes) assert(owners.has(group), "each route belongs to a group");
  return { ...catalog, routes, orderedRoutes, groups };
}

/** Also finds a group that was removed. */
export function groupOf({ groups }: Catalog, id: number): ShardGroup | undefined {
  // Ids are given out without gaps.
  const likely = groups[id - FIRST_GROUP];
  return likely?.id === id ? likely : groups.find((group) => group.id === id);
}

export function ownsKeys({ routes, orderedRoutes }: Catalog, id: number): boolean {
  return routes.some(({ group }) => group === id) || orderedRoutes.some(({ group }) => group === id);
}

/** The route of a slot. */
export function routeOf({ routes }: Catalog, slot: number): Route {
  return routeAt(routes, slot);
}

export function orderedRouteOf({ orderedRoutes }: Catalog, key: ByteString): OrderedRoute {
  return routeAt(orderedRoutes, key);
}

/** The ids of the groups that exist, and which ordered keys they own. */
export function orderedRangesOf(catalog: Catalog): {
  groups: readonly number[];
  ranges: readonly OrderedRoute[];
} {
  return { groups: presentGroups(catalog), ranges: catalog.orderedRoutes };
}

export function presentGroups({ groups }: Catalog): readonly number[] {
  return groups.filter(({ isRemoved }) => !isRemoved).map(({ id }) => id);
}
