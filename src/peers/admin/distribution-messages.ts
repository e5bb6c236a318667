// The messages of distribution.proto as types. The schema explains the fields.
import { getU16, putU16 } from "../../base/index";
import type { Catalog, CatalogChange, Route, Timestamp } from "../../routing/index";

export const DISTRIBUTION = "Distribution";
export const DISTRIBUTION_SCHEMA = "distribution.proto";
export const CATALOG_PROTOCOL = 1;
export const MAX_BATCH_SIZE = 4096;

/** A 64-bit timestamp is too large for a number, so it is sent as decimal digits. Received ones are rounded. */
type SentTimestamp = string | number;

export interface RouteMessage {
  readonly routeId: number;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly raftGroupId: number;
  readonly state: number;
  readonly parentRouteId: number;
  readonly splitAtHlc: SentTimestamp;
}

export interface RoutesMessage {
  readonly catalogVersion: number;
  readonly routes: readonly RouteMessage[];
}

export interface WatchRequest {
  readonly protocolVersion: number;
  readonly afterVersion: number;
  readonly maxBatchSize: number;
}

interface CatalogDelta {
  readonly previousVersion: number;
  readonly version: number;
  readonly mutations: readonly object[];
}

export type CatalogEvent =
  | { readonly snapshot: { readonly version: number; readonly routes: readonly RouteMessage[] } }
  | { readonly delta: CatalogDelta };

export type DistributionMethods = {
  readonly getRoute: {
    request: { readonly key: Uint8Array };
    response: Pick<RouteMessage, "start" | "end" | "raftGroupId">;
  };
  readonly getTimestamp: { request: object; response: { readonly timestamp: SentTimestamp } };
  readonly listRoutes: { request: object; response: RoutesMessage };
  readonly splitRange: {
    request: {
      readonly expectedCatalogVersion: number;
      readonly routeId: number;
      readonly splitKey: Uint8Array;
    };
    response: {
      readonly catalogVersion: number;
      readonly left: RouteMessage;
      readonly right: RouteMessage;
    };
  };
  readonly getCatalogCapabilities: {
    request: object;
    response: {
      readonly supportedProtocolVersions: readonly number[];
      readonly currentVersion: number;
      readonly oldestDeltaVersion: number;
      readonly maxBatchSize: number;
    };
  };
};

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

export function timestampMessage({ ms, counter }: Timestamp): string {
  return ((BigInt(ms) << 16n) | BigInt(counter)).toString();
}

export function routeMessage({ id, start, end, group, state, parent, splitAt }: Route): RouteMessage {
  return {
    routeId: id,
    start: slotKey(start),
    end: slotKey(end),
    raftGroupId: group,
    state,
    parentRouteId: parent,
    splitAtHlc: timestampMessage(splitAt),
  };
}

export function snapshotEvent({ version, routes }: Catalog): CatalogEvent {
  return { snapshot: { version, routes: routes.map(routeMessage) } };
}

/** Consecutive changes as one event. */
export function deltaEvent(changes: readonly CatalogChange[]): CatalogEvent {
  const previousVersion = changes[0]!.previousVersion;
  const mutations = changes.flatMap(({ deletedRoutes, routes }) => [
    ...deletedRoutes.map((routeId) => ({ op: Operation.delete, routeId })),
    ...routes.map((route) => ({ op: Operation.upsert, routeId: route.id, route: routeMessage(route) })),
  ]);
  return { delta: { previousVersion, version: previousVersion + changes.length, mutations } };
}
