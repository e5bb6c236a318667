// Tests that every transaction comes to the same end in all groups, although messages, coordinators and leaders are lost.
import { LOCK_ALL_KEYS } from "../../../../src/database/transactions/coordinator/group-effects";
import type { Steps } from "../../../../src/database/kv/index";
import { Groups, attemptOf, preparing, putting } from "./groups";

const HOME = 1;
const OTHER = 2;
const BOTH = [HOME, OTHER];
const SILENCE_MS = 1000;

const onHome = preparing(attemptOf(1), BOTH, [putting("a", "1")]);
const onOther = preparing(attemptOf(1), BOTH, [putting("b", "1")]);
const { attempt } = onHome;

function values(groups: Groups): (string | null)[] {
  return [groups.read(HOME, "a"), groups.read(OTHER, "b")];
}

/** Time passes, and all messages between the groups arrive. */
function talk(groups: Groups, rounds = 3): void {
  for (let round = 0; round < rounds; round++) {
    groups.pass(SILENCE_MS);
    groups.deliver();
  }
}

test("a prepare that comes after the group has denied the attempt is refused", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  talk(groups);
  expect(groups.read(HOME, "a")).toBe(null);
  expect(groups.answerTo(OTHER, onOther)).toMatchObject({ kind: "refused", floor: attempt.started });
});

test("if the coordinator is gone after every group has prepared, the groups commit", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.answerTo(OTHER, onOther);
  talk(groups);
  expect(values(groups)).toEqual(["1", "1"]);
});

test("if the home has not prepared, the others abort, and the home can no longer prepare", () => {
  const groups = new Groups(2);
  groups.answerTo(OTHER, onOther);
  talk(groups);
  expect(groups.read(OTHER, "b")).toBe(null);
  expect(groups.answerTo(HOME, onHome)).toMatchObject({ kind: "refused" });
});

test("a group also asks about a transaction that has prepared behind a long write of several seconds", () => {
  const groups = new Groups(2);
  let endWrite = (): void => undefined;
  function* steps(): Steps {
    yield (resume) => {
      endWrite = resume;
    };
  }
  groups.node(OTHER).evaluator.longWrites.run(steps, () => undefined);
  const asked = groups.ask(OTHER, onOther);
  talk(groups);
  endWrite();
  groups.pass(0);
  groups.settle();
  expect(asked.answer).toMatchObject({ kind: "done" });
  talk(groups);
  expect(groups.read(OTHER, "b")).toBe(null);
});

test("the home forgets an outcome although the last answer comes during a handover that fails", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.answerTo(OTHER, onOther);
  groups.answerTo(HOME, { kind: "commit", attempt });
  const { evaluator } = groups.node(HOME);
  const { records } = evaluator.transactions as unknown as { records: { isEmpty: boolean } };
  evaluator.leadership.yielding();
  groups.deliver();
  evaluator.leadership.leading(evaluator.leadershipTerm);
  expect([values(groups), records.isEmpty]).toEqual([["1", "1"], false]);
  talk(groups);
  expect(records.isEmpty).toBe(true);
});

test("the home tells the others again if their answers are lost", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.answerTo(OTHER, onOther);
  groups.answerTo(HOME, { kind: "commit", attempt });
  for (const { done } of groups.messages.splice(0)) done({ kind: "unanswered" });
  expect(values(groups)).toEqual(["1", "waits"]);
  talk(groups);
  expect(values(groups)).toEqual(["1", "1"]);
});

test.each([HOME, OTHER])(
  "a new leader of group %d locks the keys of prepared transactions before it evaluates",
  (group) => {
    const groups = new Groups(2);
    groups.answerTo(HOME, onHome);
    groups.answerTo(OTHER, onOther);
    groups.replaceLeader(group);
    expect(values(groups)).toEqual(["waits", "waits"]);
    groups.answerTo(HOME, { kind: "commit", attempt });
    talk(groups);
    expect(values(groups)).toEqual(["1", "1"]);
  },
);

