// Remembers where in the log each batch was proposed, by period of leadership and sequence. A comparison with the
// committed log then tells whether the batch survived.
import type { Evaluator, PartName } from "../../../src/database/kv/index";
import { around } from "../hooks";
import type { CommittedLog } from "./committed-log";
import type { Order } from "./history";

export interface Proposal {
  readonly index: number;
  readonly term: number;
  /**
   * Set for an entry of another leader. This node may forget that leader's term and use the same term again, so only
   * the payload identifies the entry.
   */
  readonly payload?: Buffer;
  /** Set if the entry is a part of a round. The batch takes effect only if all partners are logged, too, and is applied with a later entry. */
  readonly round?: { readonly partners: readonly PartName[]; readonly batch: { readonly index: number } };
}

export class Proposals {
  /** By epoch, then by sequence. For a batch in fragments, the place of the last fragment. */
  private readonly places = new Map<number, Map<number, Proposal>>();

  watch(evaluator: Evaluator, epoch: () => number): void {
    const own = evaluator.batches.proposals;
    around(own, "log", (log, batch) => {
      const [term, index] = [evaluator.leadershipTerm, log(batch)];
      // The entries of rounds have no sequence of their own.
      if (index !== 0 && batch.sequence !== 0) this.note(epoch(), batch.sequence, { index, term });
      return index;
    });
    around(own, "proposePart", (proposePart, batch, name, partners) => {
      proposePart(batch, name, partners);
      if (own.unended?.batch !== batch) return;
      this.note(epoch(), batch.sequence, {
        index: own.unended.index,
        term: name.leaderEpoch.term,
        round: { partners, batch },
      });
    });
  }

  /** Without a proposal, the batch was refused, together with all its fragments. */
  note(epoch: number, sequence: number, proposal: Proposal | undefined): void {
    const batches = this.places.get(epoch) ?? new Map<number, Proposal>();
    this.places.set(epoch, batches);
    if (proposal === undefined) batches.delete(sequence);
    else batches.set(sequence, proposal);
  }

  of({ epoch, sequence }: Pick<Order, "epoch" | "sequence">): Proposal | undefined {
    return this.places.get(epoch)?.get(sequence);
  }

  /** Whether the batch that was proposed at this position is in the log for good. */
  survived(order: Pick<Order, "epoch" | "sequence">, committed: CommittedLog): boolean {
    const proposal = this.of(order);
    if (proposal === undefined) return false;
    const entry = committed.at(proposal.index);
    if (entry?.term !== proposal.term) return false;
    return proposal.payload === undefined || Buffer.compare(entry.payload, proposal.payload) === 0;
  }

  /** The last batch of a period of leadership that lies within the first `index` entries of the log. */
  lastWithin(epoch: number, index: number): number {
    let last = 0;
    for (const [sequence, proposal] of this.places.get(epoch) ?? []) {
      if ((proposal.round?.batch ?? proposal).index <= index && sequence > last) last = sequence;
    }
    return last;
  }
}
