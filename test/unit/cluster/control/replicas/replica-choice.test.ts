// The nodes that get replicas.
import { ReplicaChoice } from "../../../../../src/cluster/control/replicas/replica-choice";
import type { ChoiceFacts } from "../../../../../src/cluster/control/replicas/replica-choice";
import { FIRST_CATALOG } from "../../../../../src/database/routing/index";

const SIX = [1, 2, 3, 4, 5, 6];

function choice(facts: Partial<ChoiceFacts> = {}): ReplicaChoice {
  const usual = { factor: 3, votingNodes: SIX, learningNodes: [], isUsable: () => true, zoneOf: () => "" };
  return new ReplicaChoice(FIRST_CATALOG, { ...usual, ...facts });
}

test("six first members keep half of the groups each", () => {
  const chooser = choice();
  const chosen = Array.from({ length: 8 }, () => chooser.among({ voters: SIX, learners: [] }).voters).flat();
  expect(SIX.map((node) => chosen.filter((each) => each === node).length)).toEqual([4, 4, 4, 4, 4, 4]);
});

test("the copies of a new group go to different zones, and not to a node that is down", () => {
  const zoneOf = (node: number): string => "aabbcc"[node - 1]!;
  expect(choice({ zoneOf, isUsable: (node) => node !== 3 }).forNewGroup()).toEqual([1, 4, 5]);
});

test("a node that leaves the cluster is replaced, but one that is only down is not", () => {
  const facts = { votingNodes: [1, 2, 4, 5], isUsable: (node: number) => node !== 2 && node !== 4 };
  expect(choice(facts).mended({ voters: [1, 2, 3], learners: [] }).voters).toEqual([1, 2, 5]);
});

test("with a lower factor, the copy on a node that is down goes first", () => {
  const facts = { factor: 2, isUsable: (node: number) => node !== 1 };
  expect(choice(facts).mended({ voters: [1, 2, 3], learners: [] }).voters).toEqual([2, 3]);
});

test("a node that was added as a learner gets a copy, and keeps it after its promotion if a voter is missing", () => {
  const learning = choice({ votingNodes: [1, 2, 3, 4], learningNodes: [5] });
  expect(learning.mended({ voters: [1, 2, 3], learners: [] })).toEqual({ voters: [1, 2, 3], learners: [5] });
  expect(choice().mended({ voters: [1, 2], learners: [5] })).toEqual({ voters: [1, 2, 5], learners: [] });
  expect(choice().mended({ voters: [1, 2, 3], learners: [5] })).toEqual({ voters: [1, 2, 3], learners: [] });
});

test("a group rather has too few copies than two on the cores of one server", () => {
  const cores = choice({ votingNodes: [1, 7, 1000001002, 1000007002, 1000007064] });
  expect([cores.forNewGroup(), cores.forNewGroup()]).toEqual([
    [1, 7],
    [1000001002, 1000007002],
  ]);
  expect(cores.mended({ voters: [1, 3], learners: [] }).voters).toEqual([1, 1000007064]);
});

test.each(["among", "trimmed"] as const)("%s keeps a learner, unless it has left the cluster", (way) => {
  const chosen = choice({ learningNodes: [7] })[way]({ voters: [1, 2, 3], learners: [7, 8] });
  expect(chosen).toEqual({ voters: [1, 2, 3], learners: [7] });
});
