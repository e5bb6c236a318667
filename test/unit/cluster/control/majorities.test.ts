// Which shards need a node for their majority.
import { nodeOfCore } from "../../../../src/base/primitives/index";
import { shardsNeeding } from "../../../../src/cluster/control/health/majorities";

const CORE = nodeOfCore(1, 2);

test.each<[string, number[], number[], number[], boolean]>([
  ["all are well", [1, 2, 3], [], [], false],
  ["another voter is down", [1, 2, 3], [2], [], true],
  ["another voter lags", [1, 2, 3], [], [2], true],
  ["only this node lags", [1, 2, 3], [], [1], false],
  ["the majority is lost already", [1, 2, 3], [2, 3], [], false],
  ["a node without a copy is down", [1, 2, 3], [4], [], false],
  ["the node has no copy", [2, 3, 4], [2], [], false],
  ["one of five is down", [1, 2, 3, 4, 5], [2], [], false],
  ["two of five are down", [1, 2, 3, 4, 5], [2, 3], [], true],
  ["two copies are left", [1, 2], [], [], true],
  ["a further core has the copy, and another voter is down", [CORE, 2, 3], [2], [], true],
])("if %s", (_, voters, down, lagging, isNeeded) => {
  const shard = { shard: 7, voters, current: voters.filter((node) => !lagging.includes(node)) };
  expect(shardsNeeding(1, [shard], (node) => !down.includes(node))).toEqual(isNeeded ? [7] : []);
});
