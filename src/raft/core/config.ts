// The options of a Raft node, the source of its randomness, and the receiver of its log lines.
//
// `settings` checks the options once and fills in defaults. In production there is no log sink. Every log line is
// written as `sink?.info(...)`, so its text is not even built then.
import { BasaltError, MAX_REPLICA_ID } from "../../base/primitives/index";
import type { RaftStorage } from "./log/storage";
import type { LogIndex, NodeId } from "./types";

/** Receives the log lines that etcd would write, one per call. For traces and tests. */
export interface LogSink {
  debug(line: string): void;
  info(line: string): void;
  warn(line: string): void;
  error(line: string): void;
}

export interface RandomSource {
  /** Returns an integer in [0, bound), uniformly distributed. */
  below(bound: number): number;
}

/** `safe` reads wait for a heartbeat round. `leaseBased` reads trust the ticks instead, and need `checkQuorum`. */
export type ReadOnlyOption = "safe" | "leaseBased";

export interface RaftConfig {
  readonly id: NodeId;
  /**
   * Ticks without a leader before an election. The actual timeout is random in [n, 2n). Must exceed `heartbeatTicks`.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly storage: RaftStorage;
  /**
   * After a restart: the last entry that the state machine has applied. Entries up to here are not handed out again.
   */
  readonly applied?: LogIndex;
  /** Storage work travels as messages (`raw-node.ts`). Otherwise the host calls `advance`. */
  readonly asyncStorageWrites?: boolean;
  /** Limits the encoded entries in one append message, which always holds at least one. Default: no limit. */
  readonly maxMessageBytes?: number;
  /** Limits the encoded committed entries under application at any time. Default: `maxMessageBytes`. */
  readonly maxCommittedBytesPerReady?: number;
  /** Proposals are dropped if more payload bytes than this would wait to be applied. Default: no limit. */
  readonly maxUncommittedBytes?: number;
  /** Limits the append messages in flight to one follower. */
  readonly maxInflightMessages: number;
  /** Limits the payload bytes in flight to one follower. At least `maxMessageBytes`. Default: no limit. */
  readonly maxInflightBytes?: number;
  /**
   * A leader steps down if it hears from no quorum for an election timeout. Followers that hear a leader refuse votes.
   */
  readonly checkQuorum?: boolean;
  readonly preVote?: boolean;
  readonly readOnly?: ReadOnlyOption;
  readonly disableProposalForwarding?: boolean;
  /** Accepts configuration changes into the log unchecked. The host must then check them when it applies them. */
  readonly disableConfChangeValidation?: boolean;
  /**
   * Asynchronous storage only: sends vote requests before the candidate's term, vote and log are durable, as etcd does.
   * This is unsafe and exists only to replay etcd's traces (README.md, "Where it differs from etcd").
   */
  readonly voteRequestsBeforeSync?: boolean;
  /** A leader that is removed from the group, or becomes a learner, steps down at once. */
  readonly stepDownOnRemoval?: boolean;
  readonly random: RandomSource;
  readonly log?: LogSink;
}

export interface RaftSettings extends Required<Omit<RaftConfig, "log">> {
  readonly log: LogSink | null;
}

const NO_LIMIT = Number.POSITIVE_INFINITY;

/** Fills in the defaults. Throws RAFT_CONFIG_INVALID, with the reason, if the options contradict each other. */
export function settings(config: RaftConfig): RaftSettings {
  const maxMessageBytes = config.maxMessageBytes ?? NO_LIMIT;
  const filled: RaftSettings = {
    ...config,
    applied: config.applied ?? 0,
    asyncStorageWrites: config.asyncStorageWrites ?? false,
    maxMessageBytes,
    maxCommittedBytesPerReady: config.maxCommittedBytesPerReady || maxMessageBytes,
    maxUncommittedBytes: config.maxUncommittedBytes || NO_LIMIT,
    maxInflightBytes: config.maxInflightBytes || NO_LIMIT,
    checkQuorum: config.checkQuorum ?? false,
    preVote: config.preVote ?? false,
    readOnly: config.readOnly ?? "safe",
    disableProposalForwarding: config.disableProposalForwarding ?? false,
    disableConfChangeValidation: config.disableConfChangeValidation ?? false,
    voteRequestsBeforeSync: config.voteRequestsBeforeSync ?? false,
    stepDownOnRemoval: config.stepDownOnRemoval ?? false,
    log: config.log ?? null,
  };
  const problem = problemOf(filled);
  if (problem !== null)
    throw new BasaltError("RAFT_CONFIG_INVALID", `The Raft node cannot start: ${problem}.`);
  return filled;
}

function problemOf(filled: RaftSettings): string | null {
  if (!Number.isInteger(filled.id) || filled.id <= 0 || filled.id > MAX_REPLICA_ID)
    return "its id must be a positive integer";
  if (filled.heartbeatTicks <= 0) return "the heartbeat must be at least one tick";
  if (filled.electionTicks <= filled.heartbeatTicks) return "the election timeout must exceed the heartbeat";
  if (filled.maxInflightMessages <= 0) return "at least one message must be allowed in flight";
  if (filled.maxInflightBytes < filled.maxMessageBytes && filled.maxMessageBytes !== NO_LIMIT) {
    return "the bytes in flight must allow at least one full message";
  }
  if (filled.readOnly === "leaseBased" && !filled.checkQuorum) return "lease-based reads need checkQuorum";
  return null;
}
