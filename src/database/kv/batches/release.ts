// Waiting for a batch to be committed. Each group numbers its batches itself, so a batch is named by its source and its
// sequence.
import type { Scheduler, Span } from "../../../base/primitives/index";

/** Waits for the outcome of a batch. One of its methods is called, once. */
export interface ReleaseWaiter {
  /** The batch and all before it are committed. */
  released(): void;
  /**
   * Leadership of the source's group or the disk was lost. The outcome of batches from `firstUnknown` on is unknown.
   * Batches from `firstNotProposed` on were certainly not proposed.
   */
  lost(firstUnknown: number, firstNotProposed: number, source: ReleaseSource): void;
}

/** The evaluator of a group, as others wait for its batches. */
export interface ReleaseSource {
  /** Batches up to this one are committed. */
  readonly releasedSequence: number;
  /** Registers for the outcome of a batch that is not committed. */
  waitFor(sequence: number, waiter: ReleaseWaiter): void;
  /** Within `lost`: finds out what becomes of the lost batches (doubt.ts). */
  readonly doubt?: { whenDecided(sequence: number, done: (verdict: Verdict) => void): void } | undefined;
}

/** The outcome of a batch. */
export type Verdict = "done" | "notRun" | "unknown";

/** A batch that must be committed before something is true. */
export interface AwaitedBatch {
  readonly source: ReleaseSource;
  readonly sequence: number;
}

export function isReleased({ source, sequence }: AwaitedBatch): boolean {
  return sequence <= source.releasedSequence;
}

/**
 * Calls `committed` when a batch is committed, or `lost` if leadership is lost first. `isProposed` means that the batch may still be
 * committed. The callbacks may evaluate commands, so they never run within a call of the evaluator.
 */
export function whenCommitted(
  { source, sequence }: AwaitedBatch,
  scheduler: Scheduler,
  committed: () => void,
  lost?: (isProposed: boolean) => void,
): void {
  if (sequence <= source.releasedSequence) return committed();
  source.waitFor(sequence, {
    released: () => scheduler.atTurnEnd("evaluate", committed),
    lost: (_firstUnknown, firstNotProposed) =>
      scheduler.atTurnEnd("evaluate", () => lost?.(sequence < firstNotProposed)),
  });
}

/**
 * Of two batches, the one to wait for. If they belong to different groups, this is the first: the order of effects in
 * different groups is open.
 */
export function laterOf(
  one: AwaitedBatch | undefined,
  other: AwaitedBatch | undefined,
): AwaitedBatch | undefined {
  if (one === undefined) return other;
  return one.source === other?.source && other.sequence > one.sequence ? other : one;
}

/** Gives the wait for a batch a span, unless it is committed already. `ended` hears why it is not, or undefined. */
export function traceCommit(
  parent: Span,
  { source, sequence }: AwaitedBatch,
  shard: number,
  ended?: (failure?: string) => void,
): void {
  if (sequence <= source.releasedSequence) return ended?.();
  const span = parent.child("commit", { "basalt.shard": shard });
  const end = (failure?: string): void => {
    span.end(failure);
    ended?.(failure);
  };
  source.waitFor(sequence, { released: () => end(), lost: () => end("the leadership was lost") });
}
