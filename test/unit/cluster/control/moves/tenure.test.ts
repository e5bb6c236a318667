import { Tenure } from "../../../../../src/cluster/control/moves/tenure";
import { Space } from "../../../../../src/storage/engine/index";
import { endlessLongWrites } from "../../../database/kv/endless-long-writes";
import { KvNode } from "../../../database/kv/kv-node";

test("background work takes its turn between two long writes", () => {
  const { evaluator, scheduler } = new KvNode();
  const nextWrite = endlessLongWrites(evaluator);
  const change = jest.fn();
  void new Tenure(evaluator, scheduler).evaluate(change);
  expect(change).not.toHaveBeenCalled();
  nextWrite();
  scheduler.endTurn();
  expect(change).toHaveBeenCalledTimes(1);
  expect(evaluator.busy).toBe(true);
});

test("the rows of a move wait while the group is congested", async () => {
  const node = new KvNode({ maxInFlightBytes: 1000 });
  const { evaluator, scheduler } = node;
  evaluator.beginLatest().put(String.fromCharCode(Space.ordered, 1), "v".repeat(100_000));
  evaluator.finish();
  scheduler.endTurn();
  expect(evaluator.congested).toBe(true);
  const congestions: boolean[] = [];
  void new Tenure(evaluator, scheduler).evaluateRows(() => congestions.push(evaluator.congested));
  node.settle();
  await new Promise(setImmediate);
  expect(congestions).toEqual([false]);
});
