// Tests which transactions wait for the locks of others, which are refused, and that every one gets its turn.
import type { PinnedView, Session, Steps } from "../../../../src/database/kv/index";
import type { Attempt, PrepareRequest } from "../../../../src/database/transactions/protocol";
import { Groups, START_MS, attemptOf, awaiting, preparing, putting, reading } from "./groups";
import type { Asked } from "./groups";

const HOME = 1;
const OTHER = 2;
const BOTH = [HOME, OTHER];

/** SET a in a transaction. A lower number is older. */
function settingA(number: number): PrepareRequest {
  return preparing(attemptOf(number), BOTH, [putting("a", String(number))]);
}

describe("a prepare that meets a lock", () => {
  test("waits if it is older than the transaction that holds it", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(2));
    const older = groups.ask(HOME, settingA(1));
    groups.settle();
    expect(older.answer).toBeUndefined();
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    expect(older.answer).toMatchObject({ kind: "done" });
  });

  test("is refused if it is younger, so that no two transactions wait for each other", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(1));
    expect(groups.answerTo(HOME, settingA(2))).toMatchObject({ kind: "refused" });
  });

  test("waits a moment if it is younger and blind, but not again for a key on which that was in vain", () => {
    const groups = new Groups(2);
    const askBlind = (number: number): Asked => groups.ask(HOME, { ...settingA(number), isBlind: true });
    groups.answerTo(HOME, settingA(1));
    const second = askBlind(2);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    expect(second.answer).toMatchObject({ kind: "done" });
    const third = askBlind(3);
    expect(third.answer).toBeUndefined();
    groups.pass(50);
    expect([third.answer?.kind, askBlind(4).answer?.kind]).toEqual(["refused", "refused"]);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    expect(groups.read(HOME, "a")).toBe(null);
  });

  test("does not go on after its wait if the transaction was aborted meanwhile", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(2));
    const older = groups.ask(HOME, settingA(1));
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    expect(older.answer).toMatchObject({ kind: "refused" });
    expect(groups.read(HOME, "a")).toBe(null);
  });

  test("does not meet the locks of its own earlier attempt, although the leader has no lease", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(1));
    groups.node(HOME).group.hasLease = false;
    groups.ask(HOME, { kind: "abort", attempt: attemptOf(1) });
    const { attempt, ...rest } = settingA(2);
    const retry = { ...rest, attempt: { ...attempt, age: attemptOf(1).age } };
    expect(groups.answerTo(HOME, retry)).toMatchObject({ kind: "done" });
  });

  test("is refused if its slot was released while it waited", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(2));
    const waiting = groups.ask(HOME, settingA(1));
    groups.ownsSlots = false;
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    expect(waiting.answer).toMatchObject({ kind: "refused" });
  });

  test("checks the floor again after its wait", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(2));
    const older = groups.ask(HOME, settingA(1));
    groups.answerTo(HOME, { kind: "state", attempt: attemptOf(1) });
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    expect(older.answer).toMatchObject({ kind: "refused" });
  });
});

test("FLUSHALL gets its turn although others always lock some key", () => {
  const groups = new Groups(2);
  groups.answerTo(HOME, settingA(2));
  const flush = groups.ask(HOME, preparing(attemptOf(1), BOTH, [{ kind: "flush", databases: [0] }]));
  expect(groups.answerTo(HOME, preparing(attemptOf(3), BOTH, [putting("b", "1")])).kind).toBe("refused");
  groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
  expect(flush.answer).toMatchObject({ kind: "done" });
});

