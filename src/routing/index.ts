// The door of routing/: the catalog as a value, and a node's copy of it.
export { FIRST_CATALOG, FIRST_GROUP, NEVER, RouteState, changed, checked, routeOf } from "./catalog";
export type { Catalog, CatalogChange, Route, ShardGroup, Timestamp } from "./catalog";
export { addGroup, distribute, reassign, removeGroup, split } from "./changes";
export type { Split } from "./changes";
export { slotsOnRing } from "./ring";
export type { RingOptions } from "./ring";
export { RouteEngine } from "./route-engine";
export type { RouteWatcher } from "./route-engine";
export { ownerOfRow } from "./row-owner";
export type { RowRoutes } from "./row-owner";
