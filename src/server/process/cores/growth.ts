// The two ends of a directory's growth. Between them, the cores join as any node does, and the balancer gives them shards.
import { isFinished } from "../../../cluster/control/index";
import type { Node } from "../../assembly/index";
import { FIRST_GROUP, ownsKeys } from "../../../database/routing/index";

/** As in a new cluster. Further machines then get copies. */
const DEFAULT_COPIES = 3;

/** Prepares the cluster for further cores on this node's machine. Resolves with false if it has to be called again. */
export async function admitCores(node: Node): Promise<boolean> {
  const { replicaControl, balancing } = node.cluster!;
  const { config, disk } = node.options;
  if (node.whyNotReady() !== undefined) return false;
  if (disk.start.kind !== "member" || !disk.start.isAlone) return true;
  if (replicaControl.factor === undefined) await replicaControl.setFactor(config.replicas ?? DEFAULT_COPIES);
  return (await balancing.turnOnUnlessDecided()) && replicaControl.factor !== undefined;
}

/** Whether the core reaches all shards. With `hasShard`, the keys must be spread, too, so that it leads some of them. */
export function isSettled({ cluster, shards }: Node, hasShard: boolean): boolean {
  const { catalog } = shards.catalog.routes;
  const { view, links, jobs } = cluster!;
  if (!shards.placement.all.every(({ leader }) => leader === view.self || links.isConnected(leader)))
    return false;
  if (!hasShard) return true;
  const leadsKeys = shards.groups.all.some(
    ({ group, evaluator }) => evaluator.available && ownsKeys(catalog, group),
  );
  return leadsKeys && !ownsKeys(catalog, FIRST_GROUP) && jobs.list().every(isFinished);
}
