// The limits of ordered keys. docs/grpc.md lists them for users.

const KiB = 1024;
const MiB = 1024 * KiB;

export const MAX_KEY_BYTES = 64 * KiB;
export const MAX_VALUE_BYTES = 16 * MiB;

/** A short answer means that a scan has ended. So a scan beyond these limits is refused, and never cut short. */
export const MAX_SCAN_KEYS = 10_000;
export const MAX_SCAN_BYTES = 32 * MiB;

/** A commit is evaluated without a pause. With four times these limits, it could stop its node for long enough to cause an election. */
export const MAX_TRANSACTION_KEYS = 1024;
export const MAX_TRANSACTION_KEY_BYTES = 256 * KiB;

export const DEFAULT_LOCK_TTL_MS = 30_000;

/**
 * The longest life of a client's transaction, counted from its `start_ts`. All nodes must use the same value, so it is no option.
 * README.md, "Garbage", says what depends on it.
 */
export const TRANSACTION_LIFE_MS = 10 * 60_000;

export interface Lifetimes {
  /** How long replaced values stay readable. Nodes may differ in this. */
  readonly retentionMs: number;
  readonly transactionLifeMs: number;
}
