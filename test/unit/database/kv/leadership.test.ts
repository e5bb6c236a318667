// Tests what an evaluator does when leadership begins, is handed over, is lost and returns, and how it answers while it
// has no lease.
import { effectsNotProposed } from "../../../../src/database/kv/index";
import type { PinnedView, Session, Steps } from "../../../../src/database/kv/index";
import { KvNode } from "./kv-node";

const KEY = "\u0020key";

function put(node: KvNode, value: string): number {
  node.evaluator.beginLatest().put(KEY, value);
  return node.evaluator.finish();
}

interface Waiter {
  readonly told: string[];
  released(): void;
  lost(firstUnknown: number, firstNotProposed: number): void;
}

function waiter(): Waiter {
  const told: string[] = [];
  return {
    told,
    released: () => told.push("released"),
    lost: (firstUnknown, firstNotProposed) => told.push(`lost ${firstUnknown} ${firstNotProposed}`),
  };
}

describe("a handover", () => {
  test("a handover proposes the open batch, ends evaluation, and still releases the batches that commit", () => {
    const node = new KvNode();
    const sealed = put(node, "a");
    node.endTurn();
    const open = put(node, "b");
    const waiters = [waiter(), waiter()];
    node.evaluator.waitFor(sealed, waiters[0]!);
    node.evaluator.waitFor(open, waiters[1]!);
    const before = node.group.lastIndex;
    node.evaluator.leadership.yielding();
    expect(node.group.lastIndex).toBe(before + 1);
    expect(node.evaluator.available).toBe(false);
    node.commitAll();
    expect(waiters.map(({ told }) => told)).toEqual([["released"], ["released"]]);
    node.evaluator.leadership.following();
    expect(waiters.map(({ told }) => told)).toEqual([["released"], ["released"]]);
  });

  test("a write that does not commit before the handover ends has an unknown outcome", () => {
    const node = new KvNode();
    const sequence = put(node, "a");
    const waiting = waiter();
    node.evaluator.waitFor(sequence, waiting);
    node.evaluator.leadership.yielding();
    expect(waiting.told).toEqual([]);
    node.evaluator.leadership.following();
    expect(waiting.told).toEqual([`lost ${sequence} ${sequence + 1}`]);
    expect(node.evaluator.backpressure.inFlightBytes).toBe(0);
  });

  test("after a failed handover, the leader continues in the same term with the batches that are not committed", () => {
    const node = new KvNode();
    put(node, "a");
    node.evaluator.leadership.yielding();
    node.evaluator.leadership.yielding();
    node.evaluator.leadership.leading(node.group.term);
    expect(node.evaluator.available).toBe(true);
    expect(node.evaluator.beginLatest().get(KEY)).toBe("a");
    expect(node.evaluator.finish()).toBe(1);
    put(node, "b");
    node.settle();
    expect(node.evaluator.beginCommitted().get(KEY)).toBe("b");
    node.evaluator.abandon();
  });

  test("a handover drops a long write together with everything it wrote", () => {
    const node = new KvNode();
    const done: number[] = [];
    function* steps(session: Session): Steps {
      session.put(KEY, "half");
      yield (): void => undefined;
      session.put(KEY, "whole");
    }
    node.evaluator.longWrites.run(steps, (sequence) => done.push(sequence));
    let idle = 0;
    node.evaluator.whenIdle(() => idle++);
    const before = node.group.lastIndex;
    node.evaluator.leadership.yielding();
    expect(done).toEqual([effectsNotProposed]);
    expect(idle).toBe(1);
    expect(node.group.lastIndex).toBe(before);
    node.evaluator.leadership.leading(node.group.term);
    expect(node.evaluator.beginLatest().get(KEY)).toBe(null);
    node.evaluator.abandon();
  });
});

