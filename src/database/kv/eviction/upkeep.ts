// The evaluations of a leader's background work, for one term.
import type { Evaluator } from "../evaluator";
import { notReady } from "../steps";
import type { NotReady } from "../steps";

export class Upkeep {
  isStopped = false;
  private readonly term: number;

  constructor(
    readonly evaluator: Evaluator,
    /** Nothing is deleted while this returns true, because writes are held. */
    private readonly isHeld: () => boolean,
  ) {
    this.term = evaluator.leadershipTerm;
  }

  get leads(): boolean {
    return !this.isStopped && this.evaluator.available && this.evaluator.leadershipTerm === this.term;
  }

  get mayWrite(): boolean {
    return this.leads && !this.isHeld();
  }

  /** Runs `change` in the latest view, where it is no use of a key. The result is undefined if it cannot run now, or meets a lock. */
  evaluate<T>(change: () => T | NotReady, attempt = 0): T | undefined | Promise<T | undefined> {
    const { evaluator } = this;
    if (!this.mayWrite) return undefined;
    if (evaluator.busy)
      return new Promise((done) => evaluator.whenFree(() => done(this.evaluate(change, attempt))));
    const session = evaluator.beginLatest(attempt);
    session.uses.areCounted = false;
    const result = change();
    if (result !== notReady) {
      const sequence = evaluator.finish();
      evaluator.serveWaitersSoon();
      return sequence < 0 ? undefined : result;
    }
    if (session.awaitedLock === undefined)
      return new Promise((done) => evaluator.loadThen(() => done(this.evaluate(change, attempt + 1))));
    evaluator.abandon();
    return undefined;
  }

  /** Resolves when storage shows everything that was evaluated, or when leadership is lost. */
  applied(): Promise<void> {
    return new Promise((done) => (this.leads ? this.evaluator.views.locate(() => done()) : done()));
  }
}
