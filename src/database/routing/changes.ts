// Prepares changes of the catalog. Nothing is changed here: the leader of group 1 logs the result, if the catalog still has the
// version from which it was made.
import { SLOT_COUNT } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import type { Catalog, CatalogChange, ShardGroup } from "./catalog";
import { KeySet } from "./key-set";
import { MAX_ORDERED_KEY_BYTES, MAX_ORDERED_ROUTES, MAX_SPLIT_KEYS_BYTES } from "./ordered-routes";
import { foundedSet } from "./replica-set";
import type { ReplicaSet } from "./replica-set";
import type { OrderedRoute } from "./ordered-routes";
import { slotsOnRing } from "./ring";
import type { RingOptions } from "./ring";
import { FIRST_GROUP, NEVER, RouteState } from "./route";
import type { Route, RouteOf, Timestamp } from "./route";

export interface Split<Bound = number> {
  readonly change: CatalogChange;
  readonly left: RouteOf<Bound>;
  readonly right: RouteOf<Bound>;
}

/** Splits a route before `slot`. Both halves stay in their group. */
export function split(
  catalog: Catalog,
  routeId: number,
  slot: number,
  splitAt: Timestamp,
): Split | "unknownRoute" | "badSlot" {
  const route = catalog.routes.find(({ id }) => id === routeId);
  if (route === undefined) return "unknownRoute";
  if (!Number.isInteger(slot) || slot <= route.start || slot >= route.end) return "badSlot";
  const { change, left, right } = halvesOf(catalog, route, slot, splitAt);
  return { change: { ...change, routes: [left, right], deletedRoutes: [route.id] }, left, right };
}

/** Splits a route of ordered keys before `key`. Both halves stay in their group. */
export function splitOrdered(
  catalog: Catalog,
  routeId: number,
  key: ByteString,
  splitAt: Timestamp,
): Split<ByteString> | "unknownRoute" | "badKey" | "tooManyRoutes" {
  const { orderedRoutes } = catalog;
  const route = orderedRoutes.find(({ id }) => id === routeId);
  if (route === undefined) return "unknownRoute";
  const isInside = key > route.start && (route.end === "" || key < route.end);
  if (!isInside || key.length > MAX_ORDERED_KEY_BYTES) return "badKey";
  const keysBytes = orderedRoutes.reduce((sum, { start }) => sum + start.length, key.length);
  if (orderedRoutes.length >= MAX_ORDERED_ROUTES || keysBytes > MAX_SPLIT_KEYS_BYTES) return "tooManyRoutes";
  const { change, left, right } = halvesOf(catalog, route, key, splitAt);
  return {
    change: { ...change, orderedRoutes: [left, right], deletedOrderedRoutes: [route.id] },
    left,
    right,
  };
}

/** The change only takes the ids of the halves. */
function halvesOf<Bound>(
  catalog: Catalog,
  route: RouteOf<Bound>,
  border: Bound,
  splitAt: Timestamp,
): Split<Bound> {
  const half = { ...route, parent: route.id, splitAt };
  return {
    change: { ...unchanged(catalog), nextRoute: catalog.nextRoute + 2 },
    left: { ...half, id: catalog.nextRoute, end: border },
    right: { ...half, id: catalog.nextRoute + 1, start: border },
  };
}

/** Distributes all slots over `groups`. Only for a cluster without data, because no keys are moved. */
export function distribute(
  catalog: Catalog,
  groups: readonly ShardGroup[],
  ring: RingOptions,
): CatalogChange {
  const owners = slotsOnRing(
    groups.map(({ id }) => id),
    ring,
  );
  const routes: Route[] = [];
  for (let start = 0; start < SLOT_COUNT;) {
    const group = owners[start]!;
    let end = start + 1;
    while (end < SLOT_COUNT && owners[end] === group) end++;
    const id = catalog.nextRoute + routes.length;
    routes.push({ id, start, end, group, state: RouteState.active, parent: 0, splitAt: NEVER });
    start = end;
  }
  return {
    ...unchanged(catalog),
    ring,
    nextRoute: catalog.nextRoute + routes.length,
    nextGroup: Math.max(catalog.nextGroup, ...groups.map(({ id }) => id + 1)),
    routes,
    groups,
    deletedRoutes: catalog.routes.map(({ id }) => id),
  };
}

/** Chooses the ring that proposes slots for new groups. No slot changes hands. */
export function withRing(catalog: Catalog, ring: RingOptions): CatalogChange {
  return { ...unchanged(catalog), ring };
}

