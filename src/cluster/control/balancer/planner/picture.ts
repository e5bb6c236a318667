// The planner's input and output. Changes that are under way appear in the picture as if they had ended.
import type { HealthState } from "../../health/shard-health";

export interface NodePicture {
  readonly node: number;
  /** "" counts as a zone that no other node has. */
  readonly zone: string;
  /** `silent`: its reports have stopped. `lost`: for longer than `--replace-after`. */
  readonly state: "up" | "silent" | "lost";
  /** An operator drains or removes it. */
  readonly isDraining: boolean;
  /** Only such nodes get copies and leaders. */
  readonly mayVote: boolean;
  /** It has just started, is about to stop or has a wrong clock, so it takes no leadership. */
  readonly isUnsteady: boolean;
  readonly isShort: boolean;
  /** 0 if the disk is not measured. */
  readonly diskBytes: number;
  readonly freeBytes: number;
  readonly spareCores: number;
  /** Averages over about two minutes. */
  readonly busyPercent: number;
  readonly multiKeyPercent: number;
}

export interface ShardPicture {
  readonly shard: number;
  /** The nodes that are to hold it. For shard 1, these are its voters. */
  readonly replicas: readonly number[];
  /** Those of them that are still receiving their copy. */
  readonly arriving: readonly number[];
  /** Its members differ from `replicas`. */
  readonly isChanging: boolean;
  /** 0 if it has none. */
  readonly leader: number;
  readonly health: HealthState;
  /** The voters that answer and do not lag. */
  readonly current: readonly number[];
  readonly bytes: number;
  /** An average over about half a minute. */
  readonly rowsPerSecond: number;
  readonly slots: number;
  /** It has several slots, or ordered keys. */
  readonly isDivisible: boolean;
  readonly hasKeys: boolean;
  readonly isBalancerMade: boolean;
  /** The other half of its latest split, or 0. */
  readonly sibling: number;
  /** A job moves keys from or to it. */
  readonly isInJob: boolean;
  /** Nodes that have gained or lost their replica lately. The balancer does not undo that. */
  readonly restingNodes: readonly number[];
  readonly isLeaderResting: boolean;
  /** A node that was told to lead it a few seconds ago, but does not. Otherwise 0. */
  readonly failedSuccessor: number;
  /** It has gained or lost keys lately, so its size and load are not reliable yet. */
  readonly areKeysResting: boolean;
}

export interface Picture {
  /** If it is off, only drains and a pin are carried out. */
  readonly isOn: boolean;
  /** Whether the copies of lost nodes are rebuilt. Absent if that follows `isOn`. */
  readonly repairs?: boolean;
  /** The zone to which an operator has pinned the leaders. */
  readonly leaderZone?: string;
  /** The number of copies of each shard. undefined: every node holds every shard. */
  readonly copies: number | undefined;
  /** A larger shard is split. */
  readonly splitBytes: number;
  /** A job is pending, running or paused. */
  readonly hasJob: boolean;
  /** The balancer's latest job has failed or was cancelled a short time ago. */
  readonly hasGivenUp: boolean;
  readonly nodes: readonly NodePicture[];
  readonly shards: readonly ShardPicture[];
}

/** Where the clients of a shard need its leader. */
export interface Home {
  /** 0: wherever it is. */
  readonly node: number;
  /** The halves of a split would have the same leader. */
  readonly isFinal: boolean;
  readonly reason: string;
}

/** The placement that suits the requests of clients. leaders/ computes it. */
export interface Wishes {
  /** By shard. The leaders of all other shards are evened out. */
  readonly homes: ReadonlyMap<number, Home>;
  /** Completes "they are evened out". */
  readonly whyEven: string;
  /** Leaders are to be evened out now, also those that rest. */
  readonly isSpreading: boolean;
  /** The shards that commands have used together for a while. */
  readonly together: readonly number[];
  /** The nodes, with the busiest entrance first. */
  readonly ranking: readonly number[];
}

export const NO_WISHES: Wishes = {
  homes: new Map(),
  whyEven: "because no lasting load draws them to a node",
  isSpreading: false,
  together: [],
  ranking: [],
};

/** Whether the balancer gives the node leaders. */
export function mayLead(node: NodePicture, { leaderZone = node.zone }: Picture): boolean {
  return isFitToLead(node) && node.zone === leaderZone;
}

export function isFitToLead({ state, isDraining, isUnsteady, isShort }: NodePicture): boolean {
  return state === "up" && !isDraining && !isUnsteady && !isShort;
}

export type Action =
  /** `to` is 0 if the shard has enough copies without that of `from`. */
  | { readonly kind: "moveReplica"; readonly shard: number; readonly from: number; readonly to: number }
  | { readonly kind: "moveLeader"; readonly shard: number; readonly from: number; readonly to: number }
  | { readonly kind: "split"; readonly shard: number }
  | { readonly kind: "merge"; readonly shard: number; readonly into: number }
  /** A new shard takes a share of the slots of all others. */
  | { readonly kind: "addShard" }
  /** New shards take all keys of shard 1, and from the others their slots beyond an equal share. */
  | { readonly kind: "addShards"; readonly count: number }
  /** A new shard takes all keys of shard 1. */
  | { readonly kind: "emptyFirst" };

export type Cause =
  | "repair"
  | "drain"
  | "zones"
  | "pin"
  | "clients"
  | "together"
  | "leaders"
  | "disks"
  | "size"
  | "load";

export type Step = Action & { readonly cause: Cause };

/** Something that the planner would like to do, but cannot. */
export interface Obstacle {
  readonly reason: string;
  readonly shards: readonly number[];
}

export interface Plan {
  readonly steps: readonly Step[];
  /** Without steps and obstacles, the cluster is balanced. */
  readonly obstacles: readonly Obstacle[];
}
