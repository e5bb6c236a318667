// A new leader of group 1 takes a job over.
import { SLOT_COUNT } from "../../../../src/base/primitives/index";
import { JobRun } from "../../../../src/cluster/control/jobs/job-run";
import { KeySet, RouteEngine } from "../../../../src/database/routing/index";

const routesOf = (...routes: (readonly [start: number, end: number, group: number])[]) => ({
  catalog: { routes: routes.map(([start, end, group]) => ({ start, end, group })), orderedRoutes: [] },
});

test("a move begins with the keys of the current catalog, because they become its groups' first ownership rows", async () => {
  const catalog = { isCurrent: false, routes: routesOf([0, SLOT_COUNT, 1]) };
  const current = { move: 1, source: 1, target: 2, keys: KeySet.ofSlots(5, 6) };
  const job = { request: { kind: "move" }, legs: [current], moved: [], totalKeys: 0, current };
  const tenure = {
    check: () => undefined,
    evaluate: (work: () => unknown) => Promise.resolve(work()),
    sleep() {
      Object.assign(catalog, { isCurrent: true, routes: routesOf([0, 100, 1], [100, SLOT_COUNT, 2]) });
      return Promise.resolve();
    },
  };
  const ask = jest.fn(() => Promise.reject(new Error("enough")));
  const scope = { catalog, ask, isShort: () => false };
  const run = new JobRun(scope as never, { jobs: new Map([[1, job]]), tenure } as never, 1);
  await expect(run.run()).rejects.toThrow("enough");
  const plan = { sourceKeys: KeySet.ofSlots(0, 100), targetKeys: KeySet.ofSlots(100, SLOT_COUNT) };
  expect(ask.mock.calls).toEqual([[1, "drive", expect.objectContaining(plan)]]);
});

test("a job whose target was removed fails, and moves nothing", async () => {
  const legs = [{ source: 1, target: 2, keys: KeySet.ofSlots(5, 6) }];
  const job = { request: { kind: "move" }, legs, moved: [], totalKeys: 0 };
  const update = async (_id: number, change: (...given: object[]) => object) =>
    Object.assign(job, change(job, { balancerGroups: [] }));
  const scope = {
    catalog: { isCurrent: true, routes: new RouteEngine() },
    clock: { wallMs: () => 1 },
    logger: { error: jest.fn() },
  };
  await new JobRun(scope as never, { jobs: new Map([[1, job]]), update } as never, 1).run();
  expect(job).toMatchObject({ state: "failed", failure: "shard 2 was removed", moved: [] });
});
