// Tests that storage is not asked for elements that cannot exist, and is asked as soon as a row may be missing in memory.
import type { ByteString } from "../../../../../src/base/primitives/index";
import { elementPrefix, versionBytes } from "../../../../../src/storage/engine/index";
import { KvNode } from "../kv-node";

const PREFIX = elementPrefix(0, "k", versionBytes(1, 1));

/** A node with one element, "a", whose collection is whole. `reads` receives the keys for which storage is asked. */
function nodeWith(reads: ByteString[]): KvNode {
  const node = new KvNode({ isInMemory: (key) => reads.push(key) > 0 });
  const session = node.evaluator.beginLatest();
  session.beginElements(PREFIX);
  session.put(`${PREFIX}a`, "value");
  node.evaluator.finish();
  node.settle();
  reads.length = 0;
  return node;
}

function get(node: KvNode, subKey: string): unknown {
  const value = node.evaluator.beginLatest().get(PREFIX + subKey);
  node.evaluator.finish();
  return value;
}

test("storage is not asked for an element that a whole collection lacks", () => {
  const reads: ByteString[] = [];
  const node = nodeWith(reads);
  expect([get(node, "a"), get(node, "b"), reads]).toEqual(["value", null, []]);
});

test("storage is asked again when rows were dropped", () => {
  const reads: ByteString[] = [];
  const node = nodeWith(reads);
  node.evaluator.leadership.following();
  node.lead(2);
  reads.length = 0;
  expect([get(node, "a"), get(node, "b")]).toEqual(["value", null]);
  expect(reads).toEqual([`${PREFIX}a`, `${PREFIX}b`]);
});

test("a long value is found although it does not stay in memory", () => {
  const node = nodeWith([]);
  node.evaluator.beginLatest().put(`${PREFIX}long`, "v".repeat(10_000));
  node.evaluator.finish();
  node.settle();
  expect(get(node, "long")).toHaveLength(10_000);
});
