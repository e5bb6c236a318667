// A leader evaluates the commands of an attempt, and keeps their effects until the prepare.
import { Groups, attemptOf, preparing } from "./groups";

const ATTEMPT = attemptOf(1);
const FLAGS = { hasRead: false, locks: true, locksAll: false, isTentative: true, isWatch: false };
const carrying = (command: string) =>
  ({
    kind: "read",
    attempt: ATTEMPT,
    keys: [],
    rows: [],
    ranges: [],
    ...FLAGS,
    commands: Buffer.from(command),
  }) as const;
const PREPARE = { ...preparing(ATTEMPT, [1], []), hasRead: true, judgedMs: 0 };

/** The key a is "1", and expires in 100 ms. */
function evaluated(command: string) {
  const groups = new Groups(1);
  const nowMs = groups.node(1).clock.wall;
  groups.set(1, "a", "1", nowMs + 100);
  groups.settle();
  return { groups, nowMs, answer: groups.answerTo(1, carrying(command)) };
}

test("nobody sees the effects before the commit, and nobody else writes the key", () => {
  const { answer, groups, nowMs } = evaluated("append a");
  expect(answer).toMatchObject({ replies: Buffer.from("1"), hasEffects: true, validUntilMs: nowMs + 100 });
  expect([groups.read(1, "a"), groups.set(1, "a", "2")]).toEqual(["1", false]);
  expect(groups.answerTo(1, PREPARE).kind).toBe("done");
  groups.replaceLeader(1);
  groups.answerTo(1, { kind: "commit", attempt: ATTEMPT });
  expect(groups.read(1, "a")).toBe("1x");
});

test.each<[string, string, (groups: Groups) => void]>([
  ["another node leads", "b", (groups) => groups.replaceLeader(1)],
  ["the key has expired", "a", (groups) => groups.pass(100)],
  ["the coordinator was silent for a second", "b", (groups) => groups.pass(1000)],
])("the prepare is refused if %s", (_, key, meanwhile) => {
  const { groups } = evaluated(`append ${key}`);
  meanwhile(groups);
  expect(groups.answerTo(1, PREPARE).kind).toBe("refused");
  expect([groups.read(1, "b"), groups.set(1, key, "2")]).toEqual([null, true]);
});

test.each([
  [50, "rows"],
  [100, "refused"],
  [3_600_000, "notLeader"],
])("a command that uses the time is asked to run again %i ms later: %s", (laterMs, kind) => {
  const { answer, groups, nowMs } = evaluated("time a");
  expect(answer).toMatchObject({ hasEffects: false, validUntilMs: nowMs + 1 });
  const time = { ms: nowMs + laterMs, counter: 0 };
  expect(groups.answerTo(1, { ...carrying("time a"), hasRead: true, time })).toMatchObject(
    kind === "rows" ? { replies: Buffer.from(String(time.ms)) } : { kind },
  );
});
