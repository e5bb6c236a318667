// Tests one group's side of transactions over several groups: locks, refusals, and what other clients see meanwhile. The schedules of
// the protocol's design that concern a group have a test each.
import { notReady } from "../../../../src/database/kv/index";
import type { PinnedView, Session, Steps } from "../../../../src/database/kv/index";
import { START_MS, Groups, attemptOf, preparing, putting, reading } from "./groups";

const HOME = 1;
const OTHER = 2;
const BOTH = [HOME, OTHER];

/** MSET a 1 b 1: prepared in both groups. */
function prepareBoth(groups: Groups, number = 1): ReturnType<typeof attemptOf> {
  const attempt = attemptOf(number);
  expect(groups.answerTo(HOME, preparing(attempt, BOTH, [putting("a", "1")]))).toMatchObject({
    kind: "done",
  });
  expect(groups.answerTo(OTHER, preparing(attempt, BOTH, [putting("b", "1")]))).toMatchObject({
    kind: "done",
  });
  return attempt;
}

describe("a transaction over two groups", () => {
  test("takes effect in both, and clients wait for its keys meanwhile", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    expect([groups.read(HOME, "a"), groups.read(OTHER, "b")]).toEqual(["waits", "waits"]);
    expect(groups.set(HOME, "a", "2")).toBe(false);
    expect(groups.set(HOME, "c", "2")).toBe(true);
    expect(groups.answerTo(HOME, { kind: "commit", attempt })).toMatchObject({ kind: "done" });
    expect([groups.read(HOME, "a"), groups.read(OTHER, "b")]).toEqual(["1", "waits"]);
    groups.deliver();
    expect([groups.read(HOME, "a"), groups.read(OTHER, "b")]).toEqual(["1", "1"]);
    expect(groups.set(HOME, "a", "2")).toBe(true);
  });

  test("leaves nothing behind in the groups' state", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    groups.answerTo(HOME, { kind: "commit", attempt });
    groups.deliver();
    for (const [group, { storage }] of groups.nodes) {
      const range = { lower: "\x30", upper: "\x31", maxRows: 9, maxBytes: 9 };
      expect(storage.scan(group, range, "anywhere")).toMatchObject({ keys: [] });
    }
  });

  test("has no effect after an abort", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    for (const group of BOTH) groups.answerTo(group, { kind: "abort", attempt });
    expect([groups.read(HOME, "a"), groups.read(OTHER, "b")]).toEqual([null, null]);
  });

  test("answers a prepare when its record is committed, not when it is proposed", () => {
    const groups = new Groups(2);
    const asked = groups.ask(HOME, preparing(attemptOf(1), BOTH, [putting("a", "1")]));
    groups.node(HOME).endTurn();
    expect(asked.answer).toBeUndefined();
    groups.settle();
    expect(asked.answer).toMatchObject({ kind: "done" });
  });

  test("its effects are visible when its end is committed, and in the latest view when it is evaluated", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    const { evaluator } = groups.node(HOME);
    const read = (session: Session): string | undefined => {
      const header = session.header(session.database(0), "a");
      return header === null || header === notReady ? undefined : header.rest;
    };
    expect(read(evaluator.beginLatest())).toBeUndefined();
    let seen: string | undefined;
    let sequence = 0;
    evaluator.loadThen(() => {
      seen = read(evaluator.beginLatest());
      sequence = evaluator.finish();
    });
    groups.ask(HOME, { kind: "commit", attempt });
    groups.node(HOME).endTurn();
    expect(seen).toBe("1");
    // The reply waits for the commit.
    expect(sequence).toBeGreaterThan(evaluator.releasedSequence);
    expect(groups.read(HOME, "a")).toBe("waits");
    groups.settle();
    expect(groups.read(HOME, "a")).toBe("1");
    expect(sequence).toBe(evaluator.releasedSequence);
  });
});

