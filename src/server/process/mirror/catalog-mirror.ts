// Publishes the catalog to a mirror. Nothing in the node waits for it.
//
// Every node with the option publishes every version that it sees, and the mirror keeps the first copy. So no leader is needed, and
// versions that wait for a mirror survive the loss of a node.
import type { Routes } from "../../../protocols/http/index";
import { errorText } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import type { Catalog, RouteEngine } from "../../../database/routing/index";
import { KEPT_VERSIONS } from "./mirror-store";
import type { MirrorStore } from "./mirror-store";

export interface CatalogMirrorOptions {
  readonly open: () => Promise<MirrorStore>;
  /** For the log. It has no password. */
  readonly name: string;
  readonly engine: RouteEngine;
  readonly describer: { readonly all: Routes; ofCatalog(catalog: Catalog): object };
  readonly logger: Logger;
}

const CHECK_MS = 1000;
/** A mirror that has lost its data is filled again after this time. */
const REPEAT_MS = 60_000;

export class CatalogMirror {
  /** The latest version that the mirror has from this node; 0 if it has none. */
  publishedVersion = 0;
  failuresTotal = 0;
  private store: MirrorStore | undefined;
  private readonly unpublished: Catalog[] = [];
  private published = { json: "", repeatedMs: 0 };
  private isFailing = false;
  private isBusy = false;
  private isStopped = false;
  private readonly timer = setInterval(() => this.check(), CHECK_MS).unref();
  private readonly unwatch: () => void;

  /** Create it before the node starts, so that it sees the first versions. */
  constructor(private readonly options: CatalogMirrorOptions) {
    const { engine } = options;
    const note = (): void => {
      if (this.unpublished.push(engine.catalog) > KEPT_VERSIONS) this.unpublished.shift();
    };
    this.unwatch = engine.watch({ changed: note, replaced: note });
    note();
  }

  /** Does not wait for the mirror. */
  stop(): void {
    this.isStopped = true;
    clearInterval(this.timer);
    this.unwatch();
    this.store?.close().catch((error: unknown) => this.failed(error));
  }

  private check(): void {
    if (this.isBusy) return;
    this.isBusy = true;
    void this.publish()
      .catch((error: unknown) => this.failed(error))
      .finally(() => {
        this.isBusy = false;
      });
  }

  private async publish(): Promise<void> {
    const { describer, engine, logger, name, open } = this.options;
    const { unpublished } = this;
    const routes = describer.all;
    const { cluster_id: cluster, version, shards } = routes;
    // The cluster is not founded yet, or this node is cut off.
    if (cluster === "" || (shards[0]?.leader ?? null) === null) return;
    this.store ??= await open();
    const store = this.store;
    const isDue = performance.now() - this.published.repeatedMs > REPEAT_MS;
    if (isDue && unpublished.length === 0) unpublished.push(engine.catalog);
    for (let catalog = unpublished[0]; catalog !== undefined && !this.isStopped; catalog = unpublished[0]) {
      await store.addVersion({
        cluster,
        version: catalog.version,
        json: JSON.stringify(describer.ofCatalog(catalog)),
      });
      if (unpublished[0] === catalog) unpublished.shift();
      this.publishedVersion = catalog.version;
    }
    // Without the lag of replicas and the name of the author, all nodes write the same, and seldom.
    const json = JSON.stringify({
      ...routes,
      shards: shards.map((shard) => ({ ...shard, current_replicas: [] })),
      served_by: "",
    });
    if (this.isStopped) return;
    if (isDue || this.isFailing || json !== this.published.json) {
      await store.setRoutes({ cluster, version, json });
      this.published = { json, repeatedMs: isDue ? performance.now() : this.published.repeatedMs };
    }
    if (this.isFailing) logger.info({ mirror: name }, "the catalog mirror is current again");
    this.isFailing = false;
  }

  private failed(error: unknown): void {
    const { logger, name } = this.options;
    this.failuresTotal++;
    if (!this.isFailing && !this.isStopped)
      logger.warn(
        { mirror: name, problem: errorText(error) },
        "the catalog mirror cannot be written; it will catch up when it is back",
      );
    this.isFailing = true;
  }
}
