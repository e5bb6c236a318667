// The way of a group's batches from the open batch to storage:
//
//   open ──seal, propose──▶ uncommitted ──committed──▶ unapplied ──applied──▶ done
//
// seal-timing.ts decides when a batch is sealed. The open batches of several groups can be joined in a round (rounds/group-rounds.ts).
import { RingQueue, assert } from "../../../base/primitives/index";
import type { Pacer } from "../../../base/primitives/index";
import type { GroupHandle } from "../../../raft/host/index";
import type { Databases } from "../databases";
import type { EvaluatorLimits, EvaluatorOptions } from "../evaluator-options";
import { GroupRounds } from "../rounds/group-rounds";
import type { RoundOwner, RoundParts } from "../rounds/group-rounds";
import type { Overlay } from "../rows/overlay";
import type { Awaiting } from "./awaiting";
import type { Batch } from "./batch";
import { BatchBuffers, firstBatch } from "./batch-buffers";
import type { Doubt } from "./doubt";
import type { RowWriter } from "./held-changes";
import { Proposals } from "./proposals";
import type { ReleaseSource, ReleaseWaiter } from "./release";
import { SealTiming } from "./seal-timing";

/** The evaluator, as the pipeline sees it. */
export interface BatchOwner extends ReleaseSource, RoundOwner {
  /** A long write holds the group, and the open batch is its own. */
  readonly busy: boolean;
  readonly options: Pick<EvaluatorOptions, "rounds" | "standby">;
  readonly leadership: RoundOwner["leadership"] & { following(): void };
  readonly databases: Databases;
  /** Receives the time from sealing to commit for every batch. */
  readonly onCommit: ((ms: number) => void) | undefined;
  /** May add rows to a batch that is about to be sealed. */
  readonly beforeSeal: ((batch: RowWriter) => void) | undefined;
  readonly feeds: { seal(): void };
  readonly backpressure: { changeInFlight(bytes: number): void };
}

interface PipelineParts extends RoundParts {
  readonly group: GroupHandle;
  readonly awaiting: Awaiting;
  readonly pacer: Pacer | undefined;
}

/** The effects of a round also lie in the entry of its part, and then in that of its end. */
function bytesInFlight({ length, round }: Batch): number {
  return round === undefined ? length : 2 * length;
}

export class BatchPipeline {
  private readonly overlay: Overlay;
  readonly proposals: Proposals;
  readonly timing: SealTiming;
  private readonly buffers: BatchBuffers;
  /** Sealed batches, oldest first. */
  readonly uncommitted = new RingQueue<Batch>();
  private readonly unapplied = new RingQueue<Batch>();
  readonly rounds: GroupRounds;
  /** Batches up to this one are committed, and their waiters have heard it. */
  releasedSequence = 0;
  /** The operations of this group alone. `statistics` has those of the whole node. */
  operationsTotal = 0;
  /** The latest time at which an applied batch judged expiry. */
  private appliedJudgedMs = 0;
  /** The clock value of the newest committed batch. */
  committedClockMs = 0;
  /** The batches that were in flight when leadership was last lost. */
  doubt: Doubt | undefined;
  committedClockCounter = 0;

  constructor(
    private readonly owner: BatchOwner,
    private readonly limits: EvaluatorLimits,
    private readonly parts: PipelineParts,
  ) {
    this.overlay = parts.overlay;
    this.proposals = new Proposals({ ...parts, limits }, owner);
    const { proposals, uncommitted } = this;
    this.timing = new SealTiming({ ...parts, limits, owner, proposals, uncommitted }, () => this.seal());
    this.rounds = new GroupRounds(this, owner, parts);
    this.buffers = new BatchBuffers(limits.maxBatchBytes);
  }

  // ── Sealing ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** An evaluation has written to the open batch. Seals a full batch at once, which may end the leadership. */
  written(): void {
    if (this.overlay.open.length >= this.limits.maxBatchBytes) this.seal();
    else this.timing.schedule();
  }

  /** Somebody waits for the open batch, although nobody was expected to. */
  hurry(): void {
    this.timing.hurry();
  }

  /** Seals the open batch, and proposes it unless a round is before it. Afterwards the owner is not available if leadership was lost. */
  seal(): void {
    const { isEmpty, round } = this.overlay.open;
    if (isEmpty) return;
    if (round !== undefined) return round.seal();
    this.close();
    this.proposals.advance();
  }

  close(): void {
    assert(this.owner.options.standby === undefined, "a standby logs only the rows of its primary");
    const batch = this.overlay.open;
    this.timing.stopLingering();
    batch.writeHeld();
    const { owner } = this;
    const { hlc } = this.parts;
    owner.beforeSeal?.(batch);
    owner.feeds.seal();
    batch.sealedAtMs = this.parts.clock.monotonicMs();
    batch.maySyncInPlace = this.parts.awaiting.seal(batch);
    hlc.observe(hlc.eraMs + hlc.lastReadMs(), 0);
    batch.clockMs = hlc.ms;
    batch.clockCounter = hlc.counter;
    owner.backpressure.changeInFlight(bytesInFlight(batch));
    this.count(batch);
    this.uncommitted.push(batch);
    this.proposals.waiting.push(batch);
    this.timing.sealed(batch);
    this.overlay.sealed(this.buffers.batchAfter(batch));
  }