describe("while a long write waits for a moment without locks", () => {
  /** Starts a long write that notes when it has run. */
  function writeLong(groups: Groups, order: string[]): void {
    function* steps(session: Session): Steps {
      session.put("\x20long", "1");
      yield "pause";
      order.push("long write");
    }
    groups.node(HOME).evaluator.longWrites.run(steps, () => undefined);
  }

  test("an attempt that holds a lock may lock more keys and prepare", () => {
    const groups = new Groups(1);
    const order: string[] = [];
    const attempt = attemptOf(1);
    groups.answerTo(HOME, { ...reading(attempt, "a"), locks: true });
    writeLong(groups, order);
    const more = { ...reading(attempt, "b"), locks: true, hasRead: true };
    expect(groups.answerTo(HOME, more)).toMatchObject({ kind: "rows" });
    const prepare = preparing(attempt, [HOME], [putting("a", "1")], { hasRead: true });
    expect(groups.answerTo(HOME, prepare)).toMatchObject({ kind: "done" });
    expect(order).toEqual([]);
    groups.answerTo(HOME, { kind: "commit", attempt });
    expect(order).toEqual(["long write"]);
  });

  test("an older transaction waits behind it, and a younger one is refused", () => {
    const groups = new Groups(2);
    const order: string[] = [];
    groups.answerTo(HOME, settingA(2));
    writeLong(groups, order);
    const older = groups.ask(HOME, preparing(attemptOf(1), BOTH, [putting("b", "1")]));
    expect(groups.answerTo(HOME, preparing(attemptOf(3), BOTH, [putting("b", "1")])).kind).toBe("refused");
    expect([order, older.answer]).toEqual([[], undefined]);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
    groups.settle();
    expect([order, older.answer?.kind]).toEqual([["long write"], "done"]);
  });
});

