// The keys of several groups that a client watches between WATCH and EXEC. They are what one attempt has read: EXEC goes on with that
// attempt, and it succeeds only if none of them was touched.
//
// EXEC may fail without need, but it never misses a change. So every trouble counts as a change, such as a lost leader.
import type { Scheduler } from "../../../base/primitives/index";
import type { TransactionKey } from "../protocol";
import type { AttemptEnd, TransactionAttempt } from "./transaction-attempt";
import type { TransactionCommand } from "./transaction-command";

/** Leaders forget an attempt of which they have heard nothing for a minute. */
const CHECK_EVERY_MS = 20_000;

export class WatchedKeys {
  /** A key may have changed, so EXEC must not run. */
  hasChanged = false;
  private readonly attempt: TransactionAttempt;
  private ended: ((end: AttemptEnd) => void) | undefined;
  private waiting: (() => void) | undefined;
  private cancelCheck: (() => void) | undefined;

  constructor(
    private readonly scheduler: Scheduler,
    newAttempt: (ended: (end: AttemptEnd) => void) => TransactionAttempt,
  ) {
    this.attempt = newAttempt((end) => this.attemptEnded(end));
    this.checkLater();
  }

  /** `done` is called on a later turn, also if a key has changed. */
  add(keys: readonly TransactionKey[], done: () => void): void {
    if (this.hasChanged) return this.scheduler.atTurnEnd("evaluate", done);
    this.waiting = done;
    this.attempt.watch(keys, () => this.goOn());
  }

  /** Runs EXEC. `refused` means that a key may have changed. Nothing is watched afterwards. */
  run(command: TransactionCommand, ended: (end: AttemptEnd) => void): void {
    this.cancelCheck?.();
    this.ended = ended;
    this.attempt.run(command);
  }

  end(): void {
    this.cancelCheck?.();
    if (!this.hasChanged) this.attempt.cancel();
  }

  private attemptEnded(end: AttemptEnd): void {
    this.hasChanged = true;
    this.cancelCheck?.();
    this.ended?.(end);
    this.goOn();
  }

  private goOn(): void {
    const { waiting } = this;
    this.waiting = undefined;
    waiting?.();
  }

  private checkLater(): void {
    this.cancelCheck = this.scheduler.after(CHECK_EVERY_MS, () => {
      this.attempt.check(() => undefined);
      this.checkLater();
    });
  }
}