/** Adds a group that owns no slots yet. `founders` are its first voters. */
export function addGroup(catalog: Catalog, founders: readonly number[]): CatalogChange {
  const id = catalog.nextGroup;
  return { ...unchanged(catalog), nextGroup: id + 1, groups: [{ id, founders, isRemoved: false }] };
}

/** The same for a group that has replicas on these nodes only. */
export function addPlacedGroup(catalog: Catalog, nodes: readonly number[]): CatalogChange {
  const replicas = foundedSet(nodes);
  const change = addGroup(catalog, replicas.voters);
  return { ...change, groups: change.groups.map((group) => ({ ...group, replicas })) };
}

/** Gives groups other replica sets. */
export function withReplicas(catalog: Catalog, sets: ReadonlyMap<number, ReplicaSet>): CatalogChange {
  const groups = catalog.groups.flatMap((group) => {
    const replicas = sets.get(group.id);
    return replicas === undefined ? [] : [{ ...group, replicas }];
  });
  return { ...unchanged(catalog), groups };
}

/** Gives slots to groups. A slot may also stay with its owner. In any case, its route gets a new id. */
export function reassign(
  catalog: Catalog,
  owners: ReadonlyMap<number, number>,
  splitAt: Timestamp,
): CatalogChange {
  const routes: Route[] = [];
  const deletedRoutes: number[] = [];
  for (const route of catalog.routes) {
    const ownerOf = (slot: number): number => owners.get(slot) ?? route.group;
    const isChanged = (slot: number): boolean => owners.has(slot);
    const pieces: Route[] = [];
    for (let start = route.start; start < route.end;) {
      const group = ownerOf(start);
      let end = start + 1;
      while (end < route.end && ownerOf(end) === group && isChanged(end) === isChanged(start)) end++;
      const id = catalog.nextRoute + routes.length + pieces.length;
      pieces.push({ ...route, id, start, end, group, parent: route.id, splitAt });
      start = end;
    }
    if (pieces.length === 1 && !isChanged(route.start)) continue;
    routes.push(...pieces);
    deletedRoutes.push(route.id);
  }
  return { ...unchanged(catalog), nextRoute: catalog.nextRoute + routes.length, routes, deletedRoutes };
}

/** Routes keys to the group that has taken them over. Every route that changes is replaced by new ones. */
export function moveRoutes(catalog: Catalog, keys: KeySet, group: number, splitAt: Timestamp): CatalogChange {
  const owners = new Map<number, number>();
  for (const [start, end] of keys.slotRanges)
    for (let slot = start; slot < end; slot++) owners.set(slot, group);
  const change = reassign(catalog, owners, splitAt);
  const orderedRoutes: OrderedRoute[] = [];
  const deletedOrderedRoutes: number[] = [];
  for (const route of catalog.orderedRoutes) {
    const whole = KeySet.ofOrdered(route.start, route.end);
    const moved = whole.intersect(keys);
    if (moved.isEmpty) continue;
    deletedOrderedRoutes.push(route.id);
    for (const [part, owner] of [
      [moved, group],
      [whole.without(keys), route.group],
    ] as const) {
      for (const [start, end] of part.orderedRanges) {
        const id = change.nextRoute + orderedRoutes.length;
        orderedRoutes.push({ ...route, id, start, end, group: owner, parent: route.id, splitAt });
      }
    }
  }
  return {
    ...change,
    nextRoute: change.nextRoute + orderedRoutes.length,
    orderedRoutes,
    deletedOrderedRoutes,
  };
}

/** Marks a group as removed. Only a group that owns nothing can go, and never group 1, which stores the catalog. */
export function removeGroup(
  catalog: Catalog,
  groupId: number,
): CatalogChange | "unknownGroup" | "firstGroup" | "ownsSlots" | "ownsOrderedKeys" {
  if (groupId === FIRST_GROUP) return "firstGroup";
  const group = catalog.groups.find(({ id, isRemoved }) => id === groupId && !isRemoved);
  if (group === undefined) return "unknownGroup";
  if (catalog.routes.some((route) => route.group === groupId)) return "ownsSlots";
  if (catalog.orderedRoutes.some((route) => route.group === groupId)) return "ownsOrderedKeys";
  return { ...unchanged(catalog), groups: [{ ...group, isRemoved: true }] };
}

function unchanged({ version, ring, nextRoute, nextGroup }: Catalog): CatalogChange {
  return {
    previousVersion: version,
    ring,
    nextRoute,
    nextGroup,
    routes: [],
    orderedRoutes: [],
    groups: [],
    deletedRoutes: [],
    deletedOrderedRoutes: [],
  };
}
