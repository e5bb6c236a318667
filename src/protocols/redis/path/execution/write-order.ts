// Keeps the order of a connection's commands in the groups that this node leads. In one group, its log does that. A command of another group joins the
// round of the uncommitted one before it, so it never takes effect without that one (kv/rounds/README.md). If it cannot join, it waits.
//
// That includes reads. Otherwise a pipeline `SET a 1`, `GET b` and another client's `SET b 1`, then `GET a` could both find nothing.
import { whenCommitted } from "../../../../database/kv/index";
import type { Evaluator } from "../../../../database/kv/index";

export class WriteOrder {
  /** The batch that takes effect last among those of the connection's commands. */
  private source: Evaluator | undefined = undefined;
  private sequence = 0;
  /** The group at whose open batch the last replies wait, and that batch. */
  private gate: Evaluator | undefined = undefined;
  private gateSequence = 0;

  /** An earlier command is not committed yet. */
  get isPending(): boolean {
    return this.source !== undefined && this.sequence > this.source.releasedSequence;
  }

  /** Whether a command of this group could take effect before an earlier one. */
  mayOvertake(evaluator: Evaluator): boolean {
    return this.source !== evaluator && this.isPending;
  }

  /** Puts all further commands of the group after the earlier ones. Returns false if they have to `wait`. */
  follow(evaluator: Evaluator): boolean {
    if (!evaluator.mayJoin(this.source!)) return false;
    evaluator.join(this.source!);
    this.source = evaluator;
    this.sequence = evaluator.overlay.open.sequence;
    return true;
  }

  /**
   * The batch for the reply of a command that has followed. Even without effects, it must be lost with the earlier commands: if they run
   * again, so must it.
   */
  batchFor(evaluator: Evaluator, sequence: number): number {
    const follows = sequence >= 0 && evaluator === this.source && this.isPending;
    return follows ? Math.max(sequence, this.sequence) : sequence;
  }

  /** Calls `resume` when the earlier commands are committed or lost. */
  wait(resume: () => void): void {
    const source = this.source!;
    whenCommitted({ source, sequence: this.sequence }, source.scheduler, resume, resume);
  }

  /**
   * The group at whose open batch a reply may wait instead of at that of `evaluator`. All replies of a round then share one gate, which is much
   * cheaper than one for each change of group.
   */
  gateFor(evaluator: Evaluator): Evaluator {
    const { round, sequence } = evaluator.overlay.open;
    const open = this.gate?.overlay.open;
    if (round !== undefined && open?.round === round && open.sequence === this.gateSequence)
      return this.gate!;
    this.gate = evaluator;
    this.gateSequence = sequence;
    return evaluator;
  }

  /** A reply waits for this batch. */
  awaits(evaluator: Evaluator, sequence: number): void {
    if (evaluator === this.source && sequence < this.sequence) return;
    this.source = evaluator;
    this.sequence = sequence;
  }
}
