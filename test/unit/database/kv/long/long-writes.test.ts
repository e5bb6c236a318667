// Tests long writes, which take several turns. Committed reads continue meanwhile. Rows may be staged ahead of the
// header that names them, and a batch in fragments is applied as a whole or not at all. Lost leadership ends
// everything.
import { effectsNotProposed, effectsTooLarge, loaded } from "../../../../../src/database/kv/index";
import type { Session, Steps, notReady } from "../../../../../src/database/kv/index";
import { readPayloadHeader } from "../../../../../src/storage/engine/index";
import { put } from "../evaluated-rows";
import { GROUP, KvNode } from "../kv-node";

const KEY = "\x20k";

function committed(node: KvNode, key: string): string | null | typeof notReady {
  const value = node.evaluator.beginCommitted().get(key);
  node.evaluator.finish();
  return value;
}

function stored(node: KvNode, key: string): unknown {
  return node.storage.get(GROUP, key, "anywhere");
}

/** Runs turns, commits and loads until the write has ended. */
function run(node: KvNode, steps: (session: Session) => Steps): number[] {
  const sequences: number[] = [];
  node.evaluator.longWrites.run(steps, (sequence) => sequences.push(sequence));
  for (let turn = 0; turn < 1000 && sequences.length === 0; turn++) {
    node.settle();
    node.loadAll();
    node.scheduler.pass(1);
  }
  node.settle();
  return sequences;
}

test("a long write becomes visible all at once at its end, and committed reads continue meanwhile", () => {
  const node = new KvNode();
  put(node, KEY, "old");
  node.settle();
  const seen: unknown[] = [];
  let idle = 0;
  const [sequence] = run(node, function* (session) {
    session.put(KEY, "new");
    node.clock.monotonic += 10;
    yield "pause";
    seen.push(node.evaluator.busy, session.get(KEY), committed(node, KEY), stored(node, KEY));
    expect(() => node.evaluator.beginLatest()).toThrow("nothing else is evaluated");
    node.evaluator.whenIdle(() => idle++);
    node.clock.monotonic += 10;
    yield "pause";
    session.put("\x20other", "too");
  });
  expect(seen).toEqual([true, "new", "old", "old"]);
  expect(sequence).toBeGreaterThan(0);
  expect(idle).toBe(1);
  expect(node.evaluator.busy).toBe(false);
  expect([committed(node, KEY), stored(node, KEY), stored(node, "\x20other")]).toEqual(["new", "new", "too"]);
});

test("a view that shows a stage judges expiry at the time of its write, which may have deleted expired keys", () => {
  const node = new KvNode();
  put(node, KEY, "old");
  const times: number[] = [];
  node.evaluator.views.pin((view) => {
    times.push(view!.nowMs);
    view!.release();
  });
  node.clock.wall += 100;
  run(node, function* (session) {
    session.put(KEY, "staged");
    yield node.evaluator.longWrites.stage;
  });
  expect(times).toEqual([node.clock.wall]);
});

test("writes that were evaluated earlier in the same turn go into a batch of their own", () => {
  const node = new KvNode();
  const before = node.group.lastIndex;
  put(node, KEY, "first");
  run(node, function* (session) {
    expect(session.get(KEY)).toBe("first");
    session.put(KEY, "second");
  });
  expect(node.group.lastIndex).toBe(before + 2);
  expect(stored(node, KEY)).toBe("second");
});

test("a long write can read rows that are never in memory", () => {
  let inMemory = true;
  let asked = 0;
  const node = new KvNode({ isInMemory: () => (asked++, inMemory), hotRowsBytes: 0 });
  put(node, KEY, "value");
  node.settle();
  inMemory = false;
  node.evaluator.beginCommitted();
  let found: unknown;
  run(node, function* (session) {
    // The row cache could answer a read of the key, but a scan always asks storage.
    const page = yield* loaded(() => session.scan("\x20", "\x21", { maxRows: 10, maxBytes: 1000 }));
    found = page.values;
    session.put("\x20done", "1");
  });
  expect(found).toEqual(["value"]);
  expect(asked).toBeGreaterThan(0);
  expect(stored(node, "\x20done")).toBe("1");
});

test("staged rows are applied ahead in entries of their own, and back-pressure limits the bytes that are not applied", () => {
  const node = new KvNode({ maxInFlightBytes: 3 << 20 });
  const value = "x".repeat(64 << 10);
  const before = node.group.lastIndex;
  let mostInFlight = 0;
  run(node, function* (session) {
    for (let i = 0; i < 160; i++) {
      session.put(`\x20${String(i).padStart(4, "0")}`, value);
      mostInFlight = Math.max(mostInFlight, node.evaluator.backpressure.inFlightBytes);
      yield "stage";
    }
    expect(stored(node, "\x200000")).toBe(value);
    session.put(KEY, "names them");
  });
  expect(node.group.lastIndex - before).toBeGreaterThan(8);
  expect(mostInFlight).toBeLessThan(5 << 20);
  expect([stored(node, "\x200159"), stored(node, KEY)]).toEqual([value, "names them"]);
});

