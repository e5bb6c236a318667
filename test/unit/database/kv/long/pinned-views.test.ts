// Tests pinned views: when they are given, what they show, and at which time they judge expiry.
import type { PinnedView } from "../../../../../src/database/kv/index";
import { Space, databaseRange, userKeyOfHeader } from "../../../../../src/storage/engine/index";
import { put, setHeader } from "../evaluated-rows";
import { KvNode } from "../kv-node";

describe("pinned views", () => {
  function pin(node: KvNode): { view: PinnedView | undefined; given: boolean } {
    const pinned: { view: PinnedView | undefined; given: boolean } = { view: undefined, given: false };
    node.evaluator.views.pin((view) => {
      pinned.view = view;
      pinned.given = true;
    });
    return pinned;
  }

  function keysOf(node: KvNode, view: PinnedView): string[] {
    let keys: string[] = [];
    view.scan("\x20", "\x21", { maxRows: 100, maxBytes: 1 << 20 }, (page) => {
      keys = page.keys;
    });
    node.loadAll();
    return keys;
  }

  test("a pinned view is given once everything evaluated before it is applied, and shows nothing newer", () => {
    const node = new KvNode();
    put(node, "\x20a", "1");
    const pinned = pin(node);
    expect(pinned.given).toBe(false);
    node.endTurn();
    node.commitAll();
    expect(pinned.given).toBe(false);
    node.apply();
    put(node, "\x20b", "1");
    node.settle();
    expect(keysOf(node, pinned.view!)).toEqual(["\x20a"]);
    pinned.view!.release();
  });

  test("a pinned view that also shows a later batch judges expiry at the time of that batch", () => {
    const node = new KvNode();
    const calledMs = node.clock.wall;
    put(node, "\x20a", "1");
    const pinned = pin(node);
    node.endTurn();
    node.clock.wall += 100;
    put(node, "\x20b", "1");
    node.endTurn();
    node.clock.wall += 100;
    node.commitAll();
    put(node, "\x20c", "1");
    node.apply();
    expect(keysOf(node, pinned.view!)).toEqual(["\x20a", "\x20b"]);
    expect(pinned.view!.nowMs).toBe(calledMs + 100);
    pinned.view!.release();
  });

  test("a pinned view is given immediately if all batches are applied, and refused without leadership", () => {
    const node = new KvNode();
    put(node, "\x20a", "1");
    node.settle();
    const pinned = pin(node);
    expect(keysOf(node, pinned.view!)).toEqual(["\x20a"]);
    pinned.view!.release();
    put(node, "\x20b", "1");
    const waiting = pin(node);
    node.evaluator.leadership.following();
    expect(waiting).toEqual({ view: undefined, given: true });
    expect(pin(node)).toEqual({ view: undefined, given: true });
  });

  test("a pinned view counts the live keys of the database that it shows", () => {
    const node = new KvNode();
    setHeader(node, "a", 0);
    setHeader(node, "b", node.clock.wall + 10);
    node.settle();
    node.clock.wall += 10;
    const pinned = pin(node);
    let count = -1;
    pinned.view!.count({ space: Space.header, id: pinned.view!.database(0) }, ({ rows }) => {
      count = rows;
    });
    node.loadAll();
    expect(count).toBe(1);
    pinned.view!.release();
    node.evaluator.beginLatest().bulk.flushDatabases([0]);
    node.evaluator.finish();
    const flushed = pin(node);
    node.settle();
    expect(flushed.view!.database(0)).toBe(16);
    flushed.view!.count({ space: Space.header, id: flushed.view!.database(0) }, ({ rows }) => {
      count = rows;
    });
    node.loadAll();
    expect(count).toBe(0);
    flushed.view!.release();
  });

  test("a pinned view reads rows and database map from the same state, even if a later flush is committed", () => {
    const node = new KvNode();
    setHeader(node, "old", 0);
    const pinned = pin(node);
    node.endTurn();
    node.evaluator.beginLatest().bulk.flushDatabases([0]);
    node.evaluator.finish();
    setHeader(node, "new", 0);
    node.endTurn();
    node.commitAll();
    node.storage.stepApply(1);
    node.storage.deliver();
    const { lower, upper } = databaseRange(Space.header, pinned.view!.database(0));
    const keys: string[] = [];
    pinned.view!.scan(lower, upper, { maxRows: 9, maxBytes: 999 }, (page) => keys.push(...page.keys));
    node.loadAll();
    expect(keys.map(userKeyOfHeader)).toEqual(["old"]);
    pinned.view!.release();
  });

  test("a pinned view judges expiry at the time of its request, not at the time when it is given", () => {
    const node = new KvNode();
    setHeader(node, "a", node.clock.wall + 10);
    const pinned = pin(node);
    const askedMs = node.clock.wall;
    node.endTurn();
    // Another command now finds the key alive. The view will be given without the effects of that command, so it must
    // not judge at a later time.
    expect(node.evaluator.beginLatest().header(0, "a")).toMatchObject({ rest: "v" });
    node.evaluator.abandon();
    node.clock.wall += 10;
    node.commitAll();
    node.apply();
    expect(pinned.view!.nowMs).toBe(askedMs);
    pinned.view!.release();
  });

  test("the clock never falls behind a pinned view, so a key that expired for the view stays expired", () => {
    const node = new KvNode();
    setHeader(node, "a", node.clock.wall + 10);
    node.settle();
    node.clock.wall += 10;
    const pinned = pin(node);
    node.clock.wall -= 1000;
    node.evaluator.beginLatest().fixTime();
    node.evaluator.finish();
    node.settle();
    expect(node.evaluator.hlc.nowMs()).toBeGreaterThanOrEqual(pinned.view!.nowMs);
    expect(node.evaluator.beginLatest().header(0, "a")).toBe(null);
    pinned.view!.release();
  });
});
