// Tests the evaluator: batches and their limits, the results of `finish`, congestion, changes of leadership, and expiry
// while the clock jumps.
import { prefixEnd } from "../../../../src/base/primitives/index";
import { effectsNotProposed, effectsTooLarge, notReady } from "../../../../src/database/kv/index";
import { Batch } from "../../../../src/database/kv/batches/batch";
import { Overlay } from "../../../../src/database/kv/rows/overlay";
import { RowCache } from "../../../../src/database/kv/rows/row-cache";
import { Space, databaseRange, readPayloadHeader } from "../../../../src/storage/engine/index";
import { MAX_PAYLOAD_BYTES } from "../../../../src/storage/engine/payload";
import { put, setHeader } from "./evaluated-rows";
import { GROUP, KvNode } from "./kv-node";

const KEY = "\x20k";

describe("batches", () => {
  test("the writes of one turn share a log entry, which carries their clock and term", () => {
    const node = new KvNode();
    const before = node.group.lastIndex;
    put(node, KEY, "1");
    put(node, KEY, "2");
    node.evaluator.beginLatest().put(KEY, "3");
    node.evaluator.abandon();
    node.settle();
    expect(node.group.lastIndex).toBe(before + 1);
    const header = readPayloadHeader(node.group.payloads.get(before + 1)!);
    expect(header).toMatchObject({ term: 1, operationCount: 2, hlcMs: node.clock.wall, flags: 0 });
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("2");
  });

  test("while the log is busy, the writes of several turns share a batch, which is sealed when the log is free", () => {
    const node = new KvNode();
    const before = node.group.lastIndex;
    node.group.logIsBusy = true;
    for (const value of ["1", "2", "3"]) {
      put(node, KEY, value);
      node.endTurn();
    }
    expect(node.group.lastIndex).toBe(before);
    node.group.logIsBusy = false;
    node.evaluator.leadership.logSynced();
    expect(node.group.lastIndex).toBe(before + 1);
    expect(readPayloadHeader(node.group.payloads.get(before + 1)!).operationCount).toBe(3);
    // Once the log is free, every turn seals its own batch again.
    put(node, KEY, "4");
    node.endTurn();
    expect(node.group.lastIndex).toBe(before + 2);
    node.evaluator.leadership.logSynced();
    expect(node.group.lastIndex).toBe(before + 2);
  });

  test("while many operations wait for their commit, the open batch collects more until a commit, unless that takes long", () => {
    const node = new KvNode();
    const writeMany = (): void => {
      for (let at = 0; at < 128; at++) put(node, KEY, String(at));
      node.endTurn();
    };
    writeMany();
    const first = node.group.lastIndex;
    for (const value of ["1", "2"]) {
      put(node, KEY, value);
      node.endTurn();
    }
    expect(node.group.lastIndex).toBe(first);
    node.commit(first);
    node.endTurn();
    expect(node.group.lastIndex).toBe(first + 1);
    expect(readPayloadHeader(node.group.payloads.get(first + 1)!).operationCount).toBe(2);
    // Few operations wait now, so batches do not.
    put(node, KEY, "3");
    node.endTurn();
    expect(node.group.lastIndex).toBe(first + 2);
    // The network is slow: waiting for a commit would double the latency.
    writeMany();
    node.clock.monotonic += 50;
    put(node, KEY, "4");
    node.endTurn();
    expect(node.group.lastIndex).toBe(first + 4);
  });

  test.each([
    { sinceQuickMs: 1000, batches: 1 },
    { sinceQuickMs: 61_000, batches: 2 },
  ])(
    "$sinceQuickMs ms after a quick commit, and after a slow one, $batches small batches wait",
    ({ sinceQuickMs, batches }) => {
      const node = new KvNode();
      const write = (): number => {
        for (let at = 0; at < 4; at++) put(node, KEY, String(at));
        node.endTurn();
        return node.group.lastIndex;
      };
      node.commit(write());
      const slow = write();
      node.clock.monotonic += sinceQuickMs;
      node.commit(slow);
      write();
      expect(write()).toBe(slow + batches);
    },
  );

  test("a small batch is marked as awaited if at least four evaluations wait for each one that can proceed", () => {
    const node = new KvNode({ isInMemory: (key) => key !== "\x20absent" });
    const waiter = { released: (): void => undefined, lost: (): void => undefined };
    const write = (key: string): void => node.evaluator.waitFor(put(node, key, "v"), waiter);
    const seal = (writes: number, reads: number): boolean | undefined => {
      for (let at = 0; at < writes; at++) write(`\x20${at}`);
      for (let at = 0; at < reads; at++) {
        node.evaluator.beginCommitted().get(KEY);
        expect(node.evaluator.finish()).toBe(0);
      }
      node.settle();
      return node.group.isAwaited;
    };
    expect(seal(1, 0)).toBe(true);
    expect(seal(1, 1)).toBe(false);
    expect(seal(8, 2)).toBe(true);
    expect(seal(8, 3)).toBe(false);
    expect(seal(128, 0)).toBe(true);
    expect(seal(129, 0)).toBe(false);
    // Reads of uncommitted data wait, too.
    write(KEY);
    for (let at = 0; at < 10; at++) {
      node.evaluator.beginLatest().get(KEY);
      expect(node.evaluator.finish()).toBeGreaterThan(0);
    }
    node.settle();
    expect(node.group.isAwaited).toBe(true);
    // Reads of a pinned view can proceed, and so can a read that loads rows from the disk.
    write(KEY);
    node.evaluator.views.pin((view) => view!.release());
    node.settle();
    expect(node.group.isAwaited).toBe(false);
    write(KEY);
    expect(node.evaluator.beginCommitted().get("\x20absent")).toBe(notReady);
    node.evaluator.loadThen(() => undefined);
    node.settle();
    expect(node.group.isAwaited).toBe(false);
    // Nothing waits for this batch.
    put(node, KEY, "v");
    node.settle();
    expect(node.group.isAwaited).toBe(false);
    expect(seal(1, 0)).toBe(true);
  });

  test("a full batch is sealed even if the log is busy, and an open batch is dropped with the leadership", () => {
    const node = new KvNode({ maxBatchBytes: 1000 });
    const before = node.group.lastIndex;
    node.group.logIsBusy = true;
    put(node, KEY, "small");
    node.endTurn();
    put(node, KEY, "x".repeat(1000));
    expect(node.group.lastIndex).toBe(before + 1);
    put(node, KEY, "lost");
    node.endTurn();
    node.evaluator.leadership.following();
    node.group.logIsBusy = false;
    node.evaluator.leadership.logSynced();
    expect(node.group.lastIndex).toBe(before + 1);
    node.lead(node.group.term + 1);
    const leading = node.group.lastIndex;
    put(node, KEY, "kept");
    node.endTurn();
    expect(node.group.lastIndex).toBe(leading + 1);
    node.settle();
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("kept");
  });

  test("a turn without writes proposes nothing, unless it has to log its time", () => {
    const node = new KvNode();
    const before = node.group.lastIndex;
    node.evaluator.beginLatest().get(KEY);
    expect(node.evaluator.finish()).toBe(0);
    node.evaluator.beginLatest().put(KEY, "1");
    node.evaluator.abandon();
    node.settle();
    expect(node.group.lastIndex).toBe(before);
    node.clock.wall += 1000;
    node.evaluator.beginLatest().fixTime();
    expect(node.evaluator.finish()).toBeGreaterThan(0);
    node.clock.wall -= 5000;
    node.settle();
    expect(node.group.lastIndex).toBe(before + 1);
    expect(node.evaluator.hlc.nowMs()).toBe(node.clock.wall + 5000);
  });

  test("the clock values of entries rise even if the wall clock stands still or jumps back", () => {
    const node = new KvNode();
    const clocks: bigint[] = [];
    for (let i = 0; i < 20; i++) {
      put(node, KEY, String(i));
      node.settle();
      const { hlcMs, hlcCounter } = readPayloadHeader(node.group.payloads.get(node.group.lastIndex)!);
      clocks.push(BigInt(hlcMs) * 65536n + BigInt(hlcCounter));
      if (i % 3 === 0) node.clock.wall -= 1000;
    }
    for (let i = 1; i < clocks.length; i++) expect(clocks[i]! > clocks[i - 1]!).toBe(true);
  });

  test("the largest possible value fits into an entry behind an almost full batch", () => {
    const maxBatchBytes = 1024 * 1024;
    const node = new KvNode({ maxInFlightBytes: 1 << 30, maxBatchBytes });
    put(node, KEY, "x".repeat(900 * 1024));
    const largest = "y".repeat(16 * 1024 * 1024);
    expect(put(node, "\x20large", largest)).toBeGreaterThan(0);
    node.settle();
    for (const payload of node.group.payloads.values()) {
      expect(payload.length).toBeLessThanOrEqual(MAX_PAYLOAD_BYTES + maxBatchBytes);
    }
    expect(node.storage.get(GROUP, "\x20large", "anywhere")).toBe(largest);
  });

  test("a key that is too long for any row is never found and cannot be written, but may limit a scan", () => {
    const node = new KvNode();
    const tooLong = "\x20".padEnd(600_000, "k");
    put(node, KEY, "there");
    node.settle();
    const session = node.evaluator.beginLatest();
    expect(session.get(tooLong)).toBeNull();
    expect(session.header(0, tooLong)).toBeNull();
    session.delete(tooLong);
    const page = session.scan("\x20", `${tooLong}k`, { maxRows: 10, maxBytes: 1000 });
    expect(page).toMatchObject({ keys: [KEY], next: undefined });
    expect(session.scan(tooLong, `${tooLong}k`, { maxRows: 10, maxBytes: 1000 })).toMatchObject({ keys: [] });
    session.put(tooLong, "v");
    expect(node.evaluator.finish()).toBe(effectsTooLarge);
    node.settle();
  });

  test("an evaluation whose effects exceed the limit is refused and leaves nothing behind", () => {
    const node = new KvNode({ maxEffectsBytes: 16 << 20 });
    put(node, KEY, "kept");
    const session = node.evaluator.beginLatest();
    session.put(KEY, "lost");
    for (let i = 0; i < 17; i++) session.put(`\x20${i}`, "x".repeat(1 << 20));
    session.bulk.flushDatabases([0]);
    expect(session.get(KEY)).toBe("lost");
    expect(node.evaluator.finish()).toBe(effectsTooLarge);
    expect(node.evaluator.beginLatest().get(KEY)).toBe("kept");
    expect(node.evaluator.session.database(0)).toBe(0);
    node.evaluator.finish();
    node.settle();
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("kept");
    expect(node.storage.get(GROUP, "\x200", "anywhere")).toBe(null);
  });

  test.each([
    ["10,000 small batches", 10_000, 10, 5 << 20],
    ["30 large batches", 30, 1 << 20, 12 << 20],
  ])("applied batches that nothing has read keep little memory: %s", (_, count, valueBytes, maxBytes) => {
    const overlay = new Overlay(new RowCache(() => undefined), new Batch(1, 1024));
    jest.spyOn(overlay.cache, "hasRoom", "get").mockReturnValue(false);
    let mostBytes = 0;
    for (let sequence = 1; sequence <= count; sequence++) {
      overlay.open.put(KEY, "x".repeat(valueBytes));
      overlay.sealed(new Batch(sequence + 1, 1024));
      overlay.committedSequence = sequence;
      overlay.applied(sequence);
      mostBytes = Math.max(mostBytes, overlay.backlogBytes);
    }
    expect(mostBytes).toBeGreaterThan(1 << 20);
    expect(mostBytes).toBeLessThan(maxBytes);
  });
});

