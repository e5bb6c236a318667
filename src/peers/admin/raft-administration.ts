// The interface through which the RaftAdmin service reads and changes the groups of this node. The node implements it.

/**
 * Why a call was refused. Each value is the name of a gRPC status. UNAVAILABLE is missing: for a client, it means that
 * there is no connection.
 */
export type RefusalStatus =
  /** The request makes no sense, whatever the state of the group. */
  | "INVALID_ARGUMENT"
  /** There is no such group or node. */
  | "NOT_FOUND"
  /** Somebody has to do something first. The reason says what. */
  | "FAILED_PRECONDITION"
  /** The members have changed meanwhile, or are changing now. Look at them, then decide again. */
  | "ABORTED"
  /** A limit is reached. */
  | "RESOURCE_EXHAUSTED"
  /** The log has already passed the given index. */
  | "OUT_OF_RANGE"
  /** The place is taken, and waiting will not change that. */
  | "ALREADY_EXISTS"
  /** The cluster's level is too low. An older node gives the same answer. */
  | "UNIMPLEMENTED"
  /** The change may still take effect, or may have. */
  | "UNKNOWN";

export interface Refusal {
  readonly status: RefusalStatus;
  /** Whole sentences that say what to do. */
  readonly reason: string;
}

export type Answer<T> = { readonly value: T } | { readonly refusal: Refusal };

export interface GroupStatus {
  readonly role: "follower" | "candidate" | "leader" | "failed";
  /** The leader that this node knows, or 0. */
  readonly leader: number;
  readonly leaderAddress: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The log begins behind this index. */
  readonly compactedIndex: number;
  readonly otherVoters: number;
  /** Time since the last heartbeat of the leader. undefined if there was none. */
  readonly lastContactMs: number | undefined;
  readonly configurationIndex: number;
  readonly isChanging: boolean;
}

export interface GroupMember {
  readonly id: number;
  /** Empty if it is not known. */
  readonly address: string;
  readonly isVoter: boolean;
}

/** A change applies only to the configuration with this index. 0 accepts any. */
interface Guarded {
  readonly previousIndex: number;
}

export interface Addition extends Guarded {
  readonly id: number;
  readonly address: string;
  readonly isVoter: boolean;
}

export interface Promotion extends Guarded {
  readonly id: number;
  /** The learner must have the log up to here. 0 means all that is committed now. */
  readonly minAppliedIndex: number;
  readonly isUnchecked: boolean;
}

export interface Removal extends Guarded {
  readonly id: number;
}

/** A voter, by id, address or both. A missing part is 0 or empty. */
export interface TransferTarget {
  readonly id: number;
  readonly address: string;
}

export interface Transfer {
  /** undefined lets the leader choose. */
  readonly target: TransferTarget | undefined;
  /** If not empty, the leader chooses only among these. */
  readonly candidates: readonly TransferTarget[];
  /** Refuse a new leader that is not connected or lacks more entries than this. undefined accepts any. */
  readonly maxLag: number | undefined;
}

/** Changes are answered with the index of their log entry when they are committed and applied. */
export interface RaftAdministration {
  status(group: number): Answer<GroupStatus>;
  members(group: number): Answer<readonly GroupMember[]>;
  add(group: number, addition: Addition): Promise<Answer<number>>;
  promote(group: number, promotion: Promotion): Promise<Answer<number>>;
  remove(group: number, removal: Removal): Promise<Answer<number>>;
  /** Answered with the id of the new leader, when it leads. */
  transfer(group: number, transfer: Transfer): Promise<Answer<number>>;
}
