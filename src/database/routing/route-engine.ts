// A node's copy of the catalog. It answers which group owns a slot, in constant time, and tells others of changes.
//
// It is fed with changes in order. If one is missing, it needs the whole catalog. A copy may be old: the group itself knows what it owns.
import { SLOT_COUNT, assert } from "../../base/primitives/index";
import { FIRST_CATALOG, changed } from "./catalog";
import type { Catalog, CatalogChange } from "./catalog";

export interface RouteWatcher {
  changed(change: CatalogChange): void;
  /** Changes are missing. */
  replaced(catalog: Catalog): void;
}

/** Recent changes are kept for watchers that come later. Older ones get the whole catalog. */
const KEPT_CHANGES = 256;
const KEPT_ROUTES = 2 * SLOT_COUNT;

export class RouteEngine {
  private present: Catalog = FIRST_CATALOG;
  private readonly owners = new Uint32Array(SLOT_COUNT);
  private readonly watchers = new Set<RouteWatcher>();
  private recent: CatalogChange[] = [];
  private recentRoutes = 0;

  constructor() {
    this.index();
  }

  get catalog(): Catalog {
    return this.present;
  }

  groupOf(slot: number): number {
    return this.owners[slot]!;
  }

  /** Takes the next change. */
  change(change: CatalogChange): void {
    this.present = changed(this.present, change);
    this.index();
    this.recent.push(change);
    this.recentRoutes += sizeOf(change);
    while (this.recent.length > KEPT_CHANGES || this.recentRoutes > KEPT_ROUTES) {
      this.recentRoutes -= sizeOf(this.recent.shift()!);
    }
    for (const watcher of this.watchers) watcher.changed(change);
  }

  /** Takes a whole catalog, because changes are missing. */
  replace(catalog: Catalog): void {
    assert(catalog.version > this.present.version, "the catalog does not go back");
    this.present = catalog;
    this.index();
    this.recent = [];
    this.recentRoutes = 0;
    for (const watcher of this.watchers) watcher.replaced(catalog);
  }

  /** The changes after `version`; undefined if they are no longer known, or if that version does not exist yet. */
  changesAfter(version: number): readonly CatalogChange[] | undefined {
    if (version === this.present.version) return [];
    const first = this.recent.findIndex(({ previousVersion }) => previousVersion === version);
    return first < 0 ? undefined : this.recent.slice(first);
  }

  /** The oldest version for which `changesAfter` has an answer. */
  get oldestVersion(): number {
    return this.recent[0]?.previousVersion ?? this.present.version;
  }

  /** Returns a function that ends the watch. */
  watch(watcher: RouteWatcher): () => void {
    this.watchers.add(watcher);
    return () => void this.watchers.delete(watcher);
  }

  private index(): void {
    for (const { start, end, group } of this.present.routes) this.owners.fill(group, start, end);
  }
}

function sizeOf({ routes, deletedRoutes, orderedRoutes, deletedOrderedRoutes }: CatalogChange): number {
  return routes.length + deletedRoutes.length + orderedRoutes.length + deletedOrderedRoutes.length;
}
