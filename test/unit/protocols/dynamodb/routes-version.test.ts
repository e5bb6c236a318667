// A group without an ownership row knows its slots only from its node's copy of the catalog.
import { NO_VERSION, routesVersionBy } from "../../../../src/protocols/dynamodb/store/operations/definitions";
import { RouteEngine } from "../../../../src/database/routing/index";
import { Task } from "../../../../src/protocols/dynamodb/store/index";

test("a node whose catalog lacks the first shards does not let group 1 answer for all slots", () => {
  const { catalog } = new RouteEngine();
  const versionOf = (hasRoutes: boolean) =>
    routesVersionBy(
      () => catalog,
      () => hasRoutes,
    )({} as never, 1);
  expect([versionOf(false), versionOf(true)]).toEqual([NO_VERSION, catalog.version]);
});

test.each([
  ["done", 2, ["rows"]],
  ["unknown", 2, undefined],
  ["unknown", 1, "failed"],
])("a read in the groups of catalog 1 that is %s at catalog %i gives %j", (kind, version, expected) => {
  const run = (...[, , , done]: [unknown, unknown, unknown, (outcome: object) => void]) => {
    done({ kind, value: "rows" });
    return { cancel: jest.fn() };
  };
  const task = new Task({
    runner: { run },
    owners: () => ({ version }),
    clock: { monotonicMs: () => 0 },
  } as never);
  const ends: unknown[] = [];
  task.start(
    task.runInGroups({ version: 1 } as never, { kind: "read" } as never, [1]),
    (result) => ends.push(result),
    () => ends.push("failed"),
  );
  expect(ends).toEqual([expected]);
});
