// The catalog on one node: its copy, and the means to change it.
import type { Evaluator } from "../../kv/index";
import { RouteEngine } from "../../routing/index";
import { CatalogFeed } from "./catalog-feed";
import type { CatalogFeedOptions } from "./catalog-feed";
import { HEAD_KEY, versionOf } from "./catalog-rows";
import { CatalogWriter } from "./catalog-writer";

export interface ShardCatalogOptions extends Omit<CatalogFeedOptions, "engine"> {
  /** That of the group which stores the catalog. */
  readonly evaluator: Evaluator;
  /** Whether the cluster's level allows the rows of `shard-facts.ts`. */
  readonly keepsFacts?: () => boolean;
}

export class ShardCatalog extends CatalogFeed {
  readonly writer: CatalogWriter;

  constructor(
    options: ShardCatalogOptions,
    readonly routes = new RouteEngine(),
  ) {
    super({ ...options, engine: routes });
    this.writer = new CatalogWriter(options.evaluator, routes, options.keepsFacts);
  }

  /** On the leader of group 1: whether the copy shows every change, also those that are not committed yet. */
  get isCurrent(): boolean {
    const { storage, group } = this.options;
    const head = storage.get(group, HEAD_KEY, "anywhere");
    const stored = typeof head === "string" ? versionOf(head) : 0;
    return Math.max(stored, this.writer.evaluatedVersion) <= this.routes.catalog.version;
  }
}