describe("reads of a transaction", () => {
  test("are confirmed if nobody has changed the keys", () => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "1");
    const attempt = attemptOf(1);
    expect(groups.answerTo(HOME, reading(attempt, "a", "none"))).toMatchObject({
      kind: "rows",
      headers: [expect.any(String), null],
    });
    groups.set(HOME, "other", "2");
    expect(groups.answerTo(HOME, { kind: "confirm", attempt })).toMatchObject({ kind: "done" });
  });

  test.each([["a"], ["none"]])("are refused if %s has changed", (key) => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "1");
    const attempt = attemptOf(1);
    groups.answerTo(HOME, reading(attempt, "a", "none"));
    groups.set(HOME, key, "2");
    expect(groups.answerTo(HOME, { ...reading(attempt, "c"), hasRead: true })).toMatchObject({
      kind: "refused",
    });
    expect(groups.answerTo(HOME, { kind: "confirm", attempt })).toMatchObject({ kind: "refused" });
  });

  test("are refused by a leader that lost its leadership in between", () => {
    const groups = new Groups(1);
    const attempt = attemptOf(1);
    groups.answerTo(HOME, reading(attempt, "a"));
    groups.replaceLeader(HOME);
    expect(groups.answerTo(HOME, { ...reading(attempt, "b"), hasRead: true })).toMatchObject({
      kind: "refused",
    });
    const prepare = preparing(attempt, [HOME], [putting("a", "1")], { hasRead: true });
    expect(groups.answerTo(HOME, prepare)).toMatchObject({ kind: "refused" });
  });

  test("are refused if a key has expired since, because somebody may have seen that it is gone", () => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "1", START_MS + 100);
    const attempt = attemptOf(1);
    groups.answerTo(HOME, reading(attempt, "a"));
    groups.node(HOME).clock.wall += 100;
    expect(groups.answerTo(HOME, { kind: "confirm", attempt })).toMatchObject({ kind: "refused" });
  });

  test("two transactions that each read the other's key cannot both prepare", () => {
    const groups = new Groups(2);
    const [x, y] = [attemptOf(1), attemptOf(2)];
    for (const attempt of [x, y]) {
      groups.answerTo(HOME, reading(attempt, "a"));
      groups.answerTo(OTHER, reading(attempt, "b"));
    }
    const hasRead = { hasRead: true };
    // X watches a and sets b. Y watches b and sets a.
    expect(groups.answerTo(HOME, preparing(x, BOTH, [], hasRead))).toMatchObject({ kind: "done" });
    expect(groups.answerTo(OTHER, preparing(y, BOTH, [], hasRead))).toMatchObject({ kind: "done" });
    const older = groups.ask(OTHER, preparing(x, BOTH, [putting("b", "x")], hasRead));
    const younger = groups.answerTo(HOME, preparing(y, BOTH, [putting("a", "y")], hasRead));
    expect([older.answer, younger.kind]).toEqual([undefined, "refused"]);
    groups.answerTo(OTHER, { kind: "abort", attempt: y });
    expect(older.answer).toMatchObject({ kind: "done" });
  });

  test("a lock for writing touches the key before its value changes", () => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "0");
    const mget = attemptOf(1);
    groups.answerTo(HOME, reading(mget, "a"));
    groups.answerTo(HOME, preparing(attemptOf(2), BOTH, [putting("a", "1")]));
    expect(groups.answerTo(HOME, { kind: "confirm", attempt: mget })).toMatchObject({ kind: "refused" });
  });
});

describe("a key that a transaction has locked for reading", () => {
  function lockForReading(groups: Groups, expiryMs = 0): void {
    groups.set(HOME, "a", "1", expiryMs);
    const attempt = attemptOf(1);
    groups.answerTo(HOME, reading(attempt, "a"));
    groups.answerTo(HOME, preparing(attempt, BOTH, [], { hasRead: true }));
  }

  test("can be read but not written by others", () => {
    const groups = new Groups(1);
    lockForReading(groups);
    expect(groups.read(HOME, "a")).toBe("1");
    expect(groups.answerTo(HOME, reading(attemptOf(2), "a"))).toMatchObject({ kind: "rows" });
    expect(groups.set(HOME, "a", "2")).toBe(false);
  });

  test("does not expire for others, because the transaction has seen it alive", () => {
    const groups = new Groups(1);
    lockForReading(groups, START_MS + 100);
    groups.node(HOME).clock.wall += 100;
    const { evaluator } = groups.node(HOME);
    const session = evaluator.beginLatest();
    session.view.passesReadLocks = true;
    expect(session.header(session.database(0), "a")).toBe(notReady);
    expect(session.awaitedLock).toBeDefined();
    evaluator.abandon();
  });
});

