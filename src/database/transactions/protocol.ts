// The messages of transactions over several groups. docs/architecture.md shows their order.
//
// `protocols/redis/` runs the command on the *coordinator*, the client's node. `peers/` carries these messages to the *participants*,
// the leaders of the groups. Keys and rows name the logical database, because each group has its own map of databases.
import type { ByteString } from "../../base/primitives/index";
import type { Attempt, HlcTime } from "../kv/index";

export type { Attempt, HlcTime };

/** A Redis key, or a plain row in the pseudo-database 255 (transaction-keys.ts). */
export interface TransactionKey {
  readonly database: number;
  readonly userKey: ByteString;
}

/** Rows that the command needs, all of one group. Keys of rows name the logical database in place of the physical one. */
export interface ReadRequest {
  readonly kind: "read";
  readonly attempt: Attempt;
  /** The attempt has read keys of this group before. Then the leader refuses unless it still watches them. */
  readonly hasRead: boolean;
  /** The keys that the rows belong to. The group's leader watches them from this evaluation on. */
  readonly keys: readonly TransactionKey[];
  /** Other rows than headers and plain rows. */
  readonly rows: readonly ByteString[];
  readonly ranges: readonly RowRange[];
  /** The command has been refused before. Lock the keys in the leader's memory, before reading them. */
  readonly locks: boolean;
  /** The command reads all keys. Lock all keys of the group in the same way. */
  readonly locksAll: boolean;
  /**
   * The answer need not wait until everything on which it rests is committed. All other answers to the same attempt
   * do. Only for groups whose keys the attempt watches.
   */
  readonly isTentative: boolean;
  /** A client watches the keys, and its command has not begun. So the attempt has read no library and no script. */
  readonly isWatch: boolean;
  /** Evaluate these commands, and keep their effects for the prepare. Their keys take the place of `keys`. */
  readonly commands?: Buffer;
  /** Evaluate them again, at this time. The attempt has their keys already. */
  readonly time?: HlcTime | undefined;
}

/** The part of an answer that tells of the request's commands. */
export interface Evaluated {
  /** Empty or absent if they have not run. */
  readonly replies?: Buffer;
  readonly hasEffects?: boolean;
  /** From these milliseconds of a clock on, the results would be different. 0 if they do not depend on the time. */
  readonly validUntilMs?: number;
}

/** A leader's last committed batch. */
export interface CommitMark {
  readonly term: number;
  readonly sequence: number;
}

/** Runs commands that only read on committed data, if their keys have not changed since a mark. The leader keeps nothing (coordinator/optimistic-reads.ts). */
export interface OptimisticReadRequest {
  readonly kind: "optimisticRead";
  readonly commands?: Buffer;
  /** A coordinator of level 9 asks for the headers of keys instead. */
  readonly keys: readonly TransactionKey[];
  readonly since: CommitMark;
}

export interface RowRange {
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly maxRows: number;
  readonly maxBytes: number;
  readonly reverse: boolean;
  /** Only the first bytes of each value are wanted. 0: whole values. */
  readonly valuePrefixBytes: number;
}

/**
 * The command has found nothing, and waits for data. `done` means that there may be some for it, or that half a minute has passed. Then
 * the command runs again, in a transaction of the same age. So it keeps its place among those who wait.
 */
export interface AwaitRequest {
  readonly kind: "await";
  readonly attempt: Attempt;
  /** The awaited keys of this group, all in one database. */
  readonly keys: readonly TransactionKey[];
  /** The type of value that the command takes, as in a value header. */
  readonly valueType: number;
  /** The clients of a consumer group share the entries of a stream. */
  readonly consumerGroup: ByteString | null;
  /** The attempt has read nothing, and only names the place. The command will take its data without a transaction. */
  readonly isPop?: boolean;
}

/** Asks for the first of these keys that exists. `done` has it as `readyKey`. The leader keeps nothing. */
export interface FindRequest {
  readonly kind: "find";
  readonly keys: readonly TransactionKey[];
  /** Values of other types do not count. 0: all count. */
  readonly valueType: number;
}

/** Are all keys that were read still untouched? Ends the attempt in this group. Only for attempts without effects. */
export interface ConfirmRequest {
  readonly kind: "confirm";
  readonly attempt: Attempt;
}

export interface PrepareRequest {
  readonly kind: "prepare";
  readonly attempt: Attempt;
  /** All groups of the transaction, in rising order. The first one is the home. */
  readonly participants: readonly number[];
  /** Above all versions in `effects`. */
  readonly clock: HlcTime;
  /** The changes to make if the transaction is committed. Empty if the group was only read, or has evaluated the commands itself. */
  readonly effects: Buffer;
  /** The attempt has read keys of this group. Then the leader refuses unless it still watches them. */
  readonly hasRead: boolean;
  /** The time at which the command has judged expiry. */
  readonly judgedMs: number;
  /** Coordinators always set this. Without it, a home with the release of level 9 would forget a commit before it is confirmed. */
  readonly isRemembered?: boolean;
  /** The command has read nothing, in any group. So it may wait a moment for a lock, although it is younger. */
  readonly isBlind?: boolean;
}

