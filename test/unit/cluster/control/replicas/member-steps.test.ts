// The order in which a leader changes the members of its group, and the changes that it holds back.
import { nextVoterStep } from "../../../../../src/cluster/control/replicas/first-voters";
import { nextMemberStep } from "../../../../../src/cluster/control/replicas/member-steps";
import { ConfChangeType } from "../../../../../src/raft/core/index";

interface Scene {
  readonly wanted: number[];
  readonly voters: number[];
  readonly learners?: number[];
  readonly wantedLearners?: number[];
  readonly votersOutgoing?: number[];
  readonly down?: number[];
}

const WORDS = new Map<ConfChangeType, string>([
  [ConfChangeType.addNode, "promote"],
  [ConfChangeType.addLearnerNode, "teach"],
  [ConfChangeType.removeNode, "remove"],
]);

/** Replica 1 leads. */
function stepIn({
  wanted,
  voters,
  learners = [],
  wantedLearners = [],
  votersOutgoing = [],
  down = [],
}: Scene): string {
  const set = { epoch: 2, settledEpoch: 1, voters: wanted, learners: wantedLearners, leaving: [] };
  const configuration = { voters, votersOutgoing, learners, learnersNext: [], autoLeave: true };
  const step = nextMemberStep(set, {
    leader: 1,
    configuration,
    isReady: (id) => !down.includes(id),
    mayLead: () => true,
  });
  if (step.kind === "handOver") return `hand over to ${step.to}`;
  return step.kind === "change"
    ? step.changes.map(({ type, nodeId }) => `${WORDS.get(type)} ${nodeId}`).join(", ")
    : step.kind;
}

test.each<[string, Scene, string]>([
  ["a new replica begins as a learner", { wanted: [1, 2, 4], voters: [1, 2, 3] }, "teach 4"],
  [
    "the old one stays until the new one has caught up",
    { wanted: [1, 2, 4], voters: [1, 2, 3], learners: [4], down: [4] },
    "wait",
  ],
  [
    "then both change together",
    { wanted: [1, 2, 4], voters: [1, 2, 3], learners: [4] },
    "promote 4, remove 3",
  ],
  [
    "a joint configuration is not the end",
    { wanted: [1, 2, 4], voters: [1, 2, 4], votersOutgoing: [1, 2, 3] },
    "wait",
  ],
  ["the wanted members are", { wanted: [4, 1, 2], voters: [1, 2, 4] }, "done"],
  [
    "a leader that is to go hands over",
    { wanted: [2, 3, 4], voters: [1, 2, 3], learners: [4], down: [2] },
    "hand over to 3",
  ],
  ["the only voter first promotes its successor", { wanted: [4], voters: [1], learners: [4] }, "promote 4"],
  [
    "a learner of an abandoned move goes",
    { wanted: [1, 2, 5], voters: [1, 2, 3], learners: [4] },
    "remove 4",
  ],
  [
    "of two voters that are to go, the dead one is first",
    { wanted: [1, 4, 5], voters: [1, 2, 3], learners: [4, 5], down: [3, 5] },
    "promote 4, remove 3",
  ],
  ["a copy that the majority needs stays", { wanted: [1, 2], voters: [1, 2, 3], down: [2] }, "wait"],
  ["a dead copy goes without a successor", { wanted: [1, 2], voters: [1, 2, 3], down: [3] }, "remove 3"],
  ["a wanted learner gets no vote", { wanted: [1], wantedLearners: [2], voters: [1], learners: [2] }, "done"],
])("%s", (_, scene, step) => {
  expect(stepIn(scene)).toBe(step);
});

test.each<[string, number, number[], number[], number[], string]>([
  ["three are enough for three copies", 3, [1, 2, 3], [], [4, 5], "none"],
  ["more copies get five", 4, [1, 2, 3], [], [4, 5], "promote 4"],
  ["a voter that leaves is replaced", 3, [1, 2], [], [5], "promote 5"],
  ["a fourth keeps its vote", 3, [1, 2, 3, 4], [], [], "none"],
  ["a fourth gets a fifth", 3, [1, 2, 3, 4], [], [6], "promote 6"],
  ["a sixth is too many, and the leader stays", 3, [2, 3, 4, 5, 6, 1], [], [], "demote 6"],
  ["a silent voter gets a successor first", 3, [1, 2, 3], [3], [4], "promote 4"],
  ["and then loses its vote", 3, [1, 2, 3, 4], [3], [5], "demote 3"],
  ["without a successor, it keeps it", 3, [1, 2, 3], [3], [], "none"],
])("voters of group 1: %s", (_, factor, voters, silent, candidates, expected) => {
  const step = nextVoterStep({
    configured: voters,
    answers: (node) => !silent.includes(node),
    leader: 1,
    factor,
    voters,
    silent,
    candidates,
  });
  expect(step === undefined ? "none" : `${step.kind} ${step.node}`).toBe(expected);
});
