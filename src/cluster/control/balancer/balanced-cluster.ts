// The cluster as the balancer reads and changes it. A node gives it the catalog and the jobs, and a simulation gives it a model.
import type { Action, ShardPicture } from "./planner/picture";

export interface Member {
  readonly node: number;
  readonly incarnation: number;
  readonly address: string;
  /** `basalt raft remove` has begun. */
  readonly isLeaving: boolean;
  /** It has started, stays, and was not added as a learner. */
  readonly mayVote: boolean;
}

export type ShardLayout = Pick<
  ShardPicture,
  | "shard"
  | "replicas"
  | "isChanging"
  | "slots"
  | "isDivisible"
  | "hasKeys"
  | "isBalancerMade"
  | "sibling"
  | "isInJob"
> & {
  /** When the latest job that moved its keys has ended, in milliseconds since the epoch. 0 if there was none. */
  readonly jobEndedMs: number;
};

export interface Roster {
  readonly nodes: readonly number[];
  readonly shards: readonly number[];
}

export interface ClusterLayout {
  /** undefined: every node holds every shard. */
  readonly copies: number | undefined;
  /** A recovery has given up a machine, and no other one has its id. */
  readonly hasLostNodes?: boolean;
  readonly hasJob: boolean;
  /** When the balancer's latest job has failed or was cancelled. 0 if it has not. */
  readonly givenUpMs: number;
  readonly members: readonly Member[];
  readonly shards: readonly ShardLayout[];
}

export type Change = Exclude<Action, { kind: "moveLeader" }>;

export interface BalancedCluster {
  /** A part of the layout that costs less. */
  roster(): Roster;
  layout(): ClusterLayout;
  /** Starts a change. Resolves when `layout` shows it, or with the reason why it was refused. */
  start(change: Change): Promise<string | undefined>;
}
