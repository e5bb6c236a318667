// The door of routing/: the catalog as a value, and a node's copy of it.
export {
  FIRST_CATALOG,
  checked,
  groupOf,
  orderedRangesOf,
  orderedRouteOf,
  ownsKeys,
  presentGroups,
  routeOf,
} from "./catalog";
export type { Catalog, CatalogChange, ShardGroup } from "./catalog";
export {
  addGroup,
  addPlacedGroup,
  distribute,
  moveRoutes,
  reassign,
  removeGroup,
  split,
  splitOrdered,
  withReplicas,
  withRing,
} from "./changes";
export type { Split } from "./changes";
export { KeySet } from "./key-set";
export type { KeyBorders } from "./key-set";
export {
  FIRST_ORDERED_ROUTE,
  MAX_ORDERED_KEY_BYTES,
  MAX_ORDERED_ROUTES,
  MAX_SPLIT_KEYS_BYTES,
} from "./ordered-routes";
export type { OrderedRoute } from "./ordered-routes";
export {
  changedSet,
  firstSet,
  isChanging,
  isRetired,
  replicaOn,
  settledNodesOf,
  settledSet,
  wantedNodesOf,
} from "./replica-set";
export type { ReplicaSet, WantedNodes } from "./replica-set";
export { slotsOnRing } from "./ring";
export type { RingOptions } from "./ring";
export { FIRST_GROUP, NO_GROUP, RouteState } from "./route";
export type { Route, Timestamp } from "./route";
export { RouteEngine } from "./route-engine";
export { ownerOfRow } from "./row-owner";
export type { RowRoutes } from "./row-owner";
export { coverAllSlots } from "./coverage";
export type { OwningView } from "./coverage";