describe("whole databases", () => {
  test("FLUSHALL cannot prepare while another transaction is prepared", () => {
    const groups = new Groups(2);
    prepareBoth(groups);
    const flush = preparing(attemptOf(2), BOTH, [{ kind: "flush", databases: [0] }]);
    expect(groups.answerTo(OTHER, flush)).toMatchObject({ kind: "refused" });
  });

  test("while FLUSHALL is prepared, no key can be read, written or locked", () => {
    const groups = new Groups(2);
    groups.set(HOME, "a", "1");
    const mget = attemptOf(1);
    groups.answerTo(HOME, reading(mget, "a"));
    const attempt = attemptOf(2);
    const flush = preparing(attempt, [HOME], [{ kind: "flush", databases: [0] }]);
    expect(groups.answerTo(HOME, flush)).toMatchObject({ kind: "done" });
    expect([groups.read(HOME, "a"), groups.set(HOME, "b", "1")]).toEqual(["waits", false]);
    expect(groups.answerTo(HOME, preparing(attemptOf(3), BOTH, [putting("c", "1")])).kind).toBe("refused");
    expect(groups.answerTo(HOME, { kind: "confirm", attempt: mget }).kind).toBe("refused");
    groups.answerTo(HOME, { kind: "commit", attempt });
    expect(groups.read(HOME, "a")).toBe(null);
  });

  test("effects name logical databases, and follow the database when it is replaced", () => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "1");
    const attempt = attemptOf(1);
    const effects = [{ kind: "flush", databases: [0] } as const, putting("b", "2")];
    groups.answerTo(HOME, preparing(attempt, [HOME], effects));
    groups.answerTo(HOME, { kind: "commit", attempt });
    expect([groups.read(HOME, "a"), groups.read(HOME, "b")]).toEqual([null, "2"]);
  });
});

describe("long commands", () => {
  test("a pinned view shows the effects of all transactions that were prepared when it was requested", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    const { evaluator } = groups.node(HOME);
    let view: PinnedView | undefined;
    evaluator.views.pin((pinned) => {
      view = pinned;
    });
    groups.settle();
    expect(view).toBeUndefined();
    groups.answerTo(HOME, { kind: "commit", attempt });
    groups.settle();
    const values: (number | undefined)[] = [];
    view!.header(view!.database(0), "a", (header) => values.push(header?.length));
    groups.node(HOME).loadAll();
    expect(values).toEqual([1]);
    view!.release();
  });

  test("a long write begins when no key is locked, and nobody can lock any while it waits", () => {
    const groups = new Groups(2);
    const attempt = prepareBoth(groups);
    const { evaluator } = groups.node(HOME);
    const ends: number[] = [];
    function* steps(session: Session): Steps {
      const header = session.header(session.database(0), "a");
      yield "pause";
      session.put("\x20seen", header === notReady || header === null ? "nothing" : header.rest);
    }
    evaluator.longWrites.run(steps, (sequence) => ends.push(sequence));
    expect(evaluator.busy).toBe(false);
    expect(groups.answerTo(HOME, preparing(attemptOf(2), BOTH, [putting("c", "1")])).kind).toBe("refused");
    groups.answerTo(HOME, { kind: "commit", attempt });
    groups.settle();
    expect(ends.length).toBe(1);
    expect(evaluator.beginLatest().get("\x20seen")).toBe("1");
    evaluator.abandon();
    expect(groups.answerTo(HOME, preparing(attemptOf(3), BOTH, [putting("c", "1")])).kind).toBe("done");
  });
});

test("a prepare raises the group's clock, so that nothing is judged at an earlier time than by the command", () => {
  const groups = new Groups(1);
  groups.set(HOME, "short", "1", START_MS + 5000);
  const clock = { ms: START_MS + 5000, counter: 7 };
  groups.answerTo(HOME, preparing(attemptOf(1), [HOME], [putting("a", "1")], { clock }));
  expect(groups.read(HOME, "short")).toBe("waits");
  const answer = groups.answerTo(HOME, reading(attemptOf(2), "short"));
  expect(answer).toMatchObject({ kind: "rows", headers: [null] });
  expect(answer.kind === "rows" && answer.clock.ms >= clock.ms).toBe(true);
});
