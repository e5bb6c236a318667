// The batches that were proposed but not committed when this node lost its leadership. The next leader either commits them or replaces them,
// and this node sees which in its own log.
//
// Example: the leader of term 5 has proposed batches at the indexes 10, 11 and 12. As a follower, it commits entry 10 of term 5, and entry 11
// of term 6. Terms never fall in a log, so only the first batch has taken effect, and the others never will.
import type { Scheduler } from "../../../base/primitives/index";
import type { AwaitedBatch, Verdict } from "./release";

/** After this time without a new leader, the outcome is unknown. */
const TIMEOUT_MS = 10_000;

export interface LostBatches {
  readonly term: number;
  /** The sequence of the first batch that was not committed. */
  readonly firstSequence: number;
  /** The log indexes of that batch and the later ones, as far as they were proposed. */
  readonly indexes: readonly number[];
  /** The batch that was proposed as a part of a round, and the outcome of that round. Its own entry does not tell. */
  readonly part?:
    | { readonly sequence: number; readonly round: { whenDecided(done: (verdict: Verdict) => void): void } }
    | undefined;
}

export class Doubt {
  /** The number of batches that are known to be committed. */
  private committed = 0;
  private phase: "open" | "decided" | "unknown";
  private readonly waiters: (() => void)[] = [];
  private cancelTimer: (() => void) | undefined;

  constructor(
    private readonly lost: LostBatches,
    private readonly scheduler: Scheduler,
  ) {
    this.phase = lost.indexes.length === 0 ? "decided" : "open";
  }

  get isOpen(): boolean {
    return this.phase === "open";
  }

  /** Calls `done` on a later turn, when the outcomes of all batches are known or will never be. */
  whenDecided(sequence: number, done: (verdict: Verdict) => void): void {
    const { part } = this.lost;
    if (sequence === part?.sequence) part.round.whenDecided(done);
    else this.whenLogged(sequence, done);
  }

  /** The same for the entry of a batch, or of its part. */
  whenLogged(sequence: number, done: (verdict: Verdict) => void): void {
    const tell = (): void => this.scheduler.atTurnEnd("evaluate", () => done(this.verdictOf(sequence)));
    if (!this.isOpen) return tell();
    this.waiters.push(tell);
    this.cancelTimer ??= this.scheduler.after(TIMEOUT_MS, () => this.giveUp());
  }

  /** Takes all committed entries, in their order. */
  entriesCommitted(entries: readonly { readonly index: number; readonly term: number }[]): void {
    const { term, indexes } = this.lost;
    for (const entry of entries) {
      if (entry.term === term && entry.index === indexes[this.committed]) this.committed++;
      if (entry.term > term || this.committed === indexes.length) return this.end("decided");
    }
  }

  /** This node will not see the entries: it stops, or a snapshot has replaced its log. */
  giveUp(): void {
    this.end("unknown");
  }

  /** The owner knows that no further batch will be committed. */
  discard(): void {
    this.end("decided");
  }

  private verdictOf(sequence: number): Verdict {
    const at = sequence - this.lost.firstSequence;
    if (at < this.committed) return "done";
    return this.phase === "decided" || at >= this.lost.indexes.length ? "notRun" : "unknown";
  }

  private end(phase: "decided" | "unknown"): void {
    if (!this.isOpen) return;
    this.phase = phase;
    this.cancelTimer?.();
    for (const tell of this.waiters.splice(0)) tell();
  }
}

/** Tells what became of a batch that is not committed yet, even if leadership is lost meanwhile. The evaluator may be the caller. */
export function awaitVerdict({ source, sequence }: AwaitedBatch, done: (verdict: Verdict) => void): void {
  source.waitFor(sequence, {
    released: () => done("done"),
    lost: (_firstUnknown, firstNotProposed) => {
      if (sequence >= firstNotProposed) done("notRun");
      else if (source.doubt === undefined) done("unknown");
      else source.doubt.whenDecided(sequence, done);
    },
  });
}
