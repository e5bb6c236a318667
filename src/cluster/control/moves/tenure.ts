// One unbroken leadership of a group, for background work that is written with `async`. Every wait here throws `Interrupted` once the
// leadership is over. So such work needs no checks of its own, and the next leader begins from what is committed.
import { assert } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { effectsNotProposed, effectsTooLarge, notReady, whenCommitted } from "../../../database/kv/index";
import type { Evaluator, NotReady, PinnedView, GroupSession, Steps } from "../../../database/kv/index";

/** The work has lost its purpose, and ends without a result. */
export class Interrupted extends Error {}

/** With this number of earlier attempts, an evaluation reads rows from the disk at once. Infinity would make V8 rebuild all evaluators (perf-reports/latency.md). */
const MAY_BLOCK = 1000;

export class Tenure {
  private readonly term: number;
  private hasEnded = false;

  constructor(
    readonly evaluator: Evaluator,
    readonly scheduler: Scheduler,
  ) {
    this.term = evaluator.leadershipTerm;
  }

  get isOver(): boolean {
    this.hasEnded ||= !this.evaluator.available || this.evaluator.leadershipTerm !== this.term;
    return this.hasEnded;
  }

  end(): void {
    this.hasEnded = true;
  }

  readonly check = (): void => {
    if (this.isOver) throw new Interrupted();
  };

  /** Resolves with undefined if the work is interrupted. Any other error is a bug, and stops the process as one in a timer does. */
  async settle<T>(work: Promise<T>): Promise<T | undefined> {
    try {
      return await work;
    } catch (error) {
      if (error instanceof Interrupted) return undefined;
      return new Promise(() =>
        this.scheduler.after(0, () => {
          throw error;
        }),
      );
    }
  }

  async wait<T = void>(start: (resume: (value: T) => void) => void): Promise<T> {
    this.check();
    const value = await new Promise<T>(start);
    this.check();
    return value;
  }

  sleep(ms: number): Promise<void> {
    return this.wait((resume) => void this.scheduler.after(ms, resume));
  }

  /**
   * Evaluates `change` in the latest view, and resolves when its effects and all earlier ones are committed. So its result may be told to
   * others. If no long write holds the group, `change` runs within this call. After `notReady`, it runs again when the lock has ended.
   */
  async evaluate<T>(change: (session: GroupSession) => T | NotReady): Promise<T> {
    const { evaluator } = this;
    this.check();
    // This goes on within the callback: after an `await`, the next long write in the queue would hold the group.
    const again = (whenReady: (resume: () => void) => void): Promise<T> =>
      new Promise((resolve) => whenReady(() => resolve(this.evaluate(change))));
    if (evaluator.busy) return again((resume) => evaluator.whenIdle(resume));
    const session = evaluator.beginLatest(MAY_BLOCK);
    session.view.passesReadLocks = true;
    const result = change(session);
    if (result === notReady) return again((resume) => evaluator.loadThen(resume));
    session.observeAll();
    await this.committed(evaluator.finish());
    return result;
  }

  /** The same for many rows of keys. It waits while the group is congested, or while all keys are locked. */
  async evaluateRows<T>(change: (session: GroupSession) => T): Promise<T> {
    const { evaluator } = this;
    while (evaluator.congested) await this.wait((resume) => evaluator.whenRelieved(resume));
    return this.evaluate((session) =>
      session.bulk.beforeChange() === notReady ? notReady : change(session),
    );
  }

  /** Runs steps while nothing else is evaluated, and no key is locked. */
  async holding(steps: (session: GroupSession) => Steps): Promise<void> {
    await this.wait((resume) =>
      this.evaluator.longWrites.run(steps, (sequence) => {
        if (sequence === effectsNotProposed) this.end();
        resume();
      }),
    );
  }

  /** Runs `read` on a view of everything that was evaluated before. */
  async viewing<T>(read: (view: PinnedView) => Promise<T>): Promise<T> {
    this.check();
    const view = await new Promise<PinnedView | undefined>((resolve) => this.evaluator.views.pin(resolve));
    if (view === undefined) throw new Interrupted();
    try {
      this.check();
      return await read(view);
    } finally {
      view.release();
    }
  }

  private async committed(sequence: number): Promise<void> {
    assert(sequence !== effectsTooLarge, "the effects of background work fit into a batch");
    if (sequence === effectsNotProposed) throw new Interrupted();
    await this.wait((resume) =>
      whenCommitted({ source: this.evaluator, sequence }, this.scheduler, resume, () => resume()),
    );
  }
}
