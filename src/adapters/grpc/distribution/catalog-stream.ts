// One watcher of the catalog. Only the version that was sent last is kept for it, so a slow client costs no memory: when it can take more,
// it gets the changes since then, or the whole catalog if they are no longer known.
import type { CatalogChange, RouteEngine } from "../../../routing/index";
import { MAX_BATCH_SIZE, deltaEvent, snapshotEvent } from "../../../peers/index";
import type { CatalogEvent, WatchRequest } from "../../../peers/index";

export interface CatalogStreamOptions extends Pick<WatchRequest, "afterVersion" | "maxBatchSize"> {
  readonly routes: RouteEngine;
  /** Returns false if the stream can take no more until `resume`. */
  readonly send: (event: CatalogEvent) => boolean;
}

export class CatalogStream {
  private sentVersion: number;
  private readonly maxBatchSize: number;
  private isFull = false;
  private readonly endWatch: () => void;

  constructor(private readonly options: CatalogStreamOptions) {
    this.sentVersion = options.afterVersion;
    this.maxBatchSize = Math.min(options.maxBatchSize || MAX_BATCH_SIZE, MAX_BATCH_SIZE);
    const news = (): void => this.flow();
    this.endWatch = options.routes.watch({ changed: news, replaced: news });
    this.flow();
  }

  /** The client can take more. */
  resume(): void {
    this.isFull = false;
    this.flow();
  }

  end(): void {
    this.endWatch();
  }

  private flow(): void {
    const { routes, send } = this.options;
    while (!this.isFull && this.sentVersion !== routes.catalog.version) {
      const changes = this.nextChanges(routes.changesAfter(this.sentVersion) ?? []);
      const event = changes.length === 0 ? snapshotEvent(routes.catalog) : deltaEvent(changes);
      this.sentVersion = changes.length === 0 ? routes.catalog.version : this.sentVersion + changes.length;
      this.isFull = !send(event);
    }
  }

  /** As many changes as fit into a delta. */
  private nextChanges(changes: readonly CatalogChange[]): readonly CatalogChange[] {
    let count = 0;
    let mutations = 0;
    for (const { routes, deletedRoutes } of changes) {
      mutations += routes.length + deletedRoutes.length;
      if (mutations > this.maxBatchSize) break;
      count++;
    }
    return changes.slice(0, count);
  }
}
