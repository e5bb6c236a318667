// The nodes of a shard and their endpoints, as several views show them.
import { addressOf, redisEndpointOf } from "../../addresses";
import type { ClusterState } from "../manager/manager";

export interface Member {
  readonly node: number;
  readonly voter: boolean;
  readonly up: boolean;
  readonly lagMs: number;
}

/** Where clients reach the node, or else where other nodes do. */
export function endpointOfNode({ nodeRows }: ClusterState, node: number): string {
  const { address = "", redisAddress = "" } = nodeRows.get(node) ?? {};
  const { host, port, tlsPort } = redisEndpointOf(redisAddress);
  return (port || tlsPort) > 0
    ? addressOf(host, port || tlsPort)
    : address || (node === 0 ? "" : `node ${node}`);
}

/** The picture shows a leader that is about to take over. Clients want the one that serves. */
export function leaderOf({ reports }: ClusterState, shard: number): number {
  return reports.groupOf(shard)?.leader ?? 0;
}

export function membersOf(
  state: ClusterState,
  { shard, replicas }: ClusterState["picture"]["shards"][number],
  up: ReadonlySet<number>,
): Member[] {
  const reported = state.reports.groupOf(shard);
  const members =
    reported?.replicas ?? replicas.map((node) => ({ node, isVoter: true, isAnswering: true, lagMs: 0 }));
  const isLed = leaderOf(state, shard) !== 0;
  return members
    .toSorted((one, other) => one.node - other.node)
    .map(({ node, isVoter, isAnswering, lagMs }) => ({
      node,
      voter: isVoter,
      up: isLed ? isAnswering : up.has(node),
      lagMs,
    }));
}

export function upNodesOf({ picture }: ClusterState): ReadonlySet<number> {
  return new Set(picture.nodes.filter(({ state }) => state === "up").map(({ node }) => node));
}

/** Finds each endpoint once. */
export function endpointsOf(state: ClusterState): (node: number) => string {
  const known = new Map(state.picture.nodes.map(({ node }) => [node, endpointOfNode(state, node)]));
  return (node) => known.get(node) ?? endpointOfNode(state, node);
}

export function lagSecondsOf(members: readonly Member[]): number {
  return Math.max(0, ...members.map(({ lagMs }) => lagMs)) / 1000;
}
