// Evaluations that a participant makes for transactions, and waiting until they are committed.
import { assert } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { effectsNotProposed, effectsTooLarge, whenCommitted } from "../../kv/index";
import type { Evaluator, GroupSession } from "../../kv/index";
import type { TransactionAnswer } from "../protocol";

export type Answer = (answer: TransactionAnswer) => void;

export class GroupWrites {
  /** `evaluating` is called before each evaluation of `whenFree` and `whenCurrent`, when its wait is over. */
  constructor(
    readonly evaluator: Evaluator,
    private readonly scheduler: Scheduler,
    private readonly evaluating: () => void,
  ) {}

  /** Runs `evaluate` when no long write holds the group. If this node does not lead, it runs `otherwise`. */
  whenFree(evaluate: () => void, otherwise: () => void): void {
    const { evaluator } = this;
    if (!evaluator.available) return otherwise();
    if (evaluator.busy) return evaluator.whenIdle(() => this.whenFree(evaluate, otherwise));
    this.evaluating();
    evaluate();
  }

  /** Runs `evaluate` when it is certain that no other node leads. Answers that rest on the absence of something need this. */
  whenCurrent(evaluate: () => void, otherwise: () => void): void {
    const { evaluator } = this;
    if (!evaluator.available) return otherwise();
    if (evaluator.isCurrent) return this.whenFree(evaluate, otherwise);
    evaluator.confirm((confirmed) => (confirmed ? this.whenFree(evaluate, otherwise) : otherwise()));
  }

  /** Evaluates a change. Returns its batch, or `effectsNotProposed`. `isCalm`: no client waits for it. */
  write(change: (session: GroupSession) => void, isCalm = false): number {
    const { evaluator } = this;
    change(evaluator.beginLatest());
    const sequence = isCalm ? evaluator.finishCalmly() : evaluator.finish();
    assert(sequence !== effectsTooLarge, "a transaction's effects fit into a batch");
    return sequence;
  }

  /**
   * Answers when a batch is committed. If leadership is lost first, the answer says whether the batch may still be committed: a
   * leader that has proposed something must not deny it.
   */
  answerAfter(sequence: number, answer: () => TransactionAnswer, done: Answer): void {
    this.whenCommitted(
      sequence,
      () => done(answer()),
      (isProposed) => done({ kind: isProposed ? "unanswered" : "notLeader" }),
    );
  }

  /** Calls `committed` when a batch is committed, or `lost` if leadership is lost first. */
  whenCommitted(sequence: number, committed: () => void, lost?: (isProposed: boolean) => void): void {
    if (sequence === effectsNotProposed) lost?.(false);
    else whenCommitted({ source: this.evaluator, sequence }, this.scheduler, committed, lost);
  }

  /** Calls `committed` within the evaluator's call that commits the batch, before any reply that waits for it. */
  onCommit(sequence: number, committed: () => void): void {
    const { evaluator } = this;
    if (sequence === effectsNotProposed) return;
    if (sequence <= evaluator.releasedSequence) return committed();
    evaluator.waitFor(sequence, { released: committed, lost: () => undefined });
  }
}
