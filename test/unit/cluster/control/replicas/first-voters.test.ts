// The voters of group 1 spread over the zones.
import { nextVoterStep } from "../../../../../src/cluster/control/replicas/first-voters";

test.each([
  ["aaaabbbbcccc", 12, "aabbc"],
  ["aaaabbbbcccc", 5, "aabbc"],
  ["aaabbbccc", 3, "aabbc"],
  ["aabc", 3, "abc"],
  ["aaab", 3, "aab"],
  ["abcabc", 3, "abc"],
  ["aaaaaa", 3, "aaa"],
])(
  "of nodes in the zones %s, the first %i vote at first, and at last some in %s",
  (zones, first, expected) => {
    const nodes = Array.from(zones, (_, at) => at + 1);
    const zoneOf = (node: number): string => zones[node - 1]!;
    let voters = nodes.slice(0, first);
    for (let steps = 0; ; steps++) {
      expect(steps).toBeLessThan(20);
      const candidates = nodes.filter((node) => !voters.includes(node));
      const step = nextVoterStep({
        leader: 1,
        factor: 3,
        voters,
        silent: [],
        configured: voters,
        answers: () => true,
        candidates,
        zoneOf,
      });
      if (step === undefined) break;
      voters = step.kind === "promote" ? [...voters, step.node] : voters.filter((node) => node !== step.node);
    }
    const counts = (names: readonly string[]): number[] =>
      [...new Set(names)].map((name) => names.filter((each) => each === name).length).sort();
    expect(counts(voters.map(zoneOf))).toEqual(counts(Array.from(expected)));
  },
);

test("a new leader demotes the voters that do not answer, although it has not waited for them yet", () => {
  const facts = {
    leader: 1,
    factor: 3,
    silent: [],
    candidates: [],
    answers: (node: number) => node === 1 || node > 4,
  };
  const stepOf = (voters: number[]) => nextVoterStep({ ...facts, voters, configured: voters });
  expect(stepOf([1, 2, 3, 4, 5, 6, 7])).toEqual({ kind: "demote", node: 2 });
  expect(stepOf([1, 3, 4, 5, 6, 7])).toEqual({ kind: "demote", node: 3 });
  expect(stepOf([1, 4, 5, 6, 7])).toBeUndefined();
});

test("no voter is demoted while voters that leave and do not answer make it necessary for the majority", () => {
  const voters = [1, 2, 3, 4, 5, 6];
  const facts = {
    leader: 1,
    factor: 3,
    voters,
    silent: [],
    candidates: [],
    answers: (node: number) => node <= 6,
  };
  expect(nextVoterStep({ ...facts, configured: [...voters, 7, 8, 9, 10, 11] })).toBeUndefined();
  expect(nextVoterStep({ ...facts, configured: [...voters, 7, 8, 9, 10] })).toEqual({
    kind: "demote",
    node: 6,
  });
});
