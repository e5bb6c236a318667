// Stops the writes of a group for the last step of a move. It is a lock of all keys for reading, as `KEYS` in a transaction takes, and lives
// only in the leader's memory. So reads go on, and every write already knows how to wait for it.
import { reached } from "../../../base/primitives/index";
import { KeyLock, YOUNGEST_ATTEMPT } from "../../../database/kv/index";
import type { Tenure } from "./tenure";

const LONGEST_WAIT_MS = 1000;

export class Freeze {
  private readonly lock = new KeyLock({
    attempt: YOUNGEST_ATTEMPT,
    keys: [],
    locksAll: "reading",
    expiresMs: 0,
  });
  private readonly cancelTimer: () => void;

  /**
   * Waits until no transaction has a lock, and no long write is under way. The freeze ends by itself after `timeoutMs`. Resolves with undefined if
   * the wait takes too long: new transactions wait behind it, and a lock may last as long as another group has no leader.
   */
  static begin(tenure: Tenure, timeoutMs: number): Promise<Freeze | undefined> {
    const { evaluator, scheduler } = tenure;
    return new Promise((resolve) => {
      let isLate = false;
      const cancel = scheduler.after(LONGEST_WAIT_MS, () => {
        reached("a freeze waits in vain for locks");
        isLate = true;
        evaluator.locks.stopAwaiting(freezeWhenFree);
        resolve(undefined);
      });
      const freezeWhenFree = (): void => {
        if (isLate) return;
        if (!tenure.isOver && evaluator.busy) return evaluator.whenIdle(freezeWhenFree);
        if (!tenure.isOver && evaluator.locks.count !== 0) return evaluator.locks.whenNone(freezeWhenFree);
        cancel();
        resolve(tenure.isOver ? undefined : new Freeze(tenure, timeoutMs));
      };
      freezeWhenFree();
    });
  }

  private constructor(
    private readonly tenure: Tenure,
    timeoutMs: number,
  ) {
    tenure.evaluator.locks.add(this.lock);
    this.cancelTimer = tenure.scheduler.after(timeoutMs, () => this.thaw());
  }

  get holds(): boolean {
    return this.tenure.evaluator.locks.present.includes(this.lock);
  }

  thaw(): void {
    this.cancelTimer();
    if (this.holds) this.tenure.evaluator.locks.end(this.lock);
  }
}
