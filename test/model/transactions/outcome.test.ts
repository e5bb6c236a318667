import { explore } from "../explore";
import { OUTCOME_RULES, outcomeModel } from "./outcome";
import type { OutcomeRules } from "./outcome";

test.each([2, 3])("%i groups agree on the outcome, and the client's reply is true", (groupCount) => {
  const { failure, states } = explore(outcomeModel(groupCount, OUTCOME_RULES));
  expect(failure).toBeUndefined();
  expect(states).toBeGreaterThan(500);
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
  awaitsConfirmation: "the client heard unknown, although nobody has paused",
  forgottenFloor: falseRefusal,
  abortIsFinal: falseRefusal,
  earlyEndIsLogged: split,
  earlyEndAwaitsHome: split,
};

test.each(Object.entries(broken))("without the rule %s, %s", (rule, reason) => {
  const groupCount = rule === "homeWaitsForAll" ? 3 : 2;
  const { failure } = explore(outcomeModel(groupCount, { ...OUTCOME_RULES, [rule]: false }));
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