describe("congestion", () => {
  test("congestion ends when the bytes that are not yet applied fall below half of the limit", () => {
    const node = new KvNode({ maxInFlightBytes: 3000 });
    const indexes = [0, 1, 2, 3].map((i) => {
      put(node, KEY, String(i).repeat(1000));
      node.endTurn();
      return node.group.lastIndex;
    });
    let relieved = 0;
    expect(node.evaluator.congested).toBe(true);
    node.evaluator.whenRelieved(() => relieved++);
    node.commitAll();
    expect(relieved).toBe(0);
    for (const index of indexes) {
      node.storage.stepApply(1);
      node.storage.deliver();
      expect(relieved).toBe(index >= indexes[2]! ? 1 : 0);
    }
    expect(node.evaluator.backpressure.inFlightBytes).toBe(0);
  });

  test("congestion ends with the leadership", () => {
    const node = new KvNode({ maxInFlightBytes: 1000 });
    put(node, KEY, "x".repeat(1000));
    node.endTurn();
    let relieved = 0;
    node.evaluator.whenRelieved(() => relieved++);
    node.evaluator.leadership.following();
    expect(relieved).toBe(1);
    expect(node.evaluator.congested).toBe(false);
  });
});

describe("leadership", () => {
  test("a refused proposal ends the evaluation as not proposed and makes the evaluator unavailable", () => {
    const node = new KvNode({ maxBatchBytes: 100 });
    node.group.refuses = true;
    expect(put(node, KEY, "x".repeat(200))).toBe(effectsNotProposed);
    expect(node.evaluator.available).toBe(false);
  });

  test("a new term shows the entries that survived in the log and none that were cut", () => {
    const node = new KvNode();
    put(node, KEY, "survives");
    node.endTurn();
    const kept = node.group.lastIndex;
    put(node, KEY, "is cut");
    node.evaluator.beginLatest().bulk.flushDatabases([0]);
    node.evaluator.finish();
    node.endTurn();
    node.evaluator.leadership.following();
    node.group.cut(kept + 1);
    node.lead(2);
    expect(node.evaluator.beginLatest().get(KEY)).toBe("survives");
    expect(node.evaluator.session.database(0)).toBe(0);
    expect(node.evaluator.finish()).toBe(0);
    expect(put(node, KEY, "goes on")).toBeGreaterThan(0);
    node.settle();
    expect(node.storage.get(GROUP, KEY, "anywhere")).toBe("goes on");
  });

  test("a new leader's clock continues above its predecessor's, even if its own wall clock is behind", () => {
    const node = new KvNode();
    node.clock.wall += 100_000;
    setHeader(node, "a", node.clock.wall + 50);
    node.settle();
    node.clock.wall += 60;
    node.evaluator.beginLatest().header(0, "a");
    node.evaluator.finish();
    node.settle();
    node.evaluator.leadership.following();
    node.clock.wall -= 200_000;
    node.lead(2);
    expect(node.evaluator.hlc.nowMs()).toBe(node.clock.wall + 200_000);
    expect(node.evaluator.beginCommitted().header(0, "a")).toBe(null);
    put(node, KEY, "1");
    node.settle();
  });
});

