// Decides whether a node can serve clients. Load balancers ask for this under /ready.
import type { Evaluator } from "../kv/index";
import type { ClusterView } from "../adapters/redis/index";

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
  if (cluster === undefined) return "this node does not lead its group";
  const { clusterId, self, leader, members } = cluster;
  if (clusterId === "") return "the first members of the cluster have not met yet";
  if (leader === 0) return "this node knows no leader";
  if (leader === self) return "this node was elected, but does not serve commands yet";
  const isConnected = members.some((member) => member.id === leader && member.isConnected);
  return isConnected ? undefined : `this node is not connected to the leader, node ${leader}`;
}
