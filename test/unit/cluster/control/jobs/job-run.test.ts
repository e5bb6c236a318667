import { NEW_JOB } from "../../../../../src/cluster/control/jobs/job";
import { JobRun } from "../../../../../src/cluster/control/jobs/job-run";
import { JobTable } from "../../../../../src/cluster/control/jobs/job-table";
import { Tenure } from "../../../../../src/cluster/control/moves/tenure";
import { KeySet } from "../../../../../src/database/routing/index";
import { KvNode } from "../../../database/kv/kv-node";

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
