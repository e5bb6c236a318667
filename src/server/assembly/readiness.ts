// Decides whether a node can serve clients. Load balancers ask for this under /ready.
import type { ClusterView } from "../../database/facade/index";
import type { Evaluator, Site } from "../../database/kv/index";

type Cluster = Pick<ClusterView, "clusterId" | "self" | "leader" | "members">;

/**
 * Returns undefined if the node is ready: it leads, or it can forward commands to the leader. Otherwise returns the reason.
 * `cluster` is undefined if the node is alone.
 */
export function whyNotReady(
  { available }: Pick<Evaluator, "available">,
  cluster: Cluster | undefined,
): string | undefined {
  if (available) return undefined;
  if (cluster === undefined) return "this node does not lead its shard";
  const { clusterId, self, leader, members } = cluster;
  if (clusterId === "") return "the first members of the cluster have not met yet";
  if (leader === 0) return "this node knows no leader";
  if (leader === self) return "this node was elected, but does not serve commands yet";
  const isConnected = members.some((member) => member.id === leader && member.isConnected);
  return isConnected ? undefined : `this node is not connected to the leader, node ${leader}`;
}

/** While every node has every group, a group without a leader is most likely a problem of this node. */
export function whyOneIsLeaderless(sites: readonly Site[]): string | undefined {
  const site = sites.find(({ leader }) => leader === 0);
  return site === undefined ? undefined : `this node knows no leader of shard ${site.group}`;
}

/** Otherwise a group can lose its majority while all others work. If that made every node unready, no client could reach them. */
export function whyMostAreLeaderless(sites: readonly Site[]): string | undefined {
  const count = sites.filter(({ leader }) => leader === 0).length;
  return 2 * count > sites.length
    ? `this node knows no leader of ${count} of ${sites.length} shards`
    : undefined;
}