describe("expiry", () => {
  test("a committed read of an expired key is repeated in the latest view, which deletes the key", () => {
    const node = new KvNode();
    setHeader(node, "a", node.clock.wall + 10);
    node.settle();
    expect(node.evaluator.beginCommitted().header(0, "a")).toMatchObject({ rest: "v" });
    node.evaluator.finish();
    node.clock.wall += 10;
    const session = node.evaluator.beginCommitted();
    expect(session.header(0, "a")).toBe(notReady);
    expect(session.latestNeeded).toBe(true);
    node.evaluator.abandon();
    expect(node.evaluator.beginLatest().header(0, "a")).toBe(null);
    expect(node.evaluator.finish()).toBeGreaterThan(0);
    node.settle();
    node.clock.wall -= 1000;
    expect(node.evaluator.beginCommitted().header(0, "a")).toBe(null);
    const { lower, upper } = databaseRange(Space.header, 0);
    expect(node.storage.scan(GROUP, { lower, upper, maxRows: 9, maxBytes: 99 }, "anywhere")).toMatchObject({
      keys: [],
    });
  });
});

test("a paged scan over applied rows and rows that are not applied returns every row once, in both directions", () => {
  const node = new KvNode();
  const prefix = "\x20s";
  const expected: string[] = [];
  for (let i = 0; i < 50; i++) {
    const key = prefix + String.fromCharCode(i * 2);
    put(node, key, "stored");
    expected.push(key);
  }
  node.settle();
  for (let i = 0; i < 50; i += 5) {
    put(node, prefix + String.fromCharCode(i * 2 + 1), "not applied");
    expected.push(prefix + String.fromCharCode(i * 2 + 1));
  }
  expected.sort();
  for (const reverse of [false, true]) {
    const keys: string[] = [];
    let [lower, upper] = [prefix, prefixEnd(prefix)!];
    for (;;) {
      const page = node.evaluator
        .beginLatest()
        .scan(lower, upper, { maxRows: 7, maxBytes: 1 << 20, reverse });
      if (page === notReady) throw new Error("everything is in memory");
      keys.push(...page.keys);
      node.evaluator.finish();
      if (page.next === undefined) break;
      if (reverse) upper = page.next;
      else lower = page.next;
    }
    expect(reverse ? keys.reverse() : keys).toEqual(expected);
  }
});
