// The outcome of an operation of administration: a value, or a refusal.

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
  /** This node does not offer the call. */
  | "UNIMPLEMENTED"
  /** The change may still take effect, or may have. */
  | "UNKNOWN";

export interface Refusal {
  readonly status: RefusalStatus;
  /** Set if only a leader is lacking: there is none, or it is another node. The request has not run, and may be sent again. */
  readonly code?: "NO_LEADER" | "NOT_LEADER";
  /** Whole sentences that say what to do. They are for people: programs test `status` and `code`. */
  readonly reason: string;
}

export type Answer<T> = { readonly value: T } | { readonly refusal: Refusal };