describe("a leader that returns", () => {
  test("a returning leader does not show writes of its earlier term that were overwritten in the log", () => {
    const node = new KvNode();
    put(node, "kept");
    node.settle();
    node.evaluator.beginLatest().get(KEY);
    node.evaluator.abandon();
    put(node, "lost");
    node.endTurn();
    node.evaluator.leadership.following();
    node.group.cut(node.group.lastIndex);
    node.lead(node.group.term + 1);
    expect(node.evaluator.beginLatest().get(KEY)).toBe("kept");
    node.evaluator.abandon();
  });

  test("a returning leader starts its clock above the log, even if its wall clock went back", () => {
    const node = new KvNode();
    put(node, "a");
    node.settle();
    const { hlcMs } = node.storage.readApplied(node.group.id);
    node.evaluator.leadership.following();
    node.clock.wall -= 60_000;
    node.lead(node.group.term + 1);
    expect(node.evaluator.hlc.nowMs()).toBeGreaterThanOrEqual(hlcMs);
    put(node, "b");
    node.settle();
    const later = node.storage.readApplied(node.group.id);
    expect([later.hlcMs, later.hlcCounter].map(Number)).not.toEqual([hlcMs, 0]);
    expect(later.hlcMs).toBeGreaterThanOrEqual(hlcMs);
  });
});

describe("without a lease", () => {
  function withoutLease(): KvNode {
    const node = new KvNode();
    put(node, "a");
    node.settle();
    node.group.hasLease = false;
    return node;
  }

  test("nothing is current until a quorum has confirmed the leadership, and the answer comes in a later turn", () => {
    const node = withoutLease();
    expect(node.evaluator.isCurrent).toBe(false);
    const answers: boolean[] = [];
    node.evaluator.confirm((confirmed) => answers.push(confirmed));
    node.endTurn();
    expect(answers).toEqual([]);
    node.group.confirm(true);
    expect(answers).toEqual([]);
    node.endTurn();
    expect(answers).toEqual([true]);
  });

  test("a pinned view is given once leadership is confirmed, and refused if it is lost", () => {
    const node = withoutLease();
    const views: (PinnedView | undefined)[] = [];
    const pin = (): void => node.evaluator.views.pin((view) => views.push(view));
    pin();
    node.group.confirm(true);
    node.endTurn();
    expect(views).toHaveLength(1);
    views[0]!.release();
    // The second view also has to wait until the write before it is applied.
    put(node, "b");
    pin();
    node.settle();
    expect(views).toHaveLength(1);
    node.group.confirm(true);
    node.endTurn();
    expect(views).toHaveLength(2);
    views[1]!.release();
    pin();
    node.evaluator.leadership.following();
    node.group.confirm(false);
    node.endTurn();
    expect(views).toHaveLength(3);
    expect(views[2]).toBe(undefined);
  });

  test("a long write without effects ends when leadership is confirmed, one with effects ends immediately", () => {
    const node = withoutLease();
    const done: number[] = [];
    function* reading(session: Session): Steps {
      session.get(KEY);
      yield "pause";
    }
    function* writing(session: Session): Steps {
      session.put(KEY, "b");
      yield "pause";
    }
    const run = (steps: (session: Session) => Steps): void =>
      node.evaluator.longWrites.run(steps, (sequence) => done.push(sequence));
    run(reading);
    expect([done, node.evaluator.busy]).toEqual([[], true]);
    node.group.confirm(true);
    node.endTurn();
    expect([done, node.evaluator.busy]).toEqual([[0], false]);
    run(writing);
    expect(done).toHaveLength(2);
    expect(done[1]).toBeGreaterThan(0);
    node.settle();
    run(reading);
    node.group.confirm(false);
    node.endTurn();
    expect(done[2]).toBe(effectsNotProposed);
    // The batch that the read observed may be released while the read waits for the confirmation. Its reply then has
    // nothing left to wait for.
    put(node, "seen");
    run(reading);
    node.settle();
    node.group.confirm(true);
    node.endTurn();
    expect(done.splice(3)).toEqual([0]);
    run(reading);
    node.evaluator.leadership.following();
    expect(done[3]).toBe(effectsNotProposed);
    node.group.confirm(false);
    node.endTurn();
    expect(done).toHaveLength(4);
  });
});