test("a new leader of the home remembers that a transaction was committed until all groups have finished", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.answerTo(OTHER, onOther);
  groups.answerTo(HOME, { kind: "commit", attempt });
  groups.messages = [];
  groups.replaceLeader(HOME);
  expect(groups.answerTo(HOME, { kind: "outcome", attempt })).toMatchObject({
    kind: "outcome",
    outcome: "committed",
  });
  talk(groups);
  expect(values(groups)).toEqual(["1", "1"]);
  expect(groups.answerTo(HOME, { kind: "outcome", attempt })).toMatchObject({
    kind: "outcome",
    outcome: "unknown",
  });
});

test("the home remembers a commit until the last group has finished", () => {
  const groups = new Groups(3);
  const participants = [1, 2, 3];
  for (const group of participants)
    groups.answerTo(group, preparing(attempt, participants, [putting("a", "1")]));
  groups.answerTo(HOME, { kind: "commit", attempt });
  // Group 2 finishes. The message to group 3 is lost.
  groups.messages = groups.messages.filter(({ group }) => group === 2);
  groups.deliver();
  expect(groups.answerTo(HOME, { kind: "outcome", attempt })).toMatchObject({
    kind: "outcome",
    outcome: "committed",
  });
  talk(groups);
  expect(groups.read(3, "a")).toBe("1");
});

test("a leader that has lost its leadership does not deny a prepare that it has proposed", () => {
  const groups = new Groups(2);
  const proposed = groups.ask(HOME, onHome);
  groups.node(HOME).endTurn();
  const open = groups.ask(HOME, preparing(attemptOf(2), BOTH, [putting("c", "1")]));
  groups.node(HOME).evaluator.leadership.following();
  groups.node(HOME).endTurn();
  expect([proposed.answer, open.answer]).toEqual([{ kind: "unanswered" }, { kind: "notLeader" }]);
});

test("a leader without a lease does not say that there is nothing to finish", () => {
  const groups = new Groups(2);
  const { group } = groups.node(OTHER);
  group.hasLease = false;
  const asked = groups.ask(OTHER, { kind: "finish", attempt, isCommitted: true });
  groups.settle();
  expect(asked.answer).toBeUndefined();
  group.confirm(false);
  groups.settle();
  expect(asked.answer).toEqual({ kind: "notLeader" });
});

test("the home does not decide before every group has prepared", () => {
  const groups = new Groups(3);
  const participants = [1, 2, 3];
  groups.answerTo(1, preparing(attempt, participants, [putting("a", "1")]));
  groups.answerTo(2, preparing(attempt, participants, [putting("b", "1")]));
  groups.pass(SILENCE_MS);
  // Group 3 cannot be reached.
  groups.messages = groups.messages.filter(({ group }) => group !== 3);
  groups.deliver();
  expect([groups.read(1, "a"), groups.read(2, "b")]).toEqual(["waits", "waits"]);
  groups.answerTo(3, preparing(attempt, participants, [putting("c", "1")]));
  talk(groups);
  expect([groups.read(1, "a"), groups.read(2, "b"), groups.read(3, "c")]).toEqual(["1", "1", "1"]);
});

test("a group that commits slowly waits longer before it asks others", () => {
  const groups = new Groups(2);
  for (let number = 1; number <= 10; number++) {
    groups.ask(HOME, preparing(attemptOf(number), BOTH, [putting(`a${number}`, "1")]));
    groups.pass(0.9 * SILENCE_MS);
    groups.settle();
  }
  groups.ask(HOME, preparing(attemptOf(99), BOTH, [putting("a", "1")]));
  const hasAsked = (): boolean =>
    groups.messages.some(({ request }) => "attempt" in request && request.attempt.number === 99);
  groups.pass(SILENCE_MS);
  groups.pass(SILENCE_MS);
  expect(hasAsked()).toBe(false);
  for (let passed = 0; passed < 3; passed++) groups.pass(SILENCE_MS);
  expect(hasAsked()).toBe(true);
});

