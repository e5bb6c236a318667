// Brings the sealed batches of a group to its log, in their order. Most are one entry, and are proposed at once.
//
// The batch of a round (rounds/README.md) is logged twice: first as a *part*, which changes no key, and then as its *end*. Later batches
// may rest on its effects, so they wait here until the round is committed. An end shares its entry with the next part.
//
//   batches    7         8 in a round    9 in a round      10
//   entries    7         part 8          end 8, part 9     end 9    10
import { RingQueue } from "../../../base/primitives/index";
import type { Pacer, Scheduler } from "../../../base/primitives/index";
import type { GroupHandle } from "../../../raft/host/index";
import { PAYLOAD_HEADER_BYTES } from "../../../storage/engine/index";
import type { EvaluatorLimits } from "../evaluator-options";
import type { HybridClock } from "../hybrid-clock";
import type { RoundBatch } from "../rounds/round";
import { entryOf, newPart } from "../rounds/round-entry";
import type { Part } from "../rounds/round-entry";
import type { OldHead, PartName } from "../rounds/round-rows";
import type { Batch } from "./batch";
import { latestOperations } from "./latest-operations";

export interface ProposalScope {
  readonly group: GroupHandle;
  readonly scheduler: Scheduler;
  readonly pacer?: Pacer | undefined;
  readonly hlc: HybridClock;
  readonly limits: EvaluatorLimits;
}

/** The last part that was proposed, until its end is. */
export interface Unended {
  readonly batch: Batch;
  readonly part: Part;
  /** The entry of the part. 0 when it is committed. */
  index: number;
}

/** Returns the index of the batch's last entry, or 0 if the term has ended. Fragments that are in the log by then are never completed. */
export function propose({ group, hlc, limits }: ProposalScope, batch: Batch, term: number): number {
  let index = 0;
  for (const payload of batch.seal(term, 0, hlc, limits.maxEntryBytes)) {
    index = group.propose(payload, term, batch.maySyncInPlace);
    if (index === 0) break;
  }
  return index;
}

export class Proposals {
  /** Sealed batches that are not proposed, oldest first. */
  readonly waiting = new RingQueue<Batch>();
  unended: Unended | undefined;
  /** The rows of earlier leader epochs. */
  oldHeads: readonly OldHead[] = [];
  /** The partners of this leader epoch's parts. */
  private groups: readonly number[] = [];
  private cancelLingering: (() => void) | undefined;

  constructor(
    private readonly scope: ProposalScope,
    private readonly owner: { readonly leadershipTerm: number; readonly leadership: { following(): void } },
  ) {}

  /** A batch that is sealed now would have to wait. */
  get isBlocked(): boolean {
    return this.waiting.length > 0 || this.awaitsRound;
  }

  get isEmpty(): boolean {
    return this.waiting.length === 0 && this.unended === undefined;
  }

  private get awaitsRound(): boolean {
    return this.unended !== undefined && this.unended.batch.round!.phase !== "committed";
  }

  isNext(batch: RoundBatch): boolean {
    return this.waiting.peek() === batch && !this.awaitsRound;
  }

  /** Proposes all batches that need not wait. Leadership may turn out to be lost. */
  advance(): void {
    const { waiting } = this;
    for (let batch = waiting.peek(); batch !== undefined && !this.awaitsRound; batch = waiting.peek()) {
      if (batch.round !== undefined) return batch.round.proposeIfReady();
      if (!this.end()) return;
      const index = this.log(batch);
      if (index === 0) return;
      waiting.shift();
      batch.index = index;
    }
  }

  proposePart(batch: Batch, name: PartName, partners: readonly PartName[]): void {
    const { unended } = this;
    const { bytes, length, operationCount } = latestOperations(batch);
    const part = newPart(
      name,
      partners,
      bytes.subarray(PAYLOAD_HEADER_BYTES, length),
      operationCount,
      this.groups,
    );
    this.groups = part.groups;
    const entry = this.entryOf(unended?.part, part);
    entry.maySyncInPlace = batch.maySyncInPlace;
    const index = this.log(entry);
    if (index === 0) return;
    if (unended !== undefined) unended.batch.index = index;
    this.waiting.shift();
    this.unended = { batch, part, index };
  }

  /** The log is committed up to `index`. */
  committed(index: number): void {
    const { unended } = this;
    if (unended === undefined || unended.index === 0 || unended.index > index) return;
    unended.index = 0;
    unended.batch.round!.partLogged();
  }

  /** Proposes the end of the last round, if that is committed. Returns false if leadership was lost. */
  end(): boolean {
    const { unended } = this;
    if (unended === undefined || this.awaitsRound) return true;
    const index = this.log(this.entryOf(unended.part, undefined));
    if (index === 0) return false;
    unended.batch.index = index;
    this.unended = undefined;
    return true;
  }

  /** No client waits for the end, so it waits some milliseconds for the next part. Under load, one timer serves many rounds. */
  endLater(): void {
    const { unended, scope } = this;
    if (unended === undefined || this.awaitsRound) return;
    const { lingerMs } = scope.limits;
    this.cancelLingering ??= scope.scheduler.after(scope.pacer?.stretch(lingerMs) ?? lingerMs, () => {
      this.cancelLingering = undefined;
      if (this.unended === unended) this.end();
      else this.endLater();
    });
  }

  clear(): void {
    this.waiting.clear();
    this.groups = [];
    this.unended = undefined;
    this.cancelLingering?.();
    this.cancelLingering = undefined;
  }

  /**
   * A group that has committed a part together with this leader epoch has ended all its earlier ones, and will never ask about them. So the row of an
   * earlier leader epoch goes when all its partners have done that.
   */
  private entryOf(ended: Part | undefined, next: Part | undefined): Batch {
    const entry = entryOf(ended, next);
    if (ended === undefined || this.oldHeads.length === 0) return entry;
    const isNeeded = ({ groups }: OldHead): boolean => groups.some((group) => !ended.groups.includes(group));
    for (const head of this.oldHeads) if (!isNeeded(head)) entry.delete(head.key);
    this.oldHeads = this.oldHeads.filter(isNeeded);
    return entry;
  }

  private log(batch: Batch): number {
    const index = propose(this.scope, batch, this.owner.leadershipTerm);
    if (index === 0) this.owner.leadership.following();
    return index;
  }
}
