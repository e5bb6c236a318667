// One watcher of the catalog. Only the version that was sent last is kept for it, so a slow client costs no memory: when it can take more,
// it gets the changes since then, or the whole catalog if they are no longer known.
import {
  CATALOG_PROTOCOL,
  MAX_BATCH_SIZE,
  UNKNOWN_SPACE,
  mutationsOf,
  refused,
  snapshotEvent,
  spaceOf,
} from "../../cluster/control/index";
import type { CatalogEvent, Distribution, KeySpace, WatchRequest } from "../../cluster/control/index";
import type { RouteEngine } from "../../database/routing/index";
import type { Answer } from "../../cluster/peers/index";

export interface CatalogStreamOptions extends Pick<WatchRequest, "afterVersion" | "maxBatchSize"> {
  readonly routes: RouteEngine;
  readonly space: KeySpace;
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
    const { routes, space, send } = this.options;
    while (!this.isFull && this.sentVersion !== routes.catalog.version) {
      const event = this.nextDelta() ?? snapshotEvent(routes.catalog, space);
      this.sentVersion = "delta" in event ? event.delta.version : event.snapshot.version;
      this.isFull = !send(event);
    }
  }

  /** As many changes as fit into a delta. Undefined if the next one is too large, or no longer known. */
  private nextDelta(): CatalogEvent | undefined {
    const { routes, space } = this.options;
    const previousVersion = this.sentVersion;
    let version = previousVersion;
    const mutations: object[] = [];
    for (const change of routes.changesAfter(previousVersion) ?? []) {
      const further = mutationsOf(change, space);
      if (mutations.length + further.length > this.maxBatchSize) break;
      mutations.push(...further);
      version++;
    }
    return version === previousVersion ? undefined : { delta: { previousVersion, version, mutations } };
  }
}

/** Begins to send events. `send` returns false if the client can take no more until the stream's `resume`. */
export function watchCatalog(
  { catalog: { routes } }: Distribution,
  { protocolVersion, afterVersion, maxBatchSize, keySpace }: WatchRequest,
  send: (event: CatalogEvent) => boolean,
): Answer<CatalogStream> {
  if (protocolVersion !== 0 && protocolVersion !== CATALOG_PROTOCOL) {
    return refused("INVALID_ARGUMENT", `The protocol version must be ${CATALOG_PROTOCOL}.`);
  }
  const space = spaceOf(keySpace);
  if (space === undefined) return UNKNOWN_SPACE;
  const { version } = routes.catalog;
  if (afterVersion > version) {
    return refused("OUT_OF_RANGE", `The catalog of this node has version ${version}. Try again soon.`);
  }
  return { value: new CatalogStream({ routes, space, afterVersion, maxBatchSize, send }) };
}
