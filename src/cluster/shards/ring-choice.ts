// The ring of a new cluster, from --hash-function and --virtual-nodes. The first change of the catalog fixes it.
import type { Logger } from "../../observability/index";
import { FIRST_CATALOG, withRing } from "../../routing/index";
import type { Catalog, RingOptions } from "../../routing/index";
import type { ShardCatalog } from "../catalog/shard-catalog";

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
