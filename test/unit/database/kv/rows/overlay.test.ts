// Tests the overlay and the row cache. Each test covers one way in which a row in memory could have contradicted the
// log.
import { prefixEnd } from "../../../../../src/base/primitives/index";
import type { ByteString } from "../../../../../src/base/primitives/index";
import { notReady } from "../../../../../src/database/kv/index";
import type { Evaluator, Session } from "../../../../../src/database/kv/index";
import {
  Space,
  ValueEncoding,
  ValueType,
  databaseRange,
  elementPrefix,
  versionBytes,
} from "../../../../../src/storage/engine/index";
import { Batch } from "../../../../../src/database/kv/batches/batch";
import { Overlay } from "../../../../../src/database/kv/rows/overlay";
import { RowCache } from "../../../../../src/database/kv/rows/row-cache";
import { rowsOf } from "../../../../support/rows-of";
import { KvNode } from "../kv-node";

const PREFIX = elementPrefix(0, "k", versionBytes(1, 1));
const END = prefixEnd(PREFIX)!;
const KEY = PREFIX + "field";

function begin(evaluator: Evaluator, committed: boolean, attempt: number): Session {
  return committed ? evaluator.beginCommitted(attempt) : evaluator.beginLatest(attempt);
}

function get(node: KvNode, key: ByteString, committed: boolean): ByteString | null {
  const value = begin(node.evaluator, committed, 3).get(key);
  if (value === notReady) throw new Error("a read that may block is answered");
  node.evaluator.finish();
  return value;
}

function write(node: KvNode, ...writes: ((node: KvNode) => void)[]): void {
  node.evaluator.beginLatest();
  for (const one of writes) one(node);
  node.evaluator.finish();
}

const put =
  (key: ByteString, value: ByteString) =>
  ({ evaluator }: KvNode): void =>
    evaluator.session.put(key, value);

const removeRange =
  (lower: ByteString, upper: ByteString) =>
  ({ evaluator }: KvNode): void =>
    evaluator.session.deleteRange(lower, upper);

const putHeader =
  (database: number, userKey: ByteString, rest: ByteString) =>
  ({ evaluator: { session } }: KvNode): void =>
    session.putHeader(database, userKey, {
      type: ValueType.string,
      encoding: ValueEncoding.inline,
      expiryMs: 0,
      ...session.newVersion(),
      length: rest.length,
      rest,
    });

function header(node: KvNode, userKey: ByteString, committed: boolean): ByteString | null {
  const found = begin(node.evaluator, committed, 3).header(0, userKey);
  if (found === notReady) throw new Error("a read that may block is answered");
  node.evaluator.finish();
  return found === null ? null : found.rest;
}

/** With hotRowsBytes 0 every applied batch ages the rows in memory. After two batches, unused rows are forgotten. */
function forget(node: KvNode): void {
  for (const other of ["x", "y", "z"]) {
    write(node, put(`\x20${other}`, "1"));
    expect(get(node, `\x20${other}`, false)).toBe("1");
    node.settle();
  }
}

test("a row that a committed read loads does not hide a range deletion that is not applied", () => {
  const node = new KvNode({ hotRowsBytes: 0 });
  write(node, put(KEY, "old"));
  node.settle();
  forget(node);
  write(node, removeRange(PREFIX, END));
  node.endTurn();
  expect(get(node, KEY, false)).toBe(null);
  expect(get(node, KEY, true)).toBe("old");
  expect(get(node, KEY, false)).toBe(null);
});

test("an applied range deletion removes the old row but keeps a newer, uncommitted one", () => {
  const node = new KvNode();
  write(node, put(KEY, "old"));
  node.settle();
  expect(get(node, KEY, false)).toBe("old");
  write(node, removeRange(PREFIX, END));
  node.endTurn();
  const deletion = node.group.lastIndex;
  write(node, put(KEY, "new"));
  node.endTurn();
  expect(get(node, KEY, false)).toBe("new");
  node.commit(deletion);
  node.apply();
  expect(get(node, KEY, true)).toBe(null);
  expect(get(node, KEY, false)).toBe("new");
});

test("an applied range deletion removes the old header but keeps a newer, uncommitted one", () => {
  const node = new KvNode();
  write(node, putHeader(0, "k", "old"));
  node.settle();
  expect(header(node, "k", false)).toBe("old");
  const { lower, upper } = databaseRange(Space.header, 0);
  write(node, removeRange(lower, upper));
  node.endTurn();
  const deletion = node.group.lastIndex;
  write(node, putHeader(0, "k", "new"));
  node.endTurn();
  expect(header(node, "k", false)).toBe("new");
  node.commit(deletion);
  node.apply();
  expect(header(node, "k", true)).toBe(null);
  expect(header(node, "k", false)).toBe("new");
});

