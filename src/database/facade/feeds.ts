// The feeds of changes, as the administration, health and metrics see them. The Redis protocol has them.

/**
 * - `behind`: a change has waited for more than five seconds.
 * - `overflowing`: a shard drops its changes, because too many wait. A gap will follow.
 * - `blocked`: the key of the stream has another value.
 * - `unknown`: a shard has not answered, or the node is a standby.
 */
export type FeedCondition = "current" | "behind" | "overflowing" | "blocked" | "unknown";

export interface FeedReport {
  readonly name: string;
  readonly match: string;
  /** The key of its stream. */
  readonly stream: string;
  readonly valueBytes: number;
  readonly keepMs: number;
  readonly maxBytes: number;
  readonly state: FeedCondition;
  /** The age of the oldest change that is not in the stream, and the size of all of them. */
  readonly lagMs: number;
  readonly backlogBytes: number;
  /** The number of the last entry. */
  readonly entries: number;
  /** The size of the entries in the stream, or a little more. */
  readonly bytes: number;
  readonly gaps: number;
  /** 0 without a gap. */
  readonly lastGapMs: number;
}

/** A gap degrades health for this long. */
const RECENT_GAP_MS = 600_000;

export function hasRecentGap({ lastGapMs }: FeedReport, nowMs: number): boolean {
  return lastGapMs !== 0 && nowMs - lastGapMs < RECENT_GAP_MS;
}

export interface FeedFailure {
  readonly mayHaveRun: boolean;
  /** A sentence. */
  readonly reason: string;
}

export interface Feeds {
  /** The feeds as the shards see them that this node leads. At most a second old. */
  readonly led: readonly FeedReport[];
  /** The memory of the changes on their way to streams. */
  readonly memoryBytes: number;
  /** Runs the command FEED with these words, and with all rights. */
  change(words: readonly string[], done: (failure: FeedFailure | undefined) => void): void;
  /** Asks all shards. undefined if none has answered. */
  list(done: (reports: readonly FeedReport[] | undefined) => void): void;
}
