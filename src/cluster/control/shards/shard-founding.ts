// Distributes the slots of a new node over several groups, as --shards demands.
//
// This happens before the first client can connect. So no key is in a group that does not own it.
import { BasaltError } from "../../../base/primitives/index";
import type { ServerConfig } from "../../../base/config/index";
import type { Logger } from "../../../base/observability/index";
import { FIRST_CATALOG, distribute, withRing } from "../../../database/routing/index";
import type { Catalog, CatalogChange, RingOptions } from "../../../database/routing/index";
import { existSharedRows } from "../catalog/shared-rows";
import type { ShardCatalog } from "../catalog/shard-catalog";
import { Space, notInMemory, spaceRange } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";

/** Throws a BasaltError if the directory does not fit --shards. */
export async function foundShards(
  config: Pick<ServerConfig, "shards" | "dataDir" | "nodeId"> & RingConfig,
  catalog: ShardCatalog,
  storage: Storage,
  logger: Logger,
): Promise<void> {
  await distributeFirst(config, catalog, storage, logger);
  await chooseRing(config, catalog, logger);
}

async function distributeFirst(
  ...[config, { routes, writer }, storage, logger]: Parameters<typeof foundShards>
): Promise<void> {
  const { shards, dataDir, nodeId } = config;
  const present = routes.catalog.groups.filter(({ isRemoved }) => !isRemoved);
  if (shards === undefined || shards === present.length) return;
  // Removed groups stay in the catalog, so this can be the number with which the node began. The same command must start it again.
  if (shards <= routes.catalog.groups.length) {
    logger.info(
      { shards: present.length },
      `--shards ${shards} is ignored, because it only matters to a new data directory`,
    );
    return;
  }
  const { version } = routes.catalog;
  if (version !== FIRST_CATALOG.version || hasKeys(storage) || existSharedRows(storage)) {
    throw new BasaltError(
      "BAD_OPTION",
      `${dataDir} has data in ${present.length} shards. Start it without --shards, and add shards with \`basalt shards add --move\`, or choose an empty directory.`,
    );
  }
  const outcome = await writer.change(version, (catalog) =>
    firstDistribution(catalog, shards, [nodeId], config),
  );
  if (outcome !== "changed") {
    throw new BasaltError(
      "NO_LEADER",
      "The shards could not be stored. Look at the log, then start the node again.",
    );
  }
}

/** Keys of Redis, or transactions of gRPC clients. Both lie in slots. Other rows of ordered keys stay in group 1. */
function hasKeys(storage: Storage): boolean {
  return [Space.header, Space.clientTransaction].some((space) => {
    const page = storage.scan(1, { ...spaceRange(space), maxRows: 1, maxBytes: 1 }, "anywhere");
    return page !== notInMemory && page.keys.length > 0;
  });
}

export function firstDistribution(
  catalog: Catalog,
  shards: number,
  founders: readonly number[],
  ring: RingConfig,
): CatalogChange {
  const groups = Array.from({ length: shards }, (_, at) => ({ id: at + 1, founders, isRemoved: false }));
  return distribute(catalog, groups, ringOf(ring, catalog));
}

// The ring of a new cluster comes from --hash-function and --virtual-nodes. The first change of the catalog fixes it.

export interface RingConfig {
  readonly hashFunction?: RingOptions["hash"] | undefined;
  readonly virtualNodes?: number | undefined;
}

export function ringOf({ hashFunction, virtualNodes }: RingConfig, { ring }: Catalog): RingOptions {
  return { hash: hashFunction ?? ring.hash, virtualNodes: virtualNodes ?? ring.virtualNodes };
}

/** For a cluster with one group, whose catalog has no other reason to change. Resolves with false if it has to be called again. */
export async function chooseRing(
  config: RingConfig,
  { routes, writer }: ShardCatalog,
  logger: Pick<Logger, "warn">,
): Promise<boolean> {
  const { catalog } = routes;
  const wanted = ringOf(config, catalog);
  if (wanted.hash === catalog.ring.hash && wanted.virtualNodes === catalog.ring.virtualNodes) return true;
  if (catalog.version === FIRST_CATALOG.version)
    return (
      (await writer.change<never>(catalog.version, (present) => withRing(present, wanted))) === "changed"
    );
  logger.warn(
    catalog.ring,
    "--hash-function and --virtual-nodes are ignored, because the cluster has its ring already",
  );
  return true;
}
