// The home remembers a commit for a coordinator that has lost an answer.
import type { Attempt } from "../../../../src/database/kv/index";
import { encodeEffects } from "../../../../src/database/transactions/effects";
import { preparedRows } from "../../../../src/database/transactions/group/records";
import { Groups, attemptOf, preparing, putting } from "./groups";

const HOME = 1;
const SECOND_MS = 1000;
const attempt = attemptOf(5);

function pass(groups: Groups, seconds: number): void {
  for (let second = 0; second < seconds; second++) {
    groups.pass(SECOND_MS);
    groups.deliver();
  }
}

function prepare(groups: Groups, participants: readonly number[], where = participants): void {
  for (const group of where) groups.answerTo(group, preparing(attempt, participants, [putting("a", "1")]));
}

function outcomeOf(groups: Groups, asked: Attempt = attempt): unknown {
  const answer = groups.answerTo(HOME, { kind: "outcome", attempt: asked, isRemembered: true });
  return answer.kind === "outcome" ? answer.outcome : answer;
}

function remembers(groups: Groups, group = HOME): boolean {
  return !groups.participants.get(group)!["records"].isEmpty;
}

describe.each([[[1, 2]], [[1]]])("the groups %j commit without the coordinator", (participants) => {
  function committed(): Groups {
    const groups = new Groups(2);
    prepare(groups, participants);
    pass(groups, 3);
    expect(participants.map((group) => groups.read(group, "a"))).toEqual(participants.map(() => "1"));
    return groups;
  }

  test("the home and its successor remember that until the coordinator confirms it", () => {
    const groups = committed();
    pass(groups, 50);
    expect(outcomeOf(groups)).toBe("committed");
    groups.replaceLeader(HOME);
    pass(groups, 50);
    expect(outcomeOf(groups)).toBe("committed");
    groups.answerTo(HOME, { kind: "commit", attempt });
    expect(remembers(groups)).toBe(false);
    expect(outcomeOf(groups, attemptOf(4))).toBe("aborted");
  });

  test("a coordinator that pauses for 61 seconds hears unknown, also from the next leader", () => {
    const groups = committed();
    pass(groups, 61);
    expect([remembers(groups), outcomeOf(groups)]).toEqual([false, "unknown"]);
    groups.replaceLeader(HOME);
    expect([outcomeOf(groups), outcomeOf(groups, attemptOf(6))]).toEqual(["unknown", "aborted"]);
  });
});

test.each([
  [[1, 2], "1"],
  [[1], null],
  [[2], null],
])(
  "a transaction of the first release that was left prepared in %j ends, and is forgotten",
  (where, value) => {
    const groups = new Groups(2);
    const effects = encodeEffects([putting("a", "1")]);
    const [key, row] = preparedRows({ attempt, participants: [1, 2], read: [], expiresMs: 0, effects })[0]!;
    expect(Buffer.from(row)[0]).toBe(1);
    for (const group of where) {
      groups.participants.get(group)!["writes"].write((session) => session.put(key, row));
      groups.settle();
      groups.replaceLeader(group);
      expect(remembers(groups, group)).toBe(true);
    }
    pass(groups, 4);
    for (const group of [1, 2])
      expect([groups.read(group, "a"), remembers(groups, group)]).toEqual([value, false]);
  },
);

test("a commit that the coordinator has sent is forgotten as soon as all groups have finished", () => {
  const groups = new Groups(2);
  prepare(groups, [1, 2]);
  groups.answerTo(HOME, { kind: "commit", attempt });
  groups.deliver();
  expect(remembers(groups)).toBe(false);
});

test("an attempt that the home does not know is aborted, and its late prepare is refused", () => {
  const groups = new Groups(2);
  expect(outcomeOf(groups)).toBe("aborted");
  expect(groups.answerTo(HOME, preparing(attempt, [1, 2], [])).kind).toBe("refused");
});

test("a group that asks about an attempt which the home does not know hears unknown", () => {
  const groups = new Groups(2);
  expect(groups.answerTo(HOME, { kind: "outcome", attempt })).toMatchObject({
    kind: "outcome",
    outcome: "unknown",
  });
});

test.each([
  [[1, 2], "committed"],
  [[1], "aborted"],
])(
  "a question makes the home decide at once: if %j have prepared, the attempt is %s",
  (prepared, outcome) => {
    const groups = new Groups(2);
    prepare(groups, [1, 2], prepared);
    expect(outcomeOf(groups)).toBe("undecided");
    groups.deliver();
    expect(outcomeOf(groups)).toBe(outcome);
  },
);

test("a home that is the only group does not call a transaction aborted while it commits it", () => {
  const groups = new Groups(1);
  groups.answerTo(HOME, preparing(attempt, [HOME], [putting("a", "1")]));
  groups.pass(SECOND_MS);
  expect(groups.answerTo(HOME, { kind: "outcome", attempt })).toMatchObject({ outcome: "committed" });
  expect(groups.read(HOME, "a")).toBe("1");
});