test("an applied range deletion keeps a newer header whose old version is in the older generation", () => {
  const node = new KvNode({ hotRowsBytes: 600 });
  write(node, putHeader(0, "k", "old"));
  node.settle();
  expect(header(node, "k", false)).toBe("old");
  // Fill the young generation until "k" is in the old one.
  for (const other of ["x", "y"]) {
    write(node, putHeader(1, other, "1"));
    expect(node.evaluator.beginLatest().header(1, other)).not.toBe(null);
  }
  node.settle();
  const { lower, upper } = databaseRange(Space.header, 0);
  write(node, removeRange(lower, upper));
  node.endTurn();
  const deletion = node.group.lastIndex;
  write(node, putHeader(0, "k", "new"));
  node.endTurn();
  node.commitAll();
  // The row is indexed only now, after its batch was committed.
  expect(header(node, "k", false)).toBe("new");
  node.storage.stepApply(1);
  node.storage.deliver();
  expect(node.appliedIndex).toBe(deletion);
  expect(header(node, "k", false)).toBe("new");
});

describe("a load that was overtaken", () => {
  class LoadingNode extends KvNode {
    inMemory = true;
    report: (() => void) | undefined;

    constructor() {
      super({ hotRowsBytes: 0, isInMemory: () => this.inMemory });
      write(this, put(KEY, "old"));
      this.settle();
      forget(this);
      // A load reads its rows immediately but reports them only when the test says so.
      const { storage } = this;
      storage.loadMany = (group, keys, done) => {
        const values = rowsOf(storage, group, keys, "anywhere").map((value) => value as ByteString | null);
        this.report = () => done(values);
      };
    }

    /** Reads KEY while it is only on disk. */
    load(committed: boolean): void {
      this.inMemory = false;
      expect(begin(this.evaluator, committed, 0).get(KEY)).toBe(notReady);
      this.evaluator.loadThen(() => undefined);
      this.endTurn();
      this.inMemory = true;
    }

    /** Applies all batches and lets the cache forget it before the load reports. */
    overtake(): void {
      this.settle();
      forget(this);
      this.report!();
    }
  }

  test("a put during a load wins over the loaded value", () => {
    const node = new LoadingNode();
    node.load(false);
    write(node, put(KEY, "new"));
    node.settle();
    node.report!();
    expect(get(node, KEY, false)).toBe("new");
  });

  test("a put during a load wins even if the cache has forgotten it since", () => {
    const node = new LoadingNode();
    node.load(false);
    write(node, put(KEY, "new"));
    node.overtake();
    expect(get(node, KEY, false)).toBe("new");
  });

  test("a put that was not applied when a committed read started a load wins over the loaded value", () => {
    const node = new LoadingNode();
    for (const key of [KEY, "\x20x", "\x20y"]) {
      write(node, put(key, "new"));
      node.endTurn();
    }
    node.load(true);
    // Apply one entry at a time, so that the put is forgotten and no later batch leaves a trace of it.
    while (node.committedIndex < node.group.lastIndex) {
      node.commit(node.committedIndex + 1);
      node.apply();
    }
    node.report!();
    expect(get(node, KEY, false)).toBe("new");
  });

  test("a range deletion during a load wins, although it leaves no row in memory", () => {
    const node = new LoadingNode();
    node.load(false);
    write(node, removeRange(PREFIX, END));
    expect(get(node, KEY, false)).toBe(null);
    node.settle();
    node.report!();
    expect(get(node, KEY, false)).toBe(null);
  });

  test("a value that was loaded before a change of leadership is not kept", () => {
    const node = new LoadingNode();
    node.load(false);
    write(node, put(KEY, "new"));
    node.endTurn();
    node.evaluator.leadership.following();
    node.lead(2);
    node.report!();
    expect(get(node, KEY, false)).toBe("new");
  });

  test("a loaded value that nothing has overtaken is kept", () => {
    const node = new LoadingNode();
    node.load(false);
    node.report!();
    node.inMemory = false;
    expect(node.evaluator.beginLatest().get(KEY)).toBe("old");
  });
});

test("writes that nobody reads drop a full cache when they outnumber its rows", () => {
  const overlay = new Overlay(new RowCache(() => undefined), new Batch(1, 1024));
  const header = {
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs: 0,
    length: 1,
    rest: "v",
  };
  const write = (name: string, count: number): void => {
    const { open } = overlay;
    for (let at = 0; at < count; at++)
      open.putHeader(0, `${name}${at}`, { ...header, versionMs: 1, versionCounter: 1 });
    overlay.sealed(new Batch(open.sequence + 1, 1024));
    overlay.committedSequence = open.sequence;
    overlay.applied(open.sequence);
  };
  write("first", 5000);
  write("second", 5000);
  expect(overlay.cache.rows).toBe(10_000);
  overlay.cache.age();
  overlay.open.putHeader(0, "read", { ...header, versionMs: 1, versionCounter: 1 });
  overlay.indexAll();
  write("third", 5000);
  expect(overlay.cache.rows).toBe(15_001);
  write("fourth", 5000);
  expect(overlay.cache.rows).toBe(20_001);
  write("fifth", 5000);
  expect(overlay.cache.rows).toBe(0);

  // New rows take the memory of the dropped ones.
  const { heldBytes } = overlay.cache;
  write("sixth", 5000);
  expect(overlay.cache.rows).toBe(5000);
  expect(overlay.cache.heldBytes - heldBytes).toBeLessThan(5000 * 32);
  const row = (key: string) => overlay.header(0, key, true);
  expect(["first0", "fourth4999", "sixth4999"].map((key) => row(key)?.rest)).toEqual([
    undefined,
    undefined,
    "v",
  ]);
});