/**
 * When every group has prepared. To the home, it also confirms that the coordinator knows the outcome. The others end early.
 * The answer is `done` when that is logged.
 */
export interface CommitRequest {
  readonly kind: "commit";
  readonly attempt: Attempt;
  /** The commit time. Only if the transaction stamps rows. */
  readonly time?: HlcTime | undefined;
  /** Not below the log entry of any prepare. */
  readonly clock?: HlcTime;
}

/** A group has refused, or the client is gone before the first prepare. Ends the attempt in this group. */
export interface AbortRequest {
  readonly kind: "abort";
  readonly attempt: Attempt;
}

/** From the home to the other groups. `done` means that they have logged the end. */
export interface FinishRequest {
  readonly kind: "finish";
  readonly attempt: Attempt;
  readonly isCommitted: boolean;
  /** The commit time. Only if the transaction stamps rows. */
  readonly time?: HlcTime | undefined;
  /** Not below the log entry of the home's decision. */
  readonly clock?: HlcTime;
}

/** From the home, to learn whether a group has prepared. If it has not, it never will: it raises its floor first. */
export interface StateRequest {
  readonly kind: "state";
  readonly attempt: Attempt;
}

/** To the home, from a group that has heard nothing for a while, or from a coordinator that has lost an answer. */
export interface OutcomeRequest {
  readonly kind: "outcome";
  readonly attempt: Attempt;
  /** The coordinator asks, and not a group. It has confirmed nothing, so a commit would still be remembered. */
  readonly isRemembered?: boolean;
}

export type TransactionRequest =
  | OptimisticReadRequest
  | FindRequest
  | ReadRequest
  | AwaitRequest
  | ConfirmRequest
  | PrepareRequest
  | CommitRequest
  | AbortRequest
  | FinishRequest
  | StateRequest
  | OutcomeRequest;

export type TransactionAnswer =
  /** To `read`. `headers` has the rows of `keys`. Then the values of `rows` and the pages of `ranges`, in their order. */
  | (Evaluated & {
      readonly kind: "rows";
      /** The group's clock. Expiry is judged by the highest clock of all groups. */
      readonly clock: HlcTime;
      readonly headers: readonly (ByteString | null)[];
      readonly rows: readonly (ByteString | null)[];
      /** The answer rests on effects that are not committed yet. */
      readonly isTentative?: boolean;
      readonly ranges: readonly {
        readonly keys: readonly ByteString[];
        readonly values: readonly ByteString[];
        readonly isDone: boolean;
      }[];
    })
  /** To `optimisticRead`. There are neither replies nor headers if one of the keys may have changed. */
  | (Evaluated & {
      readonly kind: "headers";
      readonly clock: HlcTime;
      readonly mark: CommitMark;
      readonly headers: readonly (ByteString | null)[];
    })
  /** Yes. To `confirm`: untouched. To `prepare` and `state`: the record is committed. To the others: it is logged. */
  | {
      readonly kind: "done";
      readonly clock: HlcTime;
      /** To `await` and `find`: the key that has data, if that is certain. */
      readonly readyKey?: ByteString | null;
      /** To `prepare` and `state`, if the group stamps rows: the time in its record. The latest of these is the commit time. */
      readonly time?: HlcTime | undefined;
      /** To `prepare`: the group's commit index. */
      readonly index?: number;
    }
  /** A definite no: this attempt will never take effect in this group. The next one must start above `floor`. */
  | { readonly kind: "refused"; readonly floor: HlcTime }
  /** To `outcome`. `unknown` if the home may have forgotten a commit. To a participant this means "aborted". */
  | {
      readonly kind: "outcome";
      readonly outcome: "committed" | "aborted" | "undecided" | "unknown";
      /** With `committed`: the commit time, if there is one, and the home's commit index and clock. */
      readonly time?: HlcTime | undefined;
      readonly clock?: HlcTime;
      readonly index?: number;
    }
  /** This node does not lead the group, and has done nothing. */
  | { readonly kind: "notLeader" }
  /** No answer will come, because a connection or the leadership was lost. The request may have been served. */
  | { readonly kind: "unanswered" };

/** `notSent`: the bytes have not left. */
export type TransactionOutcome = TransactionAnswer | { readonly kind: "notSent" };

export interface TransactionTransport {
  /** Sends a request to the node that leads `group`. `done` is called exactly once, on a later turn. */
  request(
    node: number,
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void;
}

/** Serves the requests for one group on its leader. `done` may be called during the call. */
export interface TransactionParticipant {
  serve(request: TransactionRequest, done: (answer: TransactionAnswer) => void): void;
}
