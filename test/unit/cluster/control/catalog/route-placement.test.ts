// The group of each slot, before and after the first leader has distributed them.
import { RoutePlacement } from "../../../../../src/cluster/control/index";
import {
  FIRST_CATALOG,
  FIRST_ORDERED_ROUTE,
  RouteEngine,
  distribute,
} from "../../../../../src/database/routing/index";
import { completeAnswers } from "../../../../../src/database/search/cluster/node-search";
import { ManualTime } from "../manual-time";

test("no group owns a slot until the slots are distributed", () => {
  const sites = [1, 2, 3].map((group) => ({ group, leader: group, term: 1, evaluator: undefined }));
  const routes = new RouteEngine();
  const placement = new RoutePlacement(
    routes,
    sites,
    { get: () => null },
    { isCurrent: true },
    new ManualTime(),
  );
  expect(placement.siteOf(7)).toMatchObject({ group: 0, leader: 0 });
  const groups = sites.map(({ group }) => ({ id: group, founders: [1, 2, 3], isRemoved: false }));
  routes.change(distribute(FIRST_CATALOG, groups, FIRST_CATALOG.ring));
  expect(placement.siteOf(7)).toBe(sites[routes.groupOf(7) - 1]);
});

test("an ordered key belongs to the group of its route, once the catalog is known", () => {
  const sites = [1, 2].map((group) => ({ group, leader: group, term: 1, evaluator: undefined }));
  const routes = new RouteEngine();
  const placement = new RoutePlacement(
    routes,
    sites,
    { get: () => null },
    { isCurrent: true },
    new ManualTime(),
  );
  expect(placement.groupOfOrderedKey("z")).toBe(0);
  const groups = sites.map(({ group }) => ({ id: group, founders: [1], isRemoved: false }));
  routes.change({
    ...distribute(FIRST_CATALOG, groups, FIRST_CATALOG.ring),
    deletedOrderedRoutes: [FIRST_ORDERED_ROUTE.id],
    orderedRoutes: [
      { ...FIRST_ORDERED_ROUTE, id: 9001, end: "m" },
      { ...FIRST_ORDERED_ROUTE, id: 9002, start: "m", group: 2 },
    ],
  });
  expect(["a", "m", "z"].map((key) => placement.groupOfOrderedKey(key))).toEqual([1, 2, 2]);
});

test("before a node knows the distribution, its search takes no shard without the index for an empty one", () => {
  const sites = [1, 2].map((group) => ({ group, leader: 2, term: 1, evaluator: undefined }));
  const { slotRoutes } = new RoutePlacement(
    new RouteEngine(),
    sites,
    { get: () => null },
    { isCurrent: true },
    new ManualTime(),
  );
  const indexed = { head: { index: "docs" }, strings: [] };
  // Shard 2 has answered just before FT.CREATE.
  expect(completeAnswers([indexed, { head: {}, strings: [] }], sites, slotRoutes)).toBeUndefined();
  expect(completeAnswers([indexed, indexed], sites, slotRoutes)).toHaveLength(2);
});
