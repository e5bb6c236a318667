// What the membership of the cluster needs to know of groups that are on some nodes only. `../replicas/` implements it.
import type { Replica } from "../shards/shard-groups";

export interface PlacedGroups {
  /** The nodes outnumber the replication factor, or have done so. */
  readonly isPlacing: boolean;
  /** The cluster was upgraded, and keeps every group on every node until it gets a replication factor. */
  readonly hasNoFactor: boolean;
  /** The catalog has a replica set for the group. */
  isPlaced(group: number): boolean;
  /** Whether the group follows its replica set, or is about to. Otherwise it follows the members of group 1. */
  governs(group: number, isPlacing: boolean): boolean;
  /** Changes the members of such a group, which this node leads. */
  advance(replica: Replica): Promise<void>;
  /** On the leader of group 1, while `isPlacing`. `caughtUp` are its learners that could vote at once. */
  nextVoterStep(
    caughtUp: readonly number[],
  ): { readonly kind: "promote" | "demote"; readonly node: number } | undefined;
  /**
   * The groups that may have a member on the node, except those that are on every node and can be seen here. undefined while the catalog
   * is changing.
   */
  groupsHolding(node: number): readonly number[] | undefined;
  /** The groups whose replica on the node is not complete yet. */
  groupsAwaiting(node: number): readonly number[];
}
