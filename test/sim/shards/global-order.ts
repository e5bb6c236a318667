// One order of everything that the groups of a run have evaluated. The search for a valid order (linearizability.ts) tries it first,
// and need not trust it.
//
// Every event gets the next number: an evaluation, the commit of a log entry, the decision of a transaction over several groups.
//
//   a write                    the number of its commit
//   a write in a round         the number of the last commit among the round's parts
//   a read of committed state  the number of its evaluation
//   a read behind a write      the later one of both
//   a transaction              the number of its decision: all its keys are locked or unchanged in all groups at that time
//
// No command is placed behind its own reply. This matters for a read behind a write of another key. If the leader is lost, the write gets
// UNKNOWN and the read gets its value. The next leader may commit the write much later.
//
// Example: MSET a 1 b 2 locks a and b at 10 and 12, is decided at 20, and ends at 25 and 27. A command on a or b is evaluated before
// the lock, and is committed before 20, or after the end.
import type { EvaluationNumbers } from "../checks/evaluation-notes";
import { SEVERAL_GROUPS } from "../cluster/clients/cluster-history";
import type { Order } from "../checks/history";
import type { GroupRecords } from "../cluster/checks/run-records";

type Batch = Pick<Order, "epoch" | "group" | "sequence">;

export class GlobalOrder {
  /** For each number: the step of the run in which it was drawn. */
  private readonly steps = [0];
  /** For each group, at each log index: the number of the commit. */
  private readonly commits = new Map<number, number[]>();

  constructor(
    private readonly records: ReadonlyMap<number, GroupRecords>,
    private readonly agenda: { readonly step: number },
  ) {}

  /** A transaction belongs to SEVERAL_GROUPS. Its place is its sequence, which is 0 until it is decided. */
  readonly next = (): number => this.steps.push(this.agenda.step) - 1;

  numbersOf(group: number): EvaluationNumbers {
    return { group, next: this.next };
  }

  /**
   * The leader knows now that all entries up to this one are committed. Followers may have known it before, if the disk of the leader
   * is slow.
   */
  committed(group: number, index: number): void {
    const commits = this.commits.get(group) ?? [0];
    this.commits.set(group, commits);
    while (commits.length <= index) commits.push(this.next());
  }

  survived(order: Batch): boolean {
    if (order.group === SEVERAL_GROUPS) return order.sequence > 0;
    return this.partsOf(order).every((part) => {
      const { proposals, raft } = this.records.get(part.group)!;
      return proposals.survived(part, raft.committed);
    });
  }

  /** The batch of an evaluation, and all others of its round. */
  private partsOf(order: Batch): readonly Batch[] {
    const partners = this.records.get(order.group)!.proposals.of(order)?.round?.partners ?? [];
    return [
      order,
      ...partners.map(({ group, leaderEpoch, sequence }) => ({ group, epoch: leaderEpoch.term, sequence })),
    ];
  }

  /** The place of an evaluation among those of all groups. `returned` is the step in which its command returned. */
  placeOf(order: Order, returned: number): Order {
    let place = order.group === SEVERAL_GROUPS ? order.sequence || order.count : this.numberOf(order);
    while (this.steps[Math.floor(place)]! > returned) place = Math.floor(place) - 0.5;
    return { ...order, group: SEVERAL_GROUPS, epoch: 0, sequence: place, committed: false };
  }

  private numberOf(order: Order): number {
    const { sequence, epoch, committed, count } = order;
    // A long read may begin while its batch is open. It shows the whole batch, so it follows all its writes.
    const behind = Math.max(count, (this.commitOf(order) ?? 0) + (committed ? 0.25 : 0));
    if (!committed) return behind;
    // A long read shows an older state than the latest one.
    const next = this.commitOf({ ...order, epoch, sequence: sequence + 1 });
    return next === undefined ? behind : Math.min(behind, next - 0.5);
  }

  private commitOf(order: Order): number | undefined {
    if (!this.survived(order)) return undefined;
    const commits = this.partsOf(order).map(
      (part) =>
        this.commits.get(part.group)?.[this.records.get(part.group)!.proposals.of(part)!.index] ?? Infinity,
    );
    return commits.includes(Infinity) ? undefined : Math.max(...commits);
  }
}
