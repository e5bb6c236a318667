// Tests how the catalog is changed by the leader of group 1 and followed by all nodes.
import { ShardCatalog } from "../../../../../src/cluster/control/catalog/shard-catalog";
import { CatalogWriter } from "../../../../../src/cluster/control/catalog/catalog-writer";
import {
  FIRST_CATALOG,
  FIRST_ORDERED_ROUTE,
  RouteEngine,
  distribute,
  split,
  splitOrdered,
} from "../../../../../src/database/routing/index";
import type { CatalogChange, ShardGroup } from "../../../../../src/database/routing/index";
import { GROUP, KvNode } from "../../../database/kv/kv-node";

const GROUPS: readonly ShardGroup[] = [1, 2, 3].map((id) => ({ id, founders: [1], isRemoved: false }));

class CatalogNode extends KvNode {
  readonly engine = new RouteEngine();
  readonly writer = new CatalogWriter(this.evaluator, this.engine);
  readonly feed = feedOf(this, this.engine);

  /** Waits for the outcome of a change, while time passes. */
  async after<T>(outcome: Promise<T>): Promise<T> {
    let isDone = false;
    void outcome.finally(() => {
      isDone = true;
    });
    for (let step = 0; step < 20 && !isDone; step++) {
      pass(this);
      await Promise.resolve();
    }
    return outcome;
  }

  split(version: number, route: number, slot: number): Promise<string> {
    return this.writer.change(version, (catalog, now) => {
      const outcome = split(catalog, route, slot, now);
      return typeof outcome === "string" ? outcome : outcome.change;
    });
  }
}

function feedOf(node: KvNode, engine: RouteEngine): ShardCatalog {
  const { storage, scheduler } = node;
  const feed = new ShardCatalog({ storage, scheduler, group: GROUP, evaluator: node.evaluator }, engine);
  void feed.start();
  return feed;
}

function pass(node: KvNode): void {
  node.settle();
  node.scheduler.pass(200);
  node.loadAll();
}

test("changes name the version that they were made from", async () => {
  const node = new CatalogNode();
  expect(await node.after(node.split(1, 1, 5000))).toBe("changed");
  expect(node.engine.catalog.version).toBe(2);
  expect(node.engine.catalog.routes.map(({ end }) => end)).toEqual([5000, 16384]);
  expect(await node.after(node.split(1, 1, 6000))).toBe("stale");
  expect(await node.after(node.split(2, 1, 6000))).toBe("unknownRoute");
  expect(await node.after(node.split(2, 3, 6000))).toBe("changed");
  expect(node.engine.catalog.routes.map(({ end }) => end)).toEqual([5000, 6000, 16384]);
});

test("of two changes at the same time, one is refused", async () => {
  const node = new CatalogNode();
  const outcomes = Promise.all([node.split(1, 1, 5000), node.split(1, 1, 6000)]);
  expect(await node.after(outcomes)).toEqual(["changed", "stale"]);
});

test("a node that starts later reads the catalog, and one that missed many changes, too", async () => {
  const node = new CatalogNode();
  const late = new RouteEngine();
  const distributed = (): CatalogChange => distribute(node.engine.catalog, GROUPS, FIRST_CATALOG.ring);
  expect(await node.after(node.writer.change(1, distributed))).toBe("changed");
  feedOf(node, late);
  pass(node);
  expect(late.catalog).toEqual(node.engine.catalog);

  for (let version = 2; version < 300; version++) {
    const outcome = node.writer.change(version, (catalog) => ({
      ...distribute(catalog, GROUPS, catalog.ring),
      routes: [],
      deletedRoutes: [],
    }));
    expect(await node.after(outcome)).toBe("changed");
  }
  expect(late.catalog).toEqual(node.engine.catalog);
  const last = new RouteEngine();
  feedOf(node, last);
  pass(node);
  expect(last.catalog).toEqual(node.engine.catalog);
  expect(last.changesAfter(299)).toBeUndefined();
});

test("without leadership, changes are refused and the copy stays", async () => {
  const node = new CatalogNode();
  expect(await node.after(node.split(1, 1, 5000))).toBe("changed");
  const pending = node.split(2, 2, 100);
  node.endTurn();
  node.evaluator.leadership.following();
  expect(await pending).toBe("unknown");
  expect(await node.split(2, 2, 100)).toBe("notLeading");
  expect(await node.writer.timestamp()).toBeUndefined();
  expect(node.engine.catalog.version).toBe(2);
});

test("timestamps rise, also under a new leader whose clock is slow", async () => {
  const node = new CatalogNode();
  const first = await node.after(node.writer.timestamp());
  const second = await node.after(node.writer.timestamp());
  node.evaluator.leadership.following();
  node.clock.wall -= 60_000;
  node.lead(2);
  const third = await node.after(node.writer.timestamp());
  const order = [first, second, third].map((time) => BigInt(time!.ms) * 65536n + BigInt(time!.counter));
  expect(order).toEqual([...new Set(order)].sort((one, other) => (one < other ? -1 : 1)));
});

test("a stopped feed leaves the storage alone", async () => {
  const node = new CatalogNode();
  const engine = new RouteEngine();
  const feed = feedOf(node, engine);
  feed.stop();
  expect(await node.after(node.split(1, 1, 5000))).toBe("changed");
  expect(engine.catalog.version).toBe(1);
});

test("a node that reads the whole catalog finds the routes of ordered keys, also with the longest split key", async () => {
  const node = new CatalogNode();
  const key = "k".repeat(64 * 1024);
  const split = node.writer.change(1, (catalog, now) => {
    const outcome = splitOrdered(catalog, FIRST_ORDERED_ROUTE.id, key, now);
    return typeof outcome === "string" ? outcome : outcome.change;
  });
  expect(await node.after(split)).toBe("changed");
  for (let version = 2; version < 260; version++) {
    const last = node.engine.catalog.routes.at(-1)!;
    expect(await node.after(node.split(version, last.id, version))).toBe("changed");
  }
  const late = new RouteEngine();
  let isReplaced = false;
  late.watch({
    changed: () => undefined,
    replaced: () => {
      isReplaced = true;
    },
  });
  feedOf(node, late);
  pass(node);
  pass(node);
  expect(isReplaced).toBe(true);
  expect(late.catalog).toEqual(node.engine.catalog);
  expect(late.catalog.orderedRoutes.map(({ start }) => start.length)).toEqual([0, key.length]);
});