test("a FLUSHALL that began while a group was being removed ends without that group", () => {
  const groups = new Groups(2);
  groups.set(HOME, "a", "1");
  groups.answerTo(HOME, preparing(attempt, BOTH, [{ kind: "flush", databases: [0] }]));
  groups.node(OTHER).evaluator.close();
  talk(groups);
  expect(groups.read(HOME, "a")).toBe("waits");
  groups.removed.add(OTHER);
  talk(groups);
  expect(groups.read(HOME, "a")).toBe(null);
  // No coordinator confirms the commit, so the home keeps it for a minute.
  talk(groups, 60);
  expect(groups.participants.get(HOME)!["records"].isEmpty).toBe(true);
});

test("a change of a library that began while a group was being removed ends without that group", () => {
  const groups = new Groups(2);
  groups.set(HOME, "a", "1");
  groups.answerTo(HOME, preparing(attempt, BOTH, [LOCK_ALL_KEYS]));
  groups.node(OTHER).evaluator.close();
  groups.removed.add(OTHER);
  talk(groups);
  expect(groups.read(HOME, "a")).toBe("1");
});

test("a home that cannot commit its outcome tells nobody, so its successor still finds all groups prepared", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.answerTo(OTHER, onOther);
  groups.ask(HOME, { kind: "commit", attempt });
  groups.pass(SILENCE_MS);
  const told = groups.messages.splice(0).filter(({ group }) => group === OTHER);
  groups.replaceLeader(HOME);
  for (const { request } of told) groups.answerTo(OTHER, request);
  talk(groups);
  expect(values(groups)).toEqual(["1", "1"]);
});

test("a transaction with keys aborts if one of its groups was removed before it prepared", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, onHome);
  groups.node(OTHER).evaluator.close();
  talk(groups);
  expect(groups.read(HOME, "a")).toBe("waits");
  groups.removed.add(OTHER);
  talk(groups);
  expect(groups.read(HOME, "a")).toBe(null);
});

test("a transaction aborts if its home was removed before it prepared", () => {
  const groups = new Groups(2);
  groups.answerTo(OTHER, onOther);
  groups.node(HOME).evaluator.close();
  groups.removed.add(HOME);
  talk(groups);
  expect(groups.read(OTHER, "b")).toBe(null);
});

test("a transaction aborts if its coordinator knew no owner for one of its keys", () => {
  const groups = new Groups(2);
  groups.answerTo(OTHER, preparing(attempt, [0, OTHER], [putting("b", "1")]));
  talk(groups);
  expect(groups.read(OTHER, "b")).toBe(null);
});

describe("a group that has ended early", () => {
  function endedEarly(): Groups {
    const groups = new Groups(2);
    groups.answerTo(HOME, onHome);
    groups.answerTo(OTHER, onOther);
    groups.answerTo(OTHER, { kind: "commit", attempt });
    expect(values(groups)).toEqual(["waits", "1"]);
    return groups;
  }

  const remembers = (groups: Groups): boolean => !groups.participants.get(OTHER)!["records"].isEmpty;

  test("tells the home that it has prepared, also under a new leader", () => {
    const groups = endedEarly();
    groups.set(OTHER, "b", "later");
    groups.settle();
    groups.replaceLeader(OTHER);
    talk(groups);
    expect([...values(groups), remembers(groups)]).toEqual(["1", "later", false]);
  });

  test("remembers that until the home has decided", () => {
    const groups = endedEarly();
    groups.pass(SILENCE_MS);
    const question = groups.messages.find(({ request }) => request.kind === "outcome")!;
    question.done(groups.answerTo(HOME, question.request));
    groups.messages = [];
    groups.settle();
    expect(remembers(groups)).toBe(true);
    groups.answerTo(HOME, { kind: "commit", attempt });
    groups.deliver();
    expect([...values(groups), remembers(groups)]).toEqual(["1", "1", false]);
  });

  test("passes the commit on to a home that waits for a lost group", () => {
    const groups = new Groups(3);
    const all = [HOME, OTHER, 3];
    groups.answerTo(HOME, preparing(attempt, all, [putting("a", "1")]));
    groups.answerTo(OTHER, preparing(attempt, all, [putting("b", "1")]));
    groups.answerTo(OTHER, { kind: "commit", attempt });
    const silence = jest.spyOn(groups.participants.get(3)!, "serve").mockReturnValue();
    talk(groups);
    expect(values(groups)).toEqual(["1", "1"]);
    // After `basalt recover`, the lost group is empty, and denies that it has prepared.
    silence.mockRestore();
    talk(groups);
    expect([...values(groups), remembers(groups)]).toEqual(["1", "1", false]);
  });

  test("forgets by itself if its leader was lost while it forgot", () => {
    const groups = endedEarly();
    groups.answerTo(HOME, { kind: "commit", attempt });
    const [finish] = groups.messages.splice(0);
    groups.participants.get(OTHER)!.serve(finish!.request, finish!.done);
    groups.replaceLeader(OTHER);
    groups.settle();
    expect(remembers(groups)).toBe(true);
    talk(groups);
    expect(remembers(groups)).toBe(false);
  });

  test("does not say that it has finished if its end is lost while it forgets", () => {
    // Each write is proposed at once.
    const groups = new Groups(2, { maxBatchBytes: 1 });
    groups.answerTo(HOME, onHome);
    groups.answerTo(OTHER, onOther);
    groups.ask(OTHER, { kind: "commit", attempt });
    jest.spyOn(groups.node(OTHER).group, "propose").mockReturnValueOnce(0);
    const { answer } = groups.ask(OTHER, { kind: "finish", attempt, isCommitted: true });
    expect(answer).toEqual({ kind: "notLeader" });
  });
});

