// Types that the core exchanges with its host: log entries, hard and soft state, configurations, snapshots and roles.
//
// Terms, indexes and node ids are safe integers; code that decodes them from bytes must check this. For each of them, 0
// means "none". Once passed to the other side, an object of these types never changes.

export type Term = number;
export type LogIndex = number;
/** A member's id. Greater than 0. */
export type NodeId = number;

/** No node: the leader is unknown, or no vote was cast. */
export const NO_NODE: NodeId = 0;
/** In asynchronous storage mode, messages to the log thread have this address. It is negative, so no member has it. */
export const APPEND_THREAD: NodeId = -1;
/** In asynchronous storage mode, messages to the apply thread have this address. */
export const APPLY_THREAD: NodeId = -2;

export const EntryType = { normal: 0, confChange: 1, confChangeV2: 2 } as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

/** A log entry. Create it with the fields in this order, so that V8 uses one hidden class for all entries. */
export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly type: EntryType;
  readonly data: Uint8Array | null;
}

export const NO_ENTRIES: readonly Entry[] = Object.freeze<Entry[]>([]);

/** State that must be durable before the node answers for it. All zero if nothing was ever stored. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId;
  readonly commit: LogIndex;
}

export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === NO_NODE && state.commit === 0;
}

export const StateType = { follower: 0, candidate: 1, leader: 2, preCandidate: 3 } as const;
export type StateType = (typeof StateType)[keyof typeof StateType];

/** The names that etcd prints, indexed by StateType. */
export const STATE_NAMES: readonly string[] = [
  "StateFollower",
  "StateCandidate",
  "StateLeader",
  "StatePreCandidate",
];

/** State that is not stored. Useful for routing and for logs. */
export interface SoftState {
  readonly leader: NodeId;
  readonly state: StateType;
}

/** A configuration in its stored form. Only a joint configuration has `votersOutgoing`. */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  /** Outgoing voters that become learners when the joint configuration ends. */
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

export const EMPTY_CONF_STATE: ConfState = Object.freeze({
  voters: Object.freeze<NodeId[]>([]),
  learners: Object.freeze<NodeId[]>([]),
  votersOutgoing: Object.freeze<NodeId[]>([]),
  learnersNext: Object.freeze<NodeId[]>([]),
  autoLeave: false,
});

/**
 * The applied state up to and including `index`. The host defines `data`: the bytes themselves or a reference to files.
 */
export interface Snapshot {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
  readonly data: Uint8Array | null;
}

export const EMPTY_SNAPSHOT: Snapshot = Object.freeze({
  index: 0,
  term: 0,
  confState: EMPTY_CONF_STATE,
  data: null,
});

export function isEmptySnapshot(snapshot: Snapshot): boolean {
  return snapshot.index === 0;
}

/** The answer to a read request. The read is linearizable once everything up to `index` is applied. */
export interface ReadState {
  readonly index: LogIndex;
  readonly context: Uint8Array | null;
}
