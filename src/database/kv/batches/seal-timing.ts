// Decides when the open batch of a group is sealed.
//
// A batch is sealed at the end of the turn. If the log thread is busy then, the batch stays open until that thread is free,
// so one entry holds everything that was evaluated in the meantime. It also stays open while many operations wait for their
// commit, or while no client waits for it.
import type { Clock, Pacer, RingQueue, Scheduler } from "../../../base/primitives/index";
import type { GroupHandle } from "../../../raft/host/index";
import type { EvaluatorLimits } from "../evaluator-options";
import type { Overlay } from "../rows/overlay";
import type { Batch } from "./batch";
import type { Proposals } from "./proposals";

/**
 * While many operations wait for their commit, a small open batch collects more: fewer and larger batches cost all nodes less CPU
 * time. Between distant nodes with few clients, or when commits take long, batches never wait (perf-reports/replication.md).
 */
const MANY_UNCOMMITTED_OPERATIONS = 128;
const LARGE_BATCH_OPERATIONS = 256;
const LONG_COMMIT_MS = 50;
/**
 * Where commits are this quick, a few waiting operations are reason enough. A quick commit proves that the voters are near, so it counts for
 * a long time. Slower ones then come from load, and more batches would only add to it.
 */
const QUICK_COMMIT_MS = 4;
const QUICK_COUNTS_MS = 60_000;
const SOME_UNCOMMITTED_OPERATIONS = 4;

interface TimingScope {
  readonly group: GroupHandle;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly pacer: Pacer | undefined;
  readonly overlay: Overlay;
  readonly limits: EvaluatorLimits;
  readonly owner: { readonly available: boolean; readonly busy: boolean };
  readonly proposals: Proposals;
  /** Sealed batches, oldest first. */
  readonly uncommitted: RingQueue<Batch>;
}

export class SealTiming {
  private isScheduled = false;
  /** The open batch waits for the log thread, and is sealed when that can take it. */
  private waitsForLog = false;
  private cancelLingering: (() => void) | undefined;
  private uncommittedOperations = 0;
  private lastQuickCommitMs = -Infinity;

  constructor(
    private readonly scope: TimingScope,
    private readonly seal: () => void,
  ) {}

  /** Looks at the open batch at the end of this turn. */
  schedule(): void {
    if (this.isScheduled || this.waitsForLog) return;
    this.isScheduled = true;
    this.scope.scheduler.atTurnEnd("evaluate", this.sealIfDue);
  }

  hurry(): void {
    const { open } = this.scope.overlay;
    if (open.isEmpty || open.isAwaited) return;
    open.isAwaited = true;
    this.schedule();
  }

  readonly sealIfDue = (): void => {
    this.isScheduled = false;
    const { overlay, owner } = this.scope;
    // The open batch of a long write is sealed when the write ends.
    if (!owner.available || owner.busy) return;
    if (!(overlay.open.round?.holdsBack ?? this.holdsBack())) this.seal();
  };

  holdsBack(): boolean {
    const { group, limits, overlay, pacer, proposals, scheduler } = this.scope;
    const { open } = overlay;
    if (proposals.isBlocked) return true;
    if (group.logIsBusy) {
      if (!this.waitsForLog) group.awaitLogSync();
      this.waitsForLog = true;
      return true;
    }
    if (open.isAwaited || open.isEmpty || limits.lingerMs === 0) return this.collectsMore;
    this.cancelLingering ??= scheduler.after(
      pacer?.stretch(limits.lingerMs) ?? limits.lingerMs,
      this.lingered,
    );
    return true;
  }

  private readonly lingered = (): void => {
    this.cancelLingering = undefined;
    this.hurry();
  };

  stopLingering(): void {
    this.cancelLingering?.();
    this.cancelLingering = undefined;
  }

  /** The open batch stays open until the next turn that writes, or until an earlier batch is committed. */
  private get collectsMore(): boolean {
    const { clock, overlay, uncommitted } = this.scope;
    const oldest = uncommitted.peek();
    const { isAwaited, operationCount } = overlay.open;
    if (oldest === undefined || operationCount >= LARGE_BATCH_OPERATIONS) return false;
    const nowMs = clock.monotonicMs();
    const areVotersNear = nowMs - this.lastQuickCommitMs < QUICK_COUNTS_MS;
    const enough = areVotersNear ? SOME_UNCOMMITTED_OPERATIONS : MANY_UNCOMMITTED_OPERATIONS;
    if (isAwaited && this.uncommittedOperations < enough) return false;
    return nowMs - oldest.sealedAtMs < LONG_COMMIT_MS;
  }

  /** The log thread has ended a sync. Everything that was evaluated during that sync becomes one entry. */
  logSynced(): void {
    if (!this.waitsForLog) return;
    this.waitsForLog = false;
    const { owner, proposals } = this.scope;
    if (owner.available && !owner.busy && !proposals.isBlocked) this.seal();
  }

  sealed(batch: Batch): void {
    this.uncommittedOperations += batch.operationCount;
  }

  committed(batch: Batch, nowMs: number): void {
    this.uncommittedOperations -= batch.operationCount;
    if (nowMs - batch.sealedAtMs < QUICK_COMMIT_MS) this.lastQuickCommitMs = nowMs;
  }

  /** Leadership was lost. */
  lost(): void {
    this.uncommittedOperations = 0;
    this.waitsForLog = false;
  }
}
