// A node's knowledge of its cluster. The server implements this interface over Raft and the network. The commands that
// describe or use the cluster (CLUSTER, SENTINEL, ROLE, WAIT, INFO) read it at the moment of use.
//
// A view may be behind: a node that is cut off shows the members and the leader that it knew last.

export interface ClusterMember {
  readonly id: number;
  /** Where clients reach the node. Empty if the node listens on all addresses and announces none. */
  readonly host: string;
  /** The port for Redis clients without TLS; 0 if it is closed. */
  readonly redisPort: number;
  /** The port for those with TLS; 0 or absent if it is closed. */
  readonly redisTlsPort?: number;
  /** 0 if the node listens for no other nodes. */
  readonly grpcPort: number;
  readonly role: "voter" | "learner";
  /** This node can send messages to the member. Always true for this node itself. */
  readonly isConnected: boolean;
  /**
   * The last log entry that the member has synced, as far as this node knows. Only the leader knows it of other members.
   * Otherwise it is 0.
   */
  readonly syncedIndex: number;
}

/** A group that this node leads. */
export interface LedGroup {
  readonly group: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  /** The last log entry that each other member has synced, by the member's id. */
  readonly syncedIndexes: ReadonlyMap<number, number>;
}

/** The cluster, and group 1 in it. */
export interface ClusterView {
  /** Any text that no other cluster has. The ids that Redis clients see are derived from it. */
  readonly clusterId: string;
  /** The level at which it has first served clients on several machines. Absent for a node without a network. */
  readonly firstLevel?: number;
  /** The id of this node. */
  readonly self: number;
  /** All members, this node included, in any order. */
  readonly members: readonly ClusterMember[];
  /** The id of the leader; 0 if this node knows none. */
  readonly leader: number;
  readonly term: number;
  /** The last entry of this node's log. */
  readonly lastIndex: number;
  /** The last entry whose effects this node can read. */
  readonly appliedIndex: number;
  readonly ledGroups: readonly LedGroup[];
  /** Lets another voter read the hottest rows of a group. Calls `done` within `limitMs`, possibly at once. */
  preload(group: number, to: number, done: (hasAnswered: boolean) => void, limitMs: number): void;
  /** Begins to hand the leadership of a group to another voter. Does nothing if this node does not lead it. */
  handOver(group: number, to: number): void;
}
