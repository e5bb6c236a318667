// The catalog on one node: its copy, and the means to change it.
import type { Scheduler } from "../../base/index";
import type { Evaluator } from "../../kv/index";
import type { Storage } from "../../storage/index";
import { RouteEngine } from "../../routing/index";
import { CatalogFeed } from "./catalog-feed";
import { HEAD_KEY, versionOf } from "./catalog-rows";
import { CatalogWriter } from "./catalog-writer";

export interface ShardCatalogOptions {
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  /** The group that stores the catalog, and its evaluator on this node. */
  readonly group: number;
  readonly evaluator: Evaluator;
  /** Whether the cluster's level allows the rows of `shard-facts.ts`. */
  readonly keepsFacts?: () => boolean;
}

export class ShardCatalog {
  readonly routes = new RouteEngine();
  readonly writer: CatalogWriter;
  private readonly feed: CatalogFeed;

  constructor(private readonly options: ShardCatalogOptions) {
    const { storage, scheduler, group, evaluator } = options;
    this.writer = new CatalogWriter(evaluator, this.routes, options.keepsFacts);
    this.feed = new CatalogFeed({ storage, scheduler, group, engine: this.routes });
  }

  /** Resolves when the copy shows all changes that this node had applied. */
  start(): Promise<void> {
    return new Promise((resolve) => this.feed.start(resolve));
  }

  /** Whether this node's copy is at least as new as this entry of group 1. */
  reaches(index: number): boolean {
    return this.feed.reaches(index);
  }

  /** On the leader of group 1: whether the copy shows every change, also those that are not committed yet. */
  get isCurrent(): boolean {
    const { storage, group } = this.options;
    const head = storage.get(group, HEAD_KEY, "anywhere");
    const stored = typeof head === "string" ? versionOf(head) : 0;
    return Math.max(stored, this.writer.evaluatedVersion) <= this.routes.catalog.version;
  }

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.feed.stop();
  }
}
