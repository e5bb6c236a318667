// Prepares changes of the catalog. Nothing is changed here: the leader of group 1 logs the result, if the catalog still has the
// version from which it was made.
import { SLOT_COUNT } from "../base/index";
import { FIRST_GROUP, NEVER, RouteState } from "./catalog";
import type { Catalog, CatalogChange, Route, ShardGroup, Timestamp } from "./catalog";
import { slotsOnRing } from "./ring";
import type { RingOptions } from "./ring";

export interface Split {
  readonly change: CatalogChange;
  readonly left: Route;
  readonly right: Route;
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
  const half = { ...route, parent: route.id, splitAt };
  const left = { ...half, id: catalog.nextRoute, end: slot };
  const right = { ...half, id: catalog.nextRoute + 1, start: slot };
  const change = {
    ...unchanged(catalog),
    nextRoute: catalog.nextRoute + 2,
    routes: [left, right],
    deletedRoutes: [route.id],
  };
  return { change, left, right };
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

/** Adds a group that owns no slots yet. `founders` are its first voters. */
export function addGroup(catalog: Catalog, founders: readonly number[]): CatalogChange {
  const id = catalog.nextGroup;
  return { ...unchanged(catalog), nextGroup: id + 1, groups: [{ id, founders, isRemoved: false }] };
}

/**
 * Gives slots to groups. Only for slots that their owners have released (cluster/catalog/released-slots.ts). A slot may also go back to its
 * owner. In any case, its route gets a new id.
 */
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

/** Marks a group as removed. Only a group without slots can go, and never group 1, which stores the catalog. */
export function removeGroup(
  catalog: Catalog,
  groupId: number,
): CatalogChange | "unknownGroup" | "firstGroup" | "ownsSlots" {
  if (groupId === FIRST_GROUP) return "firstGroup";
  const group = catalog.groups.find(({ id, isRemoved }) => id === groupId && !isRemoved);
  if (group === undefined) return "unknownGroup";
  if (catalog.routes.some((route) => route.group === groupId)) return "ownsSlots";
  return { ...unchanged(catalog), groups: [{ ...group, isRemoved: true }] };
}

function unchanged({ version, ring, nextRoute, nextGroup }: Catalog): CatalogChange {
  return { previousVersion: version, ring, nextRoute, nextGroup, routes: [], groups: [], deletedRoutes: [] };
}