// A restore to a moment between the two times would otherwise find a prepared record, and nobody who knows that it is committed.
describe.each([
  ["the home", HOME, OTHER],
  ["another group", OTHER, HOME],
])("%s keeps a commit until its time has reached that of the other end", (_, behind, ahead) => {
  const JUMP_MS = 60_000;
  const remembers = (groups: Groups): boolean => !groups.participants.get(behind)!["records"].isEmpty;

  test.each<[string, (groups: Groups) => void]>([
    ["when the home tells of it", (groups) => groups.answerTo(HOME, { kind: "commit", attempt })],
    [
      "after an early end",
      (groups) => [OTHER, HOME].forEach((group) => groups.answerTo(group, { kind: "commit", attempt })),
    ],
    [
      "when a group asks for it",
      (groups) => {
        groups.answerTo(HOME, { kind: "commit", attempt });
        groups.pass(SILENCE_MS);
        groups.messages = groups.messages.filter(({ request }) => request.kind === "outcome");
      },
    ],
  ])("%s", (_, begin) => {
    const groups = new Groups(2);
    groups.answerTo(HOME, onHome);
    groups.answerTo(OTHER, onOther);
    groups.node(ahead).clock.wall += JUMP_MS;
    begin(groups);
    groups.deliver();
    talk(groups, 6);
    expect([...values(groups), remembers(groups)]).toEqual(["1", "1", true]);
    groups.node(behind).clock.wall += JUMP_MS;
    talk(groups);
    expect([...groups.participants.values()].map((each) => each["records"].isEmpty)).toEqual([true, true]);
  });

  // A blind write brings no time, so only the kept outcome tells the group that the other one is far ahead.
  test("and prepares no more keys with that group meanwhile, so that outcomes do not pile up", () => {
    const groups = new Groups(3);
    const prepare = (number: number, participants: number[]) =>
      groups.answerTo(behind, preparing(attemptOf(number), participants, [putting(`k${number}`, "1")]));
    groups.answerTo(HOME, onHome);
    groups.answerTo(OTHER, onOther);
    groups.node(ahead).clock.wall += JUMP_MS;
    groups.answerTo(HOME, { kind: "commit", attempt });
    talk(groups, 30);
    expect(prepare(2, BOTH)).toEqual({ kind: "notLeader" });
    expect(prepare(3, [behind, 3])).toMatchObject({ kind: "done" });
    groups.node(behind).clock.wall += JUMP_MS;
    talk(groups);
    expect(prepare(4, BOTH)).toMatchObject({ kind: "done" });
  });
});