test.each([0, 1, 2, 3, 4, 5])(
  "a batch in five fragments is applied as a whole, or not at all if its term ends after %i of them",
  (kept) => {
    const node = new KvNode({ maxEntryBytes: 1000, maxInFlightBytes: 1 << 30 });
    put(node, KEY, "old");
    node.settle();
    const before = node.group.lastIndex;
    const session = node.evaluator.beginLatest();
    session.put(KEY, "new");
    for (let i = 0; i < 5; i++) session.put(`\x20part${i}`, "y".repeat(900));
    node.evaluator.finish();
    node.endTurn();
    expect(node.group.lastIndex).toBe(before + 5);
    expect(readPayloadHeader(node.group.payloads.get(before + 5)!).flags).toBe(3);

    node.commit(before + kept);
    node.apply();
    const whole = kept === 5;
    expect(stored(node, KEY)).toBe(whole ? "new" : "old");
    node.evaluator.leadership.following();
    node.group.cut(before + kept + 1);
    node.lead(2);
    expect([stored(node, KEY), stored(node, "\x20part4")]).toEqual(
      whole ? ["new", "y".repeat(900)] : ["old", null],
    );
    expect(committed(node, KEY)).toBe(whole ? "new" : "old");
    put(node, KEY, "later");
    node.settle();
    expect(stored(node, KEY)).toBe("later");
  },
);

test("a long write that loses leadership counts as not proposed and leaves nothing visible", () => {
  for (const inStage of [false, true]) {
    const node = new KvNode();
    put(node, KEY, "old");
    node.settle();
    const sequences: number[] = [];
    let idle = 0;
    let closed = false;
    node.evaluator.longWrites.run(
      function* (session) {
        try {
          session.put("\x20row", "z".repeat(1 << 20));
          node.clock.monotonic += 10;
          if (inStage) node.group.refuses = true;
          yield inStage ? "stage" : "pause";
          throw new Error("it goes on after its end");
        } finally {
          closed = true;
        }
      },
      (sequence) => sequences.push(sequence),
    );
    if (!inStage) {
      node.evaluator.whenIdle(() => idle++);
      node.evaluator.leadership.following();
    }
    node.scheduler.pass(1);
    expect({ sequences, idle, closed }).toEqual({
      sequences: [effectsNotProposed],
      idle: inStage ? 0 : 1,
      closed: true,
    });
    node.group.refuses = false;
    node.group.cut(node.group.lastIndex + 1);
    node.lead(2);
    expect(committed(node, KEY)).toBe("old");
    expect(node.evaluator.busy).toBe(false);
    put(node, KEY, "new");
    node.settle();
    expect(stored(node, KEY)).toBe("new");
  }
});

test("a long write whose effects exceed the limit is refused and leaves nothing behind", () => {
  const node = new KvNode({ maxEffectsBytes: 1 << 20 });
  let steps = 0;
  const [sequence] = run(node, function* (session) {
    for (; steps < 100; steps++) {
      session.put(`\x20${steps}`, "x".repeat(100_000));
      yield "pause";
    }
  });
  expect(sequence).toBe(effectsTooLarge);
  expect(steps).toBeLessThan(20);
  expect(stored(node, "\x200")).toBe(null);
});

test("a pinned view that is requested during a long write shows none of it and judges expiry by its clock", () => {
  const node = new KvNode();
  put(node, KEY, "old");
  node.settle();
  const views: [number, unknown][] = [];
  const began = node.clock.wall;
  run(node, function* (session) {
    session.put(KEY, "new");
    node.clock.wall += 5000;
    yield (resume) => {
      node.evaluator.views.pin((view) => {
        view!.scan("\x20", "\x21", { maxRows: 9, maxBytes: 999 }, (page) => {
          views.push([view!.nowMs - began, page.values]);
          view!.release();
          resume();
        });
      });
    };
  });
  expect(views).toEqual([[0, ["old"]]]);
});

test("commands that have waited go on before the next long write of a pipeline", () => {
  const node = new KvNode();
  const order: string[] = [];
  const write = (name: string) =>
    function* (session: Session): Steps {
      order.push(name);
      session.put(KEY, name);
      node.clock.monotonic += 10;
      yield "pause";
    };
  const { longWrites } = node.evaluator;
  longWrites.run(write("first"), () => longWrites.run(write("second"), () => order.push("end")));
  node.evaluator.whenIdle(() => order.push(node.evaluator.busy ? "still held" : "other"));
  for (let turn = 0; turn < 10; turn++) {
    node.settle();
    node.scheduler.pass(1);
  }
  expect(order).toEqual(["first", "other", "second", "end"]);
});
