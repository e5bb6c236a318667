import { explore } from "../explore";
import { EARLY_RULES, MEMORY_RULES, OUTCOME_RULES, outcomeModel } from "./outcome";
import type { MemoryRules, OutcomeRules } from "./outcome";

test.each([2, 3])("%i groups agree on the outcome, and the client's reply is true", (groupCount) => {
  const { failure, states } = explore(outcomeModel(groupCount, OUTCOME_RULES));
  expect(failure).toBeUndefined();
  expect(states).toBeGreaterThan(300);
});

const split = "one group applied its part, another dropped it";
const falseOk = "the client got OK, but a group dropped its part";
const falseRefusal = "the client heard that nothing ran, but a group applied its part";

const broken: Record<keyof OutcomeRules, string> = {
  floor: falseOk,
  abortOnlyAfterNo: falseRefusal,
  prepareOnce: falseRefusal,
  answersWait: falseOk,
  lostLeaderIsSilent: falseRefusal,
  recordsAreLoaded: falseOk,
  absenceNeedsLease: split,
  homeWaitsForAll: split,
  homeRemembers: split,
  onlyHomeDecides: split,
  ignoranceIsNoOutcome: falseRefusal,
};

test.each(Object.entries(broken))("without the rule %s, %s", (rule, reason) => {
  const { failure } = explore(outcomeModel(3, { ...OUTCOME_RULES, [rule]: false }));
  expect(failure?.reason).toBe(reason);
});

test("without the floor, a late prepare is accepted after the others have aborted", () => {
  const { failure } = explore(outcomeModel(2, { ...OUTCOME_RULES, floor: false }));
  expect(failure?.schedule).toEqual([
    "group 0 prepares",
    "after a silence, the home asks the others",
    "group 1 does not know the attempt",
    "group 1 prepares",
    "every group said yes: OK",
    "the home aborts",
  ]);
});

describe("when the home remembers outcomes for the coordinator", () => {
  test.each([2, 3])(
    "%i groups agree, and the client hears unknown only after a pause of a minute",
    (groupCount) => {
      const { failure, states } = explore(outcomeModel(groupCount, OUTCOME_RULES, MEMORY_RULES));
      expect(failure).toBeUndefined();
      expect(states).toBeGreaterThan(500);
    },
  );

  const brokenMemory: Record<keyof MemoryRules, string> = {
    awaitsConfirmation: "the client heard unknown, although nobody has paused",
    forgottenFloor: falseRefusal,
    abortIsFinal: falseRefusal,
  };

  test.each(Object.entries(brokenMemory))("without the rule %s, %s", (rule, reason) => {
    const { failure } = explore(outcomeModel(2, OUTCOME_RULES, { ...MEMORY_RULES, [rule]: false }));
    expect(failure?.reason).toBe(reason);
  });
});

describe("when groups end early", () => {
  test.each([2, 3])("%i groups agree, and forget everything", (groupCount) => {
    const { failure, states } = explore(outcomeModel(groupCount, OUTCOME_RULES, MEMORY_RULES, EARLY_RULES));
    expect(failure).toBeUndefined();
    expect(states).toBeGreaterThan(500);
  });

  test.each(Object.keys(EARLY_RULES))("without the rule %s, the home aborts", (rule) => {
    const { failure } = explore(
      outcomeModel(2, OUTCOME_RULES, MEMORY_RULES, { ...EARLY_RULES, [rule]: false }),
    );
    expect(failure?.reason).toBe(split);
  });
});
