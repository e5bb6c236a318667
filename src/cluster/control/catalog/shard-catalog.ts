// Keeps a node's copy of the catalog up to date. Every node has a replica of group 1, so it reads the changes there:
//
//   leader of group 1 ──change 7──▶ rows of group 1 ──applied on each node──▶ its RouteEngine
//
// Without a leader of group 1, the copy just stays as it is.
import { IDLE_POLL_MS, nextPoll } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import type { Evaluator } from "../../../database/kv/index";
import { RouteEngine } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { rowsBelow } from "../group-rows";
import {
  CATALOG_ROWS,
  CHANGE_ROWS_END,
  HEAD_KEY,
  changeKey,
  decodeCatalog,
  decodeChange,
  versionOf,
} from "./catalog-rows";
import { CatalogWriter } from "./catalog-writer";

export interface ShardCatalogOptions {
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  /** The group that stores the catalog, and its evaluator. */
  readonly group: number;
  readonly evaluator: Evaluator;
}

const REFRESH_MS = 200;
/** Far more than the rows of all slots and groups. A scan must have limits. */
const LIMITS = { maxRows: 1_000_000, maxBytes: 256 * 1024 * 1024 };

export class ShardCatalog {
  readonly writer: CatalogWriter;
  private readAtIndex = -1;
  private cancel: (() => void) | undefined;
  private isStopped = false;

  constructor(
    private readonly options: ShardCatalogOptions,
    readonly routes = new RouteEngine(),
  ) {
    this.writer = new CatalogWriter(options.evaluator, routes);
  }

  /** On the leader of group 1: whether the copy shows every change, also those that are not committed yet. */
  get isCurrent(): boolean {
    const { storage, group, evaluator } = this.options;
    const isRead = evaluator.committedIndex === this.readAtIndex;
    const head = isRead ? null : storage.get(group, HEAD_KEY, "anywhere");
    const stored = typeof head === "string" ? versionOf(head) : 0;
    return Math.max(stored, this.writer.evaluatedVersion) <= this.routes.catalog.version;
  }

  /** Follows the catalog from now on. Resolves when the copy shows all changes that this node had applied. */
  start(): Promise<void> {
    return new Promise((resolve) => this.refresh(resolve));
  }

  /** A standby calls this instead of `start`, and after each change. It has all groups, wherever its primary keeps them. */
  readUnplaced(): void {
    const { storage, group } = this.options;
    const stored = storedCatalog(storage);
    this.readAtIndex = storage.readApplied(group).index;
    if (stored !== undefined && stored.version > this.routes.catalog.version)
      this.routes.replace(unplaced(stored, storage.nodeId));
  }

  /** Whether the copy is at least as new as this entry of group 1. */
  reaches(index: number): boolean {
    return this.readAtIndex >= index;
  }

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
    this.cancel?.();
  }

  private refresh(done: () => void): void {
    const { storage, group } = this.options;
    const { index } = storage.readApplied(group);
    if (index === this.readAtIndex) return this.refreshed(index, done);
    const next = changeKey(this.routes.catalog.version + 1);
    storage.loadScan(group, { lower: next, upper: CHANGE_ROWS_END, ...LIMITS }, ({ keys, values }) => {
      if (this.isStopped) return;
      // Old changes are deleted.
      if (keys.length > 0 && keys[0] !== next) return this.readAll(index, done);
      for (const change of values) this.routes.change(decodeChange(change));
      this.refreshed(index, done);
    });
  }

  private readAll(index: number, done: () => void): void {
    const { storage, group } = this.options;
    storage.loadScan(group, { ...CATALOG_ROWS, ...LIMITS }, ({ keys, values }) => {
      if (this.isStopped) return;
      this.routes.replace(decodeCatalog(keys, values));
      this.refreshed(index, done);
    });
  }

  private refreshed(index: number, done: () => void): void {
    this.readAtIndex = index;
    this.cancel = nextPoll(
      this.options.scheduler,
      () => this.refresh(() => undefined),
      REFRESH_MS,
      IDLE_POLL_MS,
    );
    done();
  }
}

/** undefined for a cluster that has always had one shard. */
export function storedCatalog(storage: Storage): Catalog | undefined {
  const rows = [...rowsBelow(storage, metaKey(MetaField.catalog))];
  if (rows.length === 0) return undefined;
  return decodeCatalog(
    rows.map(([key]) => key),
    rows.map(([, value]) => value),
  );
}

/** The catalog of a node that has all groups alone. */
export function unplaced(catalog: Catalog, self: number): Catalog {
  return {
    ...catalog,
    groups: catalog.groups.map(({ id, isRemoved }) => ({ id, isRemoved, founders: [self] })),
  };
}
