import {
  MAX_GENERATION,
  generationOfReplica,
  nodeOfReplica,
  replicaIdOf,
} from "../../../../src/base/primitives/index";
import {
  changedSet,
  firstSet,
  isChanging,
  isRetired,
  settledSet,
} from "../../../../src/database/routing/index";
import type { ReplicaSet } from "../../../../src/database/routing/index";

const FIRST = firstSet({ voters: [1, 2, 3], learners: [] }, [1, 2, 3, 4]);
const SETTLED = settledSet(FIRST);

function changed(set: ReplicaSet, ...voters: number[]): ReplicaSet {
  const next = changedSet(set, { voters, learners: [] });
  if (typeof next === "string") throw new Error(next);
  return next;
}

test.each([
  [7, 0],
  [Number.MAX_SAFE_INTEGER, 0],
  [2 ** 52 + 2 ** 32 + 1, 0],
  [1, 1],
  [2 ** 32 - 1, MAX_GENERATION],
])("a replica id tells its node %d and its generation %d", (node, generation) => {
  const id = replicaIdOf(node, generation);
  expect([nodeOfReplica(id), generationOfReplica(id)]).toEqual([node, generation]);
});

test("a replica is retired only when the group has confirmed the change", () => {
  const moving = changed(SETTLED, 1, 2, 4);
  expect(moving).toMatchObject({ voters: [1, 2, replicaIdOf(4, 2)], leaving: [3] });
  expect([isChanging(moving), isRetired(moving, 3)]).toEqual([true, false]);
  expect([isChanging(settledSet(moving)), isRetired(settledSet(moving), 3)]).toEqual([false, true]);
});

test("a node that gets a group again gets another id", () => {
  const back = changed(settledSet(changed(SETTLED, 1, 2, 4)), 1, 2, 3);
  expect(back.voters).toEqual([1, 2, replicaIdOf(3, 3)]);
  expect(isRetired(back, 3)).toBe(true);
});

test("a move that is taken back keeps the old replica", () => {
  const back = changed(changed(SETTLED, 1, 2, 4), 1, 2, 3);
  expect(back).toMatchObject({ epoch: 3, voters: [1, 2, 3], leaving: [replicaIdOf(4, 2)] });
});

test("an old catalog retires no replica that is newer than itself", () => {
  expect(isRetired(SETTLED, replicaIdOf(4, 2))).toBe(false);
});

test("until the first set has settled, any node may have a member", () => {
  expect([isRetired(FIRST, 5), isRetired(SETTLED, 5)]).toEqual([false, true]);
  expect(changedSet(FIRST, { voters: [1, 2, 5], learners: [] })).toBe("notNow");
});

test("a group without further ids can only lose replicas", () => {
  const old = { ...SETTLED, epoch: MAX_GENERATION };
  expect(changedSet(old, { voters: [1, 2, 4], learners: [] })).toBe("exhausted");
  expect(changed(old, 1, 2).leaving).toEqual([3]);
});
