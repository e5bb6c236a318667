// The group of each slot, before and after the first leader has distributed them.
import { RoutePlacement } from "../../../../src/cluster/index";
import { FIRST_CATALOG, RouteEngine, distribute } from "../../../../src/routing/index";

test("no group owns a slot until the slots are distributed", () => {
  const sites = [1, 2, 3].map((group) => ({ group, leader: group, evaluator: undefined }));
  const routes = new RouteEngine();
  const placement = new RoutePlacement(routes, sites, { get: () => null }, { isCurrent: true });
  expect(placement.siteOf(7)).toMatchObject({ group: 0, leader: 0 });
  const groups = sites.map(({ group }) => ({ id: group, founders: [1, 2, 3], isRemoved: false }));
  routes.change(distribute(FIRST_CATALOG, groups, FIRST_CATALOG.ring));
  expect(placement.siteOf(7)).toBe(sites[routes.groupOf(7) - 1]);
});
