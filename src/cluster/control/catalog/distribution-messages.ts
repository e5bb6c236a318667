import { bytesOf, getU16, putU16 } from "../../../base/primitives/index";
import { KeySet, RouteState, presentGroups } from "../../../database/routing/index";
import type { Catalog, CatalogChange, OrderedRoute, Route, Timestamp } from "../../../database/routing/index";

// The messages of distribution.proto. The schema explains the fields.
export const DISTRIBUTION = "Distribution";
export const DISTRIBUTION_SCHEMA = "distribution.proto";
export const CATALOG_PROTOCOL = 1;
export const MAX_BATCH_SIZE = 4096;

export const KeySpace = { slots: 1, ordered: 2 } as const;
export type KeySpace = (typeof KeySpace)[keyof typeof KeySpace];

export type RouteMessage = ReturnType<typeof routeMessage>;

export interface RoutesMessage {
  readonly catalogVersion: number;
  readonly routes: readonly RouteMessage[];
}

export interface WatchRequest {
  readonly protocolVersion: number;
  readonly afterVersion: number;
  readonly maxBatchSize: number;
  readonly keySpace: number;
}

export type CatalogEvent =
  | { readonly snapshot: { readonly version: number; readonly routes: readonly RouteMessage[] } }
  | { readonly delta: { previousVersion: number; version: number; mutations: readonly object[] } };

const Operation = { upsert: 1, delete: 2 } as const;

export function slotKey(slot: number): Uint8Array {
  const key = new Uint8Array(2);
  putU16(key, 0, slot);
  return key;
}

/** The slot that a key in a route's form stands for, or -1. */
export function slotOfRouteKey(key: Uint8Array): number {
  return key.length === 2 ? getU16(key, 0) : -1;
}

/** A 64-bit timestamp is too large for a number, so it is sent as decimal digits. Received ones are rounded. */
export function timestampMessage({ ms, counter }: Timestamp): string {
  return ((BigInt(ms) << 16n) | BigInt(counter)).toString();
}

export function routeMessage({ id, start, end, group, state, parent, splitAt }: Route | OrderedRoute) {
  const bytesOfBound = (bound: number | string): Uint8Array =>
    typeof bound === "number" ? slotKey(bound) : bytesOf(bound);
  return {
    routeId: id,
    start: bytesOfBound(start),
    end: bytesOfBound(end),
    raftGroupId: group,
    state,
    parentRouteId: parent,
    splitAtHlc: timestampMessage(splitAt),
    keySpace: typeof start === "number" ? KeySpace.slots : KeySpace.ordered,
  };
}

/** The routes of one kind in a catalog, or those that a change has written. */
export function routeMessages(
  { routes, orderedRoutes }: Catalog | CatalogChange,
  space: KeySpace,
): readonly RouteMessage[] {
  return (space === KeySpace.slots ? routes : orderedRoutes).map(routeMessage);
}

export function snapshotEvent(catalog: Catalog, space: KeySpace): CatalogEvent {
  return { snapshot: { version: catalog.version, routes: routeMessages(catalog, space) } };
}

export function mutationsOf(change: CatalogChange, space: KeySpace): readonly object[] {
  const deleted = space === KeySpace.slots ? change.deletedRoutes : change.deletedOrderedRoutes;
  return [
    ...deleted.map((routeId) => ({ op: Operation.delete, routeId })),
    ...routeMessages(change, space).map((route) => ({ op: Operation.upsert, routeId: route.routeId, route })),
  ];
}

const STATES = new Map(Object.entries(RouteState).map(([name, state]) => [state, name]));

/** The page /routes of the metrics port: which group owns which slots, as JSON. */
export function routesPage(catalog: Catalog): object {
  const { version, routes } = catalog;
  return {
    version,
    groups: presentGroups(catalog).map((id) => ({ id, slots: KeySet.ofGroup(catalog, id).slotCount })),
    routes: routes.map(({ id, start, end, group, state }) => ({
      id,
      firstSlot: start,
      lastSlot: end - 1,
      group,
      state: STATES.get(state),
    })),
  };
}