describe("an attempt that locks its keys before it reads them", () => {
  const locking = (number: number, ...keys: string[]) => ({
    ...reading(attemptOf(number), ...(keys.length === 0 ? ["hot"] : keys)),
    locks: true,
  });

  test("keeps others from writing them until it has prepared", () => {
    const groups = new Groups(2);
    groups.set(HOME, "hot", "1");
    const attempt = attemptOf(1);
    expect(groups.answerTo(HOME, { ...reading(attempt, "hot"), locks: true })).toMatchObject({
      kind: "rows",
    });
    expect([groups.read(HOME, "hot"), groups.set(HOME, "hot", "2")]).toEqual(["1", false]);
    const prepare = preparing(attempt, [HOME], [putting("hot", "3")], { hasRead: true });
    expect(groups.answerTo(HOME, prepare)).toMatchObject({ kind: "done" });
    groups.answerTo(HOME, { kind: "commit", attempt });
    expect([groups.read(HOME, "hot"), groups.set(HOME, "hot", "4")]).toEqual(["3", true]);
  });

  test("gets them in the order of its age, and no younger one passes it", () => {
    const groups = new Groups(2);
    groups.answerTo(HOME, settingA(1));
    const [fourth, second] = [groups.ask(HOME, locking(4, "a", "b")), groups.ask(HOME, locking(2, "a", "b"))];
    // Nobody has locked b, but older ones wait for it.
    const third = groups.ask(HOME, locking(3, "b"));
    expect(groups.answerTo(HOME, preparing(attemptOf(5), BOTH, [putting("b", "5")])).kind).toBe("refused");
    const answered = (): unknown[] => [second, third, fourth].map(({ answer }) => answer?.kind);
    const seen = [1, 2, 3].map((number) => {
      groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(number) });
      return answered();
    });
    expect(seen).toEqual([
      ["rows", undefined, undefined],
      ["rows", "rows", undefined],
      ["rows", "rows", "rows"],
    ]);
  });

  test.each([
    ["reads", locking(1)],
    ["prepares", preparing(attemptOf(1), BOTH, [putting("hot", "1")])],
    ["locks all keys", { ...reading(attemptOf(1)), locksAll: true }],
  ])("loses them to an older one that %s, and is then refused", (_, request) => {
    const groups = new Groups(2);
    groups.answerTo(HOME, locking(2, "hot", "other"));
    expect(groups.answerTo(HOME, request).kind).toMatch(/rows|done/);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    const prepare = preparing(attemptOf(2), BOTH, [putting("other", "2")], { hasRead: true });
    expect(groups.answerTo(HOME, prepare)).toMatchObject({ kind: "refused" });
  });

  test("lets a plain command go first that waits for the same lock", () => {
    const groups = new Groups(1);
    const { locks } = groups.node(HOME).evaluator;
    groups.answerTo(HOME, locking(1));
    const next = groups.ask(HOME, locking(2));
    let locksFound: number | undefined;
    locks.present[0]!.waiters.push(() => {
      locksFound = locks.count;
    });
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    expect([locksFound, next.answer?.kind]).toEqual([0, "rows"]);
  });

  test("waits for a second at most, so the attempts of a lost coordinator do not get the keys one after another", () => {
    const groups = new Groups(1);
    const asked = [1, 2, 3].map((number) => groups.ask(HOME, locking(number)));
    groups.pass(1000);
    expect(asked.map(({ answer }) => answer?.kind)).toEqual(["rows", "refused", "refused"]);
  });

  test("gets an answer although one of its keys has expired", () => {
    const groups = new Groups(1);
    groups.set(HOME, "hot", "1", START_MS + 100);
    groups.node(HOME).clock.wall += 200;
    expect(groups.answerTo(HOME, locking(1))).toMatchObject({ kind: "rows", headers: [null] });
  });

  test("can lock all keys, so that others read but do not write", () => {
    const groups = new Groups(1);
    groups.set(HOME, "a", "1");
    groups.answerTo(HOME, { ...reading(attemptOf(1)), locksAll: true });
    expect([groups.read(HOME, "a"), groups.set(HOME, "a", "2"), groups.set(HOME, "b", "2")]).toEqual([
      "1",
      false,
      false,
    ]);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    expect(groups.set(HOME, "b", "2")).toBe(true);
  });

  test("loses its locks after some seconds if its coordinator is gone", () => {
    const groups = new Groups(1);
    groups.answerTo(HOME, { ...reading(attemptOf(1), "hot"), locks: true });
    for (let second = 0; second < 6; second++) groups.pass(1000);
    expect(groups.set(HOME, "hot", "2")).toBe(true);
    const prepare = preparing(attemptOf(1), [HOME], [putting("hot", "3")], { hasRead: true });
    expect(groups.answerTo(HOME, prepare)).toMatchObject({ kind: "refused" });
  });

  test("also loses locks that it got after a wait, although no further message arrives", () => {
    const groups = new Groups(1);
    groups.answerTo(HOME, locking(1));
    const younger = groups.ask(HOME, locking(2));
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    for (let second = 0; second < 6; second++) groups.pass(1000);
    expect(younger.answer).toMatchObject({ kind: "rows" });
    expect(groups.set(HOME, "hot", "2")).toBe(true);
  });
});

describe("a command that waits for data", () => {
  test("is told when a key changes that it has read", () => {
    const groups = new Groups(1);
    groups.answerTo(HOME, reading(attemptOf(1), "list"));
    const waiting = groups.ask(HOME, awaiting(attemptOf(1), "list"));
    groups.set(HOME, "other", "1");
    groups.settle();
    expect(waiting.answer).toBeUndefined();
    groups.set(HOME, "list", "1");
    groups.node(HOME).evaluator.keyWaits.serve();
    groups.settle();
    expect(waiting.answer).toMatchObject({ kind: "done" });
  });

  test("has its place by its age, and keeps it when it has found nothing", () => {
    const groups = new Groups(1);
    const { keyWaits } = groups.node(HOME).evaluator;
    const push = (value: string): void => {
      groups.set(HOME, "list", value);
      keyWaits.serve();
      groups.settle();
    };
    const wait = (attempt: Attempt): Asked => {
      groups.answerTo(HOME, reading(attempt, "list"));
      return groups.ask(HOME, awaiting(attempt, "list"));
    };
    groups.pass(10);
    const younger = wait(attemptOf(2));
    const older = wait(attemptOf(1));
    push("1");
    expect([older.answer?.kind, younger.answer?.kind]).toEqual(["done", undefined]);
    // Another client has taken the element.
    const again = wait({ ...attemptOf(3), age: attemptOf(1).age });
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(1) });
    push("2");
    expect([again.answer?.kind, younger.answer?.kind]).toEqual(["done", undefined]);
    groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(3) });
    groups.settle();
    expect(younger.answer?.kind).toBe("done");
  });

  test("is told after half a minute in any case", () => {
    const groups = new Groups(1);
    groups.answerTo(HOME, reading(attemptOf(1), "list"));
    const waiting = groups.ask(HOME, awaiting(attemptOf(1), "list"));
    groups.pass(30_000);
    expect(waiting.answer).toMatchObject({ kind: "done" });
  });

  test("is told when leadership is lost", () => {
    const groups = new Groups(1);
    groups.answerTo(HOME, reading(attemptOf(1), "list"));
    const waiting = groups.ask(HOME, awaiting(attemptOf(1), "list"));
    groups.replaceLeader(HOME);
    groups.settle();
    expect(waiting.answer).toMatchObject({ kind: "done" });
  });
});

