// The replicas that a group should have. A group without such a set has a replica on every node.
//
// Example: a replica moves from node 3 to node 4. "4·2" is the replica of generation 2 on node 4.
//
//                     epoch  settled  voters        leaving
//   before              1       1     1  2  3
//   a move is wanted    2       1     1  2  4·2     3          node 4 opens its replica; the group's leader changes the members
//   the group is done   2       2     1  2  4·2                node 3 deletes its replica
import { MAX_GENERATION, generationOfReplica, nodeOfReplica, replicaIdOf } from "../../base/primitives/index";

/** The lists hold replica ids. A node has one replica at most. */
export interface ReplicaSet {
  /** Rises with every change of `voters` or `learners`. It is the generation of the replicas that the change adds. */
  readonly epoch: number;
  /** The last epoch whose members the group is known to have had. 0 while it may still have members on any node. */
  readonly settledEpoch: number;
  readonly voters: readonly number[];
  /** Copies without a vote, on nodes that an administrator has added as learners. */
  readonly learners: readonly number[];
  /** No longer wanted, but the group may still need them. */
  readonly leaving: readonly number[];
}

/** The nodes that should have the replicas. */
export interface WantedNodes {
  readonly voters: readonly number[];
  readonly learners: readonly number[];
}

export function isChanging({ epoch, settledEpoch }: ReplicaSet): boolean {
  return settledEpoch < epoch;
}

export function wantedNodesOf({ voters, learners }: ReplicaSet): WantedNodes {
  return { voters: voters.map(nodeOfReplica), learners: learners.map(nodeOfReplica) };
}

/** The nodes whose replicas are wanted, and were members at the last settled epoch. */
export function settledNodesOf({ settledEpoch, voters, learners }: ReplicaSet): WantedNodes {
  const nodesOf = (ids: readonly number[]): number[] =>
    ids.filter((id) => generationOfReplica(id) <= settledEpoch).map(nodeOfReplica);
  return { voters: nodesOf(voters), learners: nodesOf(learners) };
}

/** The replica that the node has to keep, wanted or leaving. */
export function replicaOn({ voters, learners, leaving }: ReplicaSet, node: number): number | undefined {
  return [...voters, ...learners, ...leaving].find((id) => nodeOfReplica(id) === node);
}

/** Whether the group has let this replica go for good. A set that is older than the replica says no. */
export function isRetired(set: ReplicaSet, id: number): boolean {
  return set.settledEpoch >= Math.max(generationOfReplica(id), 1) && replicaOn(set, nodeOfReplica(id)) !== id;
}

/** The set of a new group. Its voters are the group's founders. */
export function foundedSet(nodes: readonly number[]): ReplicaSet {
  const voters = nodes.map((node) => replicaIdOf(node, 1));
  return { epoch: 1, settledEpoch: 1, voters, learners: [], leaving: [] };
}

/** The first set of a group that was on all of `nodes` so far. Its members keep their ids. */
export function firstSet({ voters, learners }: WantedNodes, nodes: readonly number[]): ReplicaSet {
  const leaving = nodes.filter((node) => !voters.includes(node) && !learners.includes(node));
  return { epoch: 1, settledEpoch: 0, voters, learners, leaving };
}

/**
 * The set after a change, which may replace one that is under way. A leaving replica that is wanted again stays. `notNow`: no replica
 * can be added before the first set has settled, because its node may still have an unlisted one.
 */
export function changedSet(set: ReplicaSet, wanted: WantedNodes): ReplicaSet | "notNow" | "exhausted" {
  const epoch = set.epoch + 1;
  const adds = [...wanted.voters, ...wanted.learners].some((node) => replicaOn(set, node) === undefined);
  if (adds && set.settledEpoch === 0) return "notNow";
  if (adds && epoch > MAX_GENERATION) return "exhausted";
  const idOf = (node: number): number => replicaOn(set, node) ?? replicaIdOf(node, epoch);
  const [voters, learners] = [wanted.voters.map(idOf), wanted.learners.map(idOf)];
  const leaving = [...set.voters, ...set.learners, ...set.leaving].filter(
    (id) => !voters.includes(id) && !learners.includes(id),
  );
  return { epoch, settledEpoch: set.settledEpoch, voters, learners, leaving };
}

/** The group has exactly the wanted members. This retires the leaving replicas. */
export function settledSet(set: ReplicaSet): ReplicaSet {
  return { ...set, settledEpoch: set.epoch, leaving: [] };
}
