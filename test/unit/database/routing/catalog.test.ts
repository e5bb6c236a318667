import {
  FIRST_CATALOG,
  RouteEngine,
  distribute,
  removeGroup,
  routeOf,
  split,
} from "../../../../src/database/routing/index";
import { changed } from "../../../../src/database/routing/catalog";
import type { Catalog, CatalogChange, ShardGroup } from "../../../../src/database/routing/index";

const GROUPS: readonly ShardGroup[] = [1, 2, 3].map((id) => ({ id, founders: [1], isRemoved: false }));
const NOW = { ms: 1000, counter: 2 };

function splitOf(catalog: Catalog, route: number, slot: number): CatalogChange {
  const outcome = split(catalog, route, slot, NOW);
  if (typeof outcome === "string") throw new Error(outcome);
  return outcome.change;
}

test("a split leaves two routes in the same group", () => {
  const catalog = changed(FIRST_CATALOG, splitOf(FIRST_CATALOG, 1, 5000));
  expect(catalog.version).toBe(2);
  expect(catalog.routes).toEqual([
    { id: 2, start: 0, end: 5000, group: 1, state: 1, parent: 1, splitAt: NOW },
    { id: 3, start: 5000, end: 16384, group: 1, state: 1, parent: 1, splitAt: NOW },
  ]);
  expect([0, 4999, 5000, 16383].map((slot) => routeOf(catalog, slot).id)).toEqual([2, 2, 3, 3]);
});

test("a route splits only between its slots", () => {
  const catalog = changed(FIRST_CATALOG, splitOf(FIRST_CATALOG, 1, 5000));
  for (const slot of [0, 4999, 5000, 16384, 70_000]) expect(split(catalog, 3, slot, NOW)).toBe("badSlot");
  expect(split(catalog, 1, 100, NOW)).toBe("unknownRoute");
});

test("a change that was made from an old version does not fit", () => {
  const change = splitOf(FIRST_CATALOG, 1, 5000);
  const catalog = changed(FIRST_CATALOG, change);
  expect(() => changed(catalog, change)).toThrow(/follow one another/);
});

test("a group can be removed when it owns no slots", () => {
  const three = changed(FIRST_CATALOG, distribute(FIRST_CATALOG, GROUPS, FIRST_CATALOG.ring));
  expect(three.nextGroup).toBe(4);
  expect(removeGroup(three, 3)).toBe("ownsSlots");
  expect(removeGroup(three, 1)).toBe("firstGroup");
  expect(removeGroup(three, 4)).toBe("unknownGroup");
  const two = changed(three, distribute(three, GROUPS.slice(0, 2), three.ring));
  const change = removeGroup(two, 3);
  if (typeof change === "string") throw new Error(change);
  const removed = changed(two, change);
  expect(removed.groups.map(({ isRemoved }) => isRemoved)).toEqual([false, false, true]);
  expect(removeGroup(removed, 3)).toBe("unknownGroup");
  expect(removed.nextGroup).toBe(4);
});

test("a node's copy knows the group of each slot and repeats recent changes", () => {
  const engine = new RouteEngine();
  const seen: number[] = [];
  const stop = engine.watch({
    changed: ({ previousVersion }) => seen.push(previousVersion),
    replaced: ({ version }) => seen.push(-version),
  });
  engine.change(distribute(engine.catalog, GROUPS, engine.catalog.ring));
  for (const { start, end, group } of engine.catalog.routes) {
    expect([engine.groupOf(start), engine.groupOf(end - 1)]).toEqual([group, group]);
  }
  const [first] = engine.catalog.routes;
  engine.change(splitOf(engine.catalog, first!.id, first!.start + 1));
  expect(engine.changesAfter(1)?.map(({ previousVersion }) => previousVersion)).toEqual([1, 2]);
  expect(engine.changesAfter(2)).toHaveLength(1);
  expect(engine.changesAfter(3)).toEqual([]);
  expect(engine.changesAfter(4)).toBeUndefined();

  engine.replace({ ...engine.catalog, version: 9 });
  expect(engine.changesAfter(3)).toBeUndefined();
  expect(engine.oldestVersion).toBe(9);
  stop();
  engine.replace({ ...engine.catalog, version: 10 });
  expect(seen).toEqual([1, 2, -9]);
});

test("old changes are forgotten", () => {
  const engine = new RouteEngine();
  for (let slot = 1; slot <= 300; slot++) {
    engine.change(splitOf(engine.catalog, engine.catalog.routes.at(-1)!.id, slot));
  }
  expect(engine.catalog.version).toBe(301);
  expect(engine.oldestVersion).toBe(301 - 256);
  expect(engine.changesAfter(1)).toBeUndefined();
});