test("a pinned view does not omit an expired key that a transaction under way has seen alive", () => {
  const groups = new Groups(2);
  groups.set(HOME, "a", "1", START_MS + 100);
  const attempt = attemptOf(1);
  groups.answerTo(HOME, reading(attempt, "a"));
  groups.answerTo(HOME, preparing(attempt, BOTH, [], { hasRead: true }));
  groups.node(HOME).clock.wall += 200;
  let view: PinnedView | undefined;
  groups.node(HOME).evaluator.views.pin((pinned) => {
    view = pinned;
  });
  groups.settle();
  expect(view).toBeUndefined();
  groups.answerTo(HOME, { kind: "commit", attempt });
  expect(view).toBeDefined();
  view!.release();
});

test("a prepare waits while too many effects are in flight, but the end of a transaction does not", () => {
  const groups = new Groups(2, { maxInFlightBytes: 1000 });
  groups.answerTo(HOME, preparing(attemptOf(1), BOTH, [putting("large", "x".repeat(2000))]));
  const next = groups.ask(HOME, preparing(attemptOf(2), BOTH, [putting("a", "1")]));
  groups.settle();
  expect(next.answer).toBeUndefined();
  groups.answerTo(HOME, { kind: "commit", attempt: attemptOf(1) });
  groups.settle();
  expect([next.answer?.kind, groups.read(HOME, "large")?.length]).toEqual(["done", 2000]);
  groups.answerTo(HOME, { kind: "abort", attempt: attemptOf(2) });
  expect(groups.node(HOME).evaluator.backpressure.inFlightBytes).toBe(0);
});

test("the same holds while the end of that transaction is committed but not applied", () => {
  const groups = new Groups(2);
  const node = groups.node(HOME);
  groups.set(HOME, "a", "1", START_MS + 100);
  const attempt = attemptOf(1);
  groups.answerTo(HOME, reading(attempt, "a"));
  groups.answerTo(HOME, preparing(attempt, BOTH, [], { hasRead: true }));
  groups.set(HOME, "before", "1");
  node.endTurn();
  let view: PinnedView | undefined;
  node.evaluator.views.pin((pinned) => {
    view = pinned;
  });
  // The view will show this write, which judges at a time when `a` has expired.
  node.clock.wall += 200;
  groups.set(HOME, "late", "1");
  node.endTurn();
  node.commitAll();
  const shown = node.group.lastIndex;
  groups.ask(HOME, { kind: "commit", attempt });
  node.endTurn();
  node.commitAll();
  while (node.storage.readApplied(node.group.id).index < shown) node.storage.stepApply(1);
  while (node.storage.deliver());
  expect([node.appliedIndex, view === undefined]).toEqual([shown, true]);
  groups.settle();
  expect(view).toBeDefined();
  view!.release();
});
