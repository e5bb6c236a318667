// A group without an ownership row knows its slots only from its node's copy of the catalog.
import { NO_VERSION, routesVersionBy } from "../../../../src/protocols/dynamodb/store/operations/definitions";
import { RouteEngine } from "../../../../src/database/routing/index";

test("a node whose catalog lacks the first shards does not let group 1 answer for all slots", () => {
  const { catalog } = new RouteEngine();
  const versionOf = (hasRoutes: boolean) =>
    routesVersionBy(
      () => catalog,
      () => hasRoutes,
    )({} as never, 1);
  expect([versionOf(false), versionOf(true)]).toEqual([NO_VERSION, catalog.version]);
});
