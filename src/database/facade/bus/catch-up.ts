// Lets a node take users and settings from its own log. Usually the leader announces their changes. If it is lost right after the commit, the
// client's node asks all nodes to catch up instead, before it passes the reply on (confirmations.ts).
import type { Scheduler } from "../../../base/primitives/index";

const POLL_MS = 10;
/** A node that lags for this long stops holding others back. It still takes the change when it has applied it. */
const MAX_POLLS = 1000;

export interface CatchUpScope {
  readonly scheduler: Scheduler;
  /** Of group 1. */
  readonly evaluator: { readonly appliedIndex: number };
}

export class CatchUp {
  /** The entry of group 1 that this node has to apply; 0 if there is none. */
  private index = 0;
  private readonly waiters: (() => void)[] = [];

  constructor(
    private readonly scope: CatchUpScope,
    private readonly database: { readonly isStopped: boolean; refresh(): void },
  ) {}

  to(index: number): void {
    const isPolling = this.index > 0;
    this.index = Math.max(this.index, index);
    if (!isPolling) this.poll(0);
  }

  /** Calls `done` when nothing is left to catch up on, which is usually at once. */
  whenDone(done: () => void): void {
    if (this.index === 0) done();
    else this.waiters.push(done);
  }

  private poll(polls: number): void {
    const { evaluator, scheduler } = this.scope;
    if (!this.database.isStopped) {
      if (evaluator.appliedIndex < this.index && polls < MAX_POLLS)
        return void scheduler.after(POLL_MS, () => this.poll(polls + 1));
      this.database.refresh();
    }
    this.index = 0;
    for (const done of this.waiters.splice(0)) done();
  }
}
