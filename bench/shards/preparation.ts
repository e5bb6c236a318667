// Starts the clusters of a comparison.
import type { LayoutName, Side } from "./comparisons";
import { ShardedCluster } from "./sharded-cluster";
import type { Setting } from "./sharded-cluster";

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
