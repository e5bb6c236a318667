// The two ends of an evaluation in one group: its effects stay in the open batch, or it waits for rows or a lock. Short commands, long writes and
// commands over several groups all end here.
import type { Awaiting } from "../batches/awaiting";
import { effectsNotProposed, effectsTooLarge } from "../batches/batch";
import type { BatchPipeline } from "../batches/batch-pipeline";
import type { ReleaseSource } from "../batches/release";
import type { EvaluatorOptions } from "../evaluator-options";
import type { EvaluatorStatistics } from "../evaluator-statistics";
import type { GroupFeeds } from "../feeds/group-feeds";
import type { HybridClock } from "../hybrid-clock";
import type { EvaluatedChanges } from "../key-events/evaluated-changes";
import type { Watches } from "../key-events/watches";
import type { Loads } from "../rows/loads";
import type { Overlay } from "../rows/overlay";
import type { GroupSession } from "../session";

/** The parts of the evaluator that endings use. */
interface EndingScope extends ReleaseSource {
  readonly options: Pick<EvaluatorOptions, "standby">;
  readonly available: boolean;
  readonly statistics: EvaluatorStatistics;
  readonly hlc: HybridClock;
  readonly overlay: Overlay;
  readonly batches: BatchPipeline;
  readonly awaiting: Awaiting;
  readonly watches: Watches;
  readonly feeds: GroupFeeds;
}

export class Endings {
  constructor(
    private readonly scope: EndingScope,
    readonly changes: EvaluatedChanges,
    private readonly loads: Loads,
  ) {}

  /** Returns the same as `Evaluator.finish`. */
  finish(session: GroupSession): number {
    const sequence = this.keep(session);
    this.scope.watches.evaluated(sequence >= 0);
    if (sequence >= 0) session.effects.tellAnnouncements(this.scope, sequence);
    return sequence;
  }

  private keep(session: GroupSession): number {
    const { effects } = session;
    if (effects.hasWritten) {
      if (!effects.fits) {
        effects.rollback();
        return effectsTooLarge;
      }
      if (this.scope.options.standby !== undefined) {
        effects.dropEffects();
        return this.awaitedBy(0);
      }
      this.keepEffects(session);
      this.scope.batches.written();
      if (!this.scope.available) return effectsNotProposed;
    }
    return this.awaitedBy(session.view.observedSequence);
  }

  keepEffects({ effects, stampMs }: GroupSession): void {
    const { scope } = this;
    scope.statistics.expiredTotal += effects.expiredKeys;
    if (this.changes.isNeeded) effects.tellChanges(this.changes);
    if (effects.captured !== undefined) scope.feeds.keep(effects.captured);
    scope.overlay.open.isAwaited = true;
    this.judgedAt(stampMs);
  }

  /** A view that shows the open batch judges expiry at this time or later. So no later evaluation may judge at an earlier one. */
  judgedAt(stampMs: number): void {
    const { open } = this.scope.overlay;
    open.judgedMs = Math.max(open.judgedMs, stampMs);
    this.scope.hlc.observe(stampMs, 0);
  }

  /** The batch that the reply to an evaluation waits for, or 0. */
  awaitedBy(observedSequence: number): number {
    const { awaiting, batches, overlay } = this.scope;
    if (observedSequence <= batches.releasedSequence) {
      awaiting.goesOn();
      return 0;
    }
    if (observedSequence === overlay.open.sequence) batches.hurry();
    awaiting.waits();
    return observedSequence;
  }

  /** Calls `retry` when the rows that the session has missed are loaded, or when the lock that it has met has ended. */
  load(session: GroupSession, retry: () => void): void {
    const { awaiting, batches, statistics } = this.scope;
    awaiting.goesOn();
    if (session.awaitedLock !== undefined) {
      session.awaitedLock.waiters.push(retry);
      if (session.awaitedLock.isEnding) batches.hurry();
      return;
    }
    statistics.loadsTotal++;
    this.loads.load(session, retry);
  }
}
