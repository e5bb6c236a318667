import { Tenure } from "../../../../src/cluster/moves/tenure";
import { endlessLongWrites } from "../../kv/endless-long-writes";
import { KvNode } from "../../kv/kv-node";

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
