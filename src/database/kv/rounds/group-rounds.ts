// One group's side of its rounds: it joins its open batch with those of others, proposes its parts, and releases the batch of a committed round.
import { reached } from "../../../base/primitives/index";
import type { Clock, RingQueue, Scheduler } from "../../../base/primitives/index";
import type { Batch } from "../batches/batch";
import { Doubt } from "../batches/doubt";
import type { Proposals } from "../batches/proposals";
import type { SealTiming } from "../batches/seal-timing";
import type { EvaluatorOptions } from "../evaluator-options";
import type { EvaluatorStatistics } from "../evaluator-statistics";
import type { HybridClock } from "../hybrid-clock";
import type { Overlay } from "../rows/overlay";
import { Round } from "./round";
import type { RoundBatch, RoundMember } from "./round";
import type { PartName, LeaderEpoch } from "./round-rows";

/** The evaluator. */
export interface RoundOwner {
  readonly available: boolean;
  readonly leadershipTerm: number;
  readonly options: Pick<EvaluatorOptions, "rounds">;
  readonly leadership: {
    readonly leaderEpoch: LeaderEpoch;
    /** Somebody expects the log to have the effects of every released batch. A round's batch is then released with its end. */
    readonly followsLog: boolean;
    /** Nothing more may be evaluated. */
    failing(): void;
    renewTerm(): void;
  };
}

/** The group's batch pipeline. */
interface Batches {
  readonly proposals: Proposals;
  readonly timing: SealTiming;
  readonly uncommitted: RingQueue<Batch>;
  readonly doubt: Doubt | undefined;
  close(): void;
  commitOldest(nowMs: number): Batch;
  release(batch: Batch): void;
}

export interface RoundParts {
  readonly group: { readonly id: number };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly hlc: HybridClock;
  readonly overlay: Overlay;
  readonly statistics: EvaluatorStatistics;
}

export class GroupRounds implements RoundMember {
  readonly hlc: HybridClock;
  /** The batch of a committed round, while its waiters wait for its end. */
  unreleased: Batch | undefined;
  /** A view waits until the batches up to this one are applied. */
  private shownSequence = 0;

  constructor(
    private readonly batches: Batches,
    private readonly owner: RoundOwner,
    private readonly parts: RoundParts,
  ) {
    this.hlc = parts.hlc;
  }

  get doubt(): Doubt | undefined {
    return this.batches.doubt;
  }

  holdsBack(): boolean {
    return this.batches.timing.holdsBack();
  }

  close(): void {
    this.batches.close();
  }

  /** The open batches of both groups will take effect together. */
  join(other: GroupRounds): void {
    const { open } = this.parts.overlay;
    const theirs = other.parts.overlay.open;
    if (other === this || (open.round !== undefined && open.round === theirs.round)) return;
    if (open.round === undefined) new Round(this.parts.scheduler).add(this, open);
    open.round!.add(other, theirs);
    this.batches.timing.schedule();
  }

  mayPropose(batch: RoundBatch): boolean {
    return this.batches.proposals.isNext(batch);
  }

  nameOf({ sequence }: RoundBatch): PartName {
    return { group: this.parts.group.id, leaderEpoch: this.owner.leadership.leaderEpoch, sequence };
  }

  proposePart(partners: readonly PartName[]): void {
    const batch = this.batches.proposals.waiting.peek()!;
    this.parts.statistics.partsTotal++;
    reached("a group logs its part of a round");
    this.batches.proposals.proposePart(batch, this.nameOf(batch), partners);
  }

  roundCommitted(): void {
    const { batches, owner } = this;
    const { proposals } = batches;
    const batch = batches.commitOldest(this.parts.clock.monotonicMs());
    // Other nodes read such rows and times from their own copies, as soon as they have applied the leader's commit index.
    if (batch.changesOtherRows || batch.required || owner.leadership.followsLog) this.unreleased = batch;
    else batches.release(batch);
    const isEndAwaited =
      this.unreleased !== undefined || !owner.available || batch.sequence <= this.shownSequence;
    // A proposal may find that leadership is lost. All members must have committed the round by then.
    this.parts.scheduler.atTurnEnd("evaluate", () => {
      proposals.advance();
      this.batches.timing.sealIfDue();
      if (isEndAwaited) proposals.end();
      else proposals.endLater();
    });
  }

  /** A view waits until the batches up to this one are applied. So their ends must not linger. */
  hurryEnds(sequence: number): void {
    this.shownSequence = Math.max(this.shownSequence, sequence);
    if (!this.batches.proposals.isEmpty)
      this.parts.scheduler.atTurnEnd("evaluate", () => this.batches.proposals.end());
  }

  roundBroken(broken: Set<RoundMember>): void {
    if (broken.has(this)) return;
    broken.add(this);
    this.owner.leadership.failing();
    for (let at = 0; at < this.batches.uncommitted.length; at++)
      this.batches.uncommitted.at(at)!.round?.break(broken);
    this.parts.overlay.open.round?.break(broken);
  }

  renewTerm(): void {
    this.owner.leadership.renewTerm();
  }

  /** The log is committed up to `index`, which may include the end of a round. */
  committed(index: number): void {
    const { unreleased } = this;
    if (unreleased === undefined || unreleased.index > index) return;
    this.unreleased = undefined;
    this.batches.release(unreleased);
  }

  /** Only the last proposed batch can belong to a round. Its part may be committed already. */
  doubtAbout(proposed: readonly Batch[]): Doubt {
    const { round, sequence = 0 } = proposed.at(-1) ?? {};
    const partIndex = this.batches.proposals.unended?.index ?? 0;
    const indexes = proposed.map((batch) => (batch.round === undefined ? batch.index : partIndex));
    const uncommitted = indexes.filter((index) => index !== 0);
    const lost = {
      term: this.owner.leadershipTerm,
      firstSequence: this.parts.overlay.committedSequence + 1 + indexes.length - uncommitted.length,
      indexes: uncommitted,
      part: round && { sequence, round },
    };
    return new Doubt(lost, this.parts.scheduler);
  }
}
