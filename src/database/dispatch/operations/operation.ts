// An operation is a request of any protocol, described so that `dispatch/` can run it wherever its rows are.
import type { ByteString, Span, Tracer } from "../../../base/primitives/index";
import type {
  Evaluator,
  Markers,
  HlcTime,
  NotReady,
  Page,
  ScanLimits,
  GroupSession,
  Steps,
} from "../../kv/index";
import type { KeySet } from "../../routing/index";
import type { RowCount, TallyName } from "../../../storage/engine/index";
import type { Outcome } from "../outcome";

export type Target = { readonly row: ByteString } | { readonly group: number } | "allGroups";

/**
 * An operation sees plain rows (storage/engine/plain-rows.ts). Locks and owners are checked on every access. It also sees its group's copy of the
 * rows that describe tables. To change those, it needs the target "allGroups".
 */
export interface Rows extends Pick<
  GroupSession,
  "get" | "put" | "delete" | "nowMs" | "stampMs" | "newVersion"
> {
  /** A page of this group's rows, without those that it is receiving or has released. It may lack `markers`. Only for an operation of one group. */
  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, markers?: Markers): Page | NotReady;
  /** Whether a `scan` of this range would wait for a transaction. */
  isLocked(lower: ByteString, upper: ByteString): boolean;
  /** Whether a change of this row would wait for a transaction. */
  isRowLocked(key: ByteString): boolean;
  /**
   * From here on, reads wait only for transactions that had locked their rows when the operation first ran. They see the old rows of later
   * ones, which cannot have ended before the request began. Without this, overlapping transactions can stop a long read for ever.
   */
  passLaterLocks(): void;
  /** Deletes the rows in [lower, upper), which nothing will ever read or write again. Only for an operation of one group. */
  deleteGarbage(lower: ByteString, upper: ByteString): void;
  /** false while a range may have rows of a move that must not change: the group takes part in a move, or all its keys are locked. */
  readonly mayDeleteGarbage: boolean;
  /** The keys of this group. undefined if it has never taken part in a move, and so owns what every version of the catalog says. */
  readonly ownedKeys: KeySet | undefined;
  /** The group's clock. It is not below the time of any write that the group has acknowledged. */
  readonly clock: HlcTime;
  /** Whether a client's time is above the group's clock, and more than a second ahead of the node's time. */
  isFuture(time: HlcTime): boolean;
  /**
   * Makes sure that the group never gives a write this time or an earlier one. After it, a `read` waits only for transactions that may
   * commit at or before this time. Only for an operation of one group.
   */
  closeTime(time: HlcTime): Steps;
  /** Counts the rows of this group, with all that it has acknowledged. Only for an operation of one group, once, and with at least one tally. */
  count(tallies: readonly TallyName[]): Steps<GroupCounts>;
  /**
   * The group's evaluator, whose session has the present evaluation, for an operation that also uses Redis keys. It must have a target
   * in the slot of each such key. Only for an operation of one group.
   */
  withKeys(): Evaluator;
  /** The group that owns a row. */
  groupOf(key: ByteString): number;
}

/** Of one moment. */
export interface GroupCounts {
  readonly counts: readonly RowCount[];
  readonly ownedKeys: KeySet | undefined;
}

/** Turns input and output into bytes, for the way to another node and back. */
export interface Codec<In, Out> {
  encodeInput(input: In): Buffer;
  decodeInput(bytes: Buffer): In;
  encodeOutput(output: Out): Buffer;
  decodeOutput(bytes: Buffer): Out;
}

export interface Operation<In, Out> {
  /** The same on all nodes, and in all releases. */
  readonly name: string;
  /** A `remove` frees space, so it also runs while disks are short. */
  readonly kind: "read" | "write" | "remove";
  /** It changes keys for a client, so read-only shards refuse it. Upkeep goes on there. */
  readonly isClientWrite?: true;
  /** A second run does no harm. So it logs no receipt, and its output is encoded only after its commit. */
  readonly isIdempotent?: true;
  readonly codec: Codec<In, Out>;
  /** If the operation reaches for a row of a further group, it runs again as a transaction. */
  targets(input: In): readonly Target[];
  /** May run many times. Only the last run has effects. After "load" it starts again. */
  run(rows: Rows, input: In): Steps<Out>;
}

export interface RunOptions {
  /** An eventual read is answered by a leader even if it has no lease. */
  readonly consistency: "strong" | "eventual";
  /** Monotonic. */
  readonly deadlineMs: number;
  /** That of the client's request, if it is traced. */
  readonly span?: Span | undefined;
}

export interface OperationRunner {
  /** A request takes its `active` span when it begins. */
  readonly tracer?: Tracer | undefined;
  /** Calls `done` once, unless the run is cancelled. That may happen before this call returns. */
  run<In, Out>(
    operation: Operation<In, Out>,
    input: In,
    options: RunOptions,
    done: (outcome: Outcome<Out>) => void,
  ): { cancel(): void };
  /** Waits before another try, after answers that disagree about the owners of keys. */
  awaitRoutes(resume: () => void): { cancel(): void };
}