  private count({ operationCount, length }: Batch): void {
    const { statistics } = this.parts;
    this.operationsTotal += operationCount;
    statistics.batchesTotal++;
    statistics.operationsTotal += operationCount;
    statistics.bytesTotal += length;
    statistics.batchOperations.record(operationCount);
    statistics.batchBytes.record(length);
  }

  // ── After sealing ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** Registers for the outcome of a batch that is not committed. */
  waitFor(sequence: number, waiter: ReleaseWaiter): void {
    const { open } = this.overlay;
    if (sequence === open.sequence) {
      open.waiters.push(waiter);
      return;
    }
    const { unreleased } = this.rounds;
    if (sequence === unreleased?.sequence) return void unreleased.waiters.push(waiter);
    const first = this.uncommitted.peek();
    assert(first !== undefined && sequence >= first.sequence, "waiting for a batch that is decided");
    this.uncommitted.at(sequence - first.sequence)!.waiters.push(waiter);
  }

  /** The log is committed up to `index`. */
  committed(index: number): void {
    const { overlay, uncommitted } = this;
    this.rounds.committed(index);
    const nowMs = this.parts.clock.monotonicMs();
    while (uncommitted.length > 0 && uncommitted.peek()!.index <= index)
      this.release(this.commitOldest(nowMs));
    this.proposals.committed(index);
    if (!overlay.open.isEmpty) this.timing.schedule();
  }

  /** From now on, the committed view shows the batch. */
  commitOldest(nowMs: number): Batch {
    const { owner } = this;
    const batch = this.uncommitted.shift()!;
    const elapsedMs = nowMs - batch.sealedAtMs;
    this.timing.committed(batch, nowMs);
    this.parts.awaiting.load.committed(elapsedMs, batch.maySyncInPlace);
    this.unapplied.push(batch);
    this.parts.statistics.commitUs.record(elapsedMs * 1000);
    owner.onCommit?.(elapsedMs);
    this.overlay.committedSequence = batch.sequence;
    this.committedClockMs = batch.clockMs;
    this.committedClockCounter = batch.clockCounter;
    owner.databases.committed(batch.sequence);
    return batch;
  }

  release({ sequence, waiters }: Batch): void {
    this.releasedSequence = sequence;
    for (let i = 0; i < waiters.length; i++) waiters[i]!.released();
  }

  /** The log is applied up to `index`. Returns the last batch that this includes, or 0 if it includes no further one. */
  applied(index: number): number {
    const { owner, unapplied } = this;
    let sequence = 0;
    for (let batch = unapplied.peek(); batch !== undefined; batch = unapplied.peek()) {
      if (batch.index > index) break;
      unapplied.shift();
      owner.backpressure.changeInFlight(-bytesInFlight(batch));
      this.appliedJudgedMs = Math.max(this.appliedJudgedMs, batch.judgedMs);
      sequence = batch.sequence;
    }
    if (sequence !== 0) this.overlay.applied(sequence);
    return sequence;
  }

  /** The latest time at which the batches up to a log index judged expiry. */
  judgedMsUpTo(index: number): number {
    let judgedMs = this.appliedJudgedMs;
    for (let i = 0; i < this.unapplied.length; i++) {
      const batch = this.unapplied.at(i)!;
      if (batch.index > index) break;
      judgedMs = Math.max(judgedMs, batch.judgedMs);
    }
    return judgedMs;
  }

  /** Leadership was lost, and with it every batch that is not committed. */
  lost(): void {
    const { open } = this.overlay;
    const { releasedSequence, rounds } = this;
    const { unreleased } = rounds;
    const firstNotProposed = (this.proposals.waiting.peek() ?? open).sequence;
    const sealed = Array.from({ length: this.uncommitted.length }, () => this.uncommitted.shift()!);
    this.doubt = rounds.doubtAbout(sealed.filter(({ sequence }) => sequence < firstNotProposed));
    this.proposals.clear();
    this.timing.lost();
    this.unapplied.clear();
    rounds.unreleased = undefined;
    // Notify the waiters before the overlay is cleared: until then they rely on `releasedSequence`.
    for (const batch of [unreleased, ...sealed, open]) {
      for (const waiter of batch?.waiters ?? [])
        waiter.lost(releasedSequence + 1, firstNotProposed, this.owner);
    }
    this.clear();
  }

  /** Forgets the open batch and all rows in memory. */
  clear(): void {
    this.timing.stopLingering();
    this.overlay.clear(firstBatch(this.overlay.open.sequence + 1));
    this.releasedSequence = this.overlay.committedSequence;
  }
}
