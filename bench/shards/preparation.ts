// Starts and warms up the clusters of a comparison.
import type { LayoutName, Load, Side } from "./comparisons";
import { ShardedCluster } from "./sharded-cluster";
import type { Setting } from "./sharded-cluster";

const TRANSACTIONS_WARM_UP = 3;

/** Starts the clusters that the sides need, and writes all keys. */
export async function startClusters(
  sides: readonly Side[],
  setting: Setting,
): Promise<Map<LayoutName, ShardedCluster>> {
  const clusters = new Map<LayoutName, ShardedCluster>();
  for (const layout of new Set(sides.map((side) => side.layout))) {
    const cluster = await ShardedCluster.start(layout, setting);
    if (sides.some(({ load }) => load.kind === "commands")) await cluster.preload();
    clusters.set(layout, cluster);
  }
  return clusters;
}

/** Transactions run a hundred times less often than SETs, so V8 needs longer to find their hot code. */
export async function warmUp(cluster: ShardedCluster, load: Load, seconds: number): Promise<void> {
  const hasTransactions = load.kind !== "commands" || load.workload === "mset";
  const endMs = performance.now() + 1000 * seconds * (hasTransactions ? TRANSACTIONS_WARM_UP : 1);
  // A run of BullMQ ends with its jobs, whatever the time.
  while (performance.now() < endMs) await cluster.run(load, seconds);
}
