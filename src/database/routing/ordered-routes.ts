// The routes of ordered keys. They divide the keys by their bytes, so a scan stays in one group for as long as possible:
//
//   keys     "" ──────────── "m" ──────────── "t" ──────────── (no end)
//   routes   │ 7: group 1    │ 9: group 1     │ 10: group 1
import { assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";
import { FIRST_GROUP, NEVER, RouteState } from "./route";
import type { RouteOf } from "./route";

/** Keys from `start` up to, but without, `end`. An empty end is unbounded. */
export type OrderedRoute = RouteOf<ByteString>;

/** Owns all ordered keys until the first split. It is never stored, and no other route gets an id as high as this. */
export const FIRST_ORDERED_ROUTE: OrderedRoute = {
  id: 2 ** 48,
  start: "",
  end: "",
  group: FIRST_GROUP,
  state: RouteState.active,
  parent: 0,
  splitAt: NEVER,
};

export const MAX_ORDERED_KEY_BYTES = 64 * 1024;
/** With these limits, a list of all routes fits into the 4 MiB that gRPC clients accept by default. */
export const MAX_ORDERED_ROUTES = 16_384;
export const MAX_SPLIT_KEYS_BYTES = 1024 * 1024;

/** Sorts the routes, and makes sure that each key has one. */
export function checkedOrderedRoutes(unsorted: readonly OrderedRoute[]): readonly OrderedRoute[] {
  const routes = [...unsorted].sort((one, other) => (one.start < other.start ? -1 : 1));
  assert(routes[0]?.start === "", "the first ordered key belongs to a route");
  for (const [at, { start, end }] of routes.entries()) {
    const next = routes[at + 1];
    const fits = next === undefined ? end === "" : end === next.start && start < end;
    assert(fits, "each ordered key belongs to one route");
  }
  return routes;
}
