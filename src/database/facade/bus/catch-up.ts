// Lets a node take users and settings from its own log. Usually the leader announces their changes. If it is lost right after the commit, the
// client's node asks all nodes to catch up instead, before it passes the reply on (confirmations.ts).
//
// The change may belong to a round (kv/rounds/README.md). A deposed leader knows its outcome from the parts alone, but only the end, which
// the next leader logs, changes the rows. So a node also waits for the end of a part that is pending at the named entry.
import { reached } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import { readPendingPart } from "../../kv/index";
import type { Evaluator } from "../../kv/index";

const POLL_MS = 10;
/** A node that lags for this long stops holding others back. It still takes the change when it has applied it. */
const MAX_POLLS = 1000;

export interface CatchUpScope {
  readonly scheduler: Scheduler;
  /** Of group 1. */
  readonly evaluator: Pick<Evaluator, "group" | "appliedIndex" | "storage" | "options">;
}

export class CatchUp {
  /** The entry of group 1 that this node has to apply; 0 if there is none. */
  private index = 0;
  /** The part that was pending when that entry was applied. Later ones do not matter. */
  private part: string | undefined;
  private readonly waiters: (() => void)[] = [];

  constructor(
    private readonly scope: CatchUpScope,
    private readonly database: { readonly isStopped: boolean; refresh(): void },
  ) {}

  to(index: number): void {
    const isPolling = this.index > 0;
    if (index > this.index) [this.index, this.part] = [index, undefined];
    if (!isPolling) this.poll(0);
  }

  /** Calls `done` when nothing is left to catch up on, which is usually at once. */
  whenDone(done: () => void): void {
    if (this.index === 0) done();
    else this.waiters.push(done);
  }

  private poll(polls: number): void {
    if (!this.database.isStopped) {
      if (this.isBehind() && polls < MAX_POLLS)
        return void this.scope.scheduler.after(POLL_MS, () => this.poll(polls + 1));
      this.database.refresh();
    }
    this.index = 0;
    for (const done of this.waiters.splice(0)) done();
  }

  private isBehind(): boolean {
    const { appliedIndex, group, options, storage } = this.scope.evaluator;
    if (appliedIndex < this.index) return true;
    // A standby's parts are those of its primary, which may never end them.
    const pending = options.standby === undefined ? readPendingPart(storage, group) : undefined;
    if (pending === undefined) return false;
    reached("a node waits for the end of a round before it confirms a change");
    const name = `${pending.leaderEpoch.term}:${pending.sequence}`;
    this.part ??= name;
    return this.part === name;
  }
}
