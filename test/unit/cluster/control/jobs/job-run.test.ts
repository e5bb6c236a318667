// A new leader of group 1 takes a job over.
import { SLOT_COUNT } from "../../../../../src/base/primitives/index";
import { NEW_JOB } from "../../../../../src/cluster/control/jobs/job";
import { JobRun } from "../../../../../src/cluster/control/jobs/job-run";
import { JobTable } from "../../../../../src/cluster/control/jobs/job-table";
import { Tenure } from "../../../../../src/cluster/control/moves/tenure";
import { KeySet, RouteEngine } from "../../../../../src/database/routing/index";
import { KvNode } from "../../../database/kv/kv-node";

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
  const tenure = { evaluate: () => Promise.resolve() };
  await new JobRun(scope as never, { jobs: new Map([[1, job]]), tenure, update } as never, 1).run();
  expect(job).toMatchObject({ state: "failed", failure: "shard 2 was removed", moved: [] });
});

// If the outcome were lost, the next leader would ask for ever about a move that its source has forgotten.
test("after a failed handover, a source hears of the end of its move only when the outcome is committed", async () => {
  const node = new KvNode();
  const { evaluator, scheduler, storage } = node;
  const earlier = new JobTable(new Tenure(evaluator, scheduler), storage, undefined);
  const current = { source: 2, target: 3, keys: KeySet.EMPTY, move: 1, outcome: "moved" } as const;
  const job = { ...NEW_JOB, request: { kind: "split", shard: 2 }, state: "running", totalKeys: 0, current };
  void earlier.tenure.settle(earlier.add(job as never));
  earlier.tenure.end();
  const table = new JobTable(new Tenure(evaluator, scheduler), storage, earlier);
  const ask = jest.fn(() => new Promise(() => undefined));
  const untilAnswered = (_: number, question: () => unknown) => question();
  void new JobRun({ catalog: { isCurrent: true }, ask, untilAnswered } as never, table, 1).run();
  node.endTurn();
  await new Promise(setImmediate);
  expect(ask).not.toHaveBeenCalled();
  node.settle();
  node.endTurn();
  await new Promise(setImmediate);
  expect(ask.mock.calls).toEqual([[2, "end", { move: 1 }]]);
});
