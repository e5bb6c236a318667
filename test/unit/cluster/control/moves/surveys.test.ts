import { findMiddle } from "../../../../../src/cluster/control/moves/surveys";
import { Tenure } from "../../../../../src/cluster/control/moves/tenure";
import { KeySet } from "../../../../../src/database/routing/index";
import { Space } from "../../../../../src/storage/engine/index";
import { KvNode } from "../../../database/kv/kv-node";

test.each([129, 300, 1500])("a split finds the middle of %i ordered keys from its samples", async (count) => {
  const node = new KvNode();
  const session = node.evaluator.beginLatest();
  for (let at = 0; at < count; at++)
    session.put(String.fromCharCode(Space.ordered) + String(at).padStart(4, "0"), "v");
  node.evaluator.finish();
  const scope = { tenure: new Tenure(node.evaluator, node.scheduler) } as Parameters<typeof findMiddle>[0];
  const middle = findMiddle(scope, KeySet.ALL);
  for (let turn = 0; turn < 50; turn++) {
    node.settle();
    node.loadAll();
    await new Promise(setImmediate);
  }
  expect(Number(await middle) / count).toBeCloseTo(0.5, 1);
});
