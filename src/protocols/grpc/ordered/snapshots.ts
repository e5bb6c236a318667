// Finds times that cover all acknowledged writes, from the clocks of the groups that own ordered keys.
//
// Example: group 1 shows 100, and group 2 shows 140. A scan reads at 140. `GetTimestamp` returns 141, which group 1 issues only
// once, and closes it in group 2. So every later write gets a later time.
//
// Keys may have moved to a group that this node's catalog does not name yet. So each group says which keys it owns, and together they must
// own all. A key takes its group's clock along when it moves, so it is enough to have reached one of its owners.
import type { Scheduler } from "../../../base/primitives/index";
import type { Placement } from "../../../database/kv/index";
import { FIRST_GROUP, KeySet } from "../../../database/routing/index";
import type { Call } from "./call";
import { CLOCK, NEW_TIMESTAMP, keysOf, timeOf } from "./operations/clocks";
import type { Reading } from "./operations/clocks";
import { ownersOf } from "./ranges";
import type { OrderedRoutes } from "./ranges";
import { ZERO_TIME, later } from "./timestamps";
import type { Timestamp } from "./timestamps";

export interface ClockSurroundings {
  readonly routes: () => OrderedRoutes;
  readonly scheduler: Scheduler;
  readonly placement?: Pick<Placement, "standby">;
}

/** By group. */
type Readings = ReadonlyMap<number, Reading>;

function readClocks<V>(
  call: Call<V>,
  groups: readonly number[],
  close: Timestamp,
  then: (readings: Readings) => void,
): void {
  const readings = new Map<number, Reading>();
  if (groups.length === 0) then(readings);
  for (const group of groups) {
    call.run(CLOCK, { group, close }, (reading) => {
      if (readings.set(group, reading).size === groups.length) then(readings);
    });
  }
}

function latestOf(readings: Readings): Timestamp {
  return [...readings.values()].map(timeOf).reduce(later, ZERO_TIME);
}

/** `routes` are from before the readings. */
function coverAllKeys(readings: Readings, { ranges }: OrderedRoutes): boolean {
  const owned = [...readings].map(([group, reading]) => ({ group, keys: keysOf(reading) }));
  if (owned.every(({ keys }) => keys === undefined)) return true;
  const parts = owned.flatMap(
    ({ group, keys }) =>
      keys ??
      ranges.filter((range) => range.group === group).map(({ start, end }) => KeySet.ofOrdered(start, end)),
  );
  return parts.reduce((all, part) => all.union(part), KeySet.EMPTY).covers(KeySet.ALL.onlyOrdered);
}

/** Tries with the owners by the catalog. If the catalog has not changed after `again`, it tries with all groups. */
function untilCovered<V>(
  call: Call<V>,
  surroundings: ClockSurroundings,
  attempt: (routes: OrderedRoutes, groups: readonly number[], again: () => void) => void,
  failed?: OrderedRoutes,
): void {
  const routes = surroundings.routes();
  const groups = failed?.ranges === routes.ranges ? routes.groups : ownersOf(routes);
  attempt(routes, groups, () => call.awaitRoutes(() => untilCovered(call, surroundings, attempt, routes)));
}

export function latestClock<V>(
  call: Call<V>,
  surroundings: ClockSurroundings,
  then: (time: Timestamp) => void,
): void {
  untilCovered(call, surroundings, (routes, groups, again) =>
    readClocks(call, groups, ZERO_TIME, (readings) =>
      coverAllKeys(readings, routes) ? then(latestOf(readings)) : again(),
    ),
  );
}

export function uniqueTimestamp<V>(
  call: Call<V>,
  surroundings: ClockSurroundings,
  then: (time: Timestamp) => void,
): void {
  // A standby has no transactions to name. Its clients need a time only for their reads.
  if (surroundings.placement?.standby !== undefined) return latestClock(call, surroundings, then);
  untilCovered(call, surroundings, (routes, groups, again) => {
    const others = groups.filter((group) => group !== FIRST_GROUP);
    readClocks(call, others, ZERO_TIME, (before) =>
      call.run(NEW_TIMESTAMP, latestOf(before), (issued) =>
        readClocks(call, others, timeOf(issued), (after) => {
          const areCovered = [before, after].every((each) =>
            coverAllKeys(new Map(each).set(FIRST_GROUP, issued), routes),
          );
          return areCovered ? then(timeOf(issued)) : again();
        }),
      ),
    );
  });
}
