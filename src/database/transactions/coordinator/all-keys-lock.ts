// Stops all writes in all groups for a moment, so that a caller can take a view of each. It is a transaction that only reads:
//
//   lock the groups in order ──▶ "locked": the caller pins its views ──▶ `unlock` ──▶ every group confirms its lock ──▶ "held"
//
// Each lock waits for the transactions that have prepared in its group, so none lies half before the views. If a lock is lost with its
// leader, the transaction begins again, and the caller hears "locked" once more.
import { assert } from "../../../base/primitives/index";
import type { Coordinator, Transaction } from "./coordinator";
import type { TransactionCommand } from "./transaction-command";

export type LockEvent = "locked" | "held" | "failed";

export class AllKeysLock implements TransactionCommand {
  readonly keys = [];
  readonly mustWait = false;
  readonly mayWait = false;
  private transaction: Transaction | undefined;
  private replied: (() => void) | undefined;
  private tell: ((event: LockEvent) => void) | undefined;

  constructor(private readonly coordinator: Coordinator) {}

  /** `told` is called once, on a later turn. */
  lock(told: (event: LockEvent) => void): void {
    this.tell = told;
    this.transaction = this.coordinator.run(this, (end) =>
      this.happened(end === "committed" ? "held" : "failed"),
    );
  }

  /** `told` is called once, on a later turn. */
  unlock(told: (event: LockEvent) => void): void {
    assert(this.replied !== undefined, "only locked keys are unlocked");
    this.tell = told;
    this.replied();
  }

  /** Gives up the locks, if there are any. */
  cancel(): void {
    this.transaction?.cancel();
  }

  run(): void {
    assert(false, "a lock evaluates nothing");
  }

  /** A process's first scratch evaluator makes V8 compile the code of GET and SET again (perf-reports/latency.md). A backup avoids that. */
  holdAllKeys(replied: () => void): void {
    this.replied = replied;
    this.happened("locked");
  }

  drop(): void {
    this.replied = undefined;
  }

  private happened(event: LockEvent): void {
    const { tell } = this;
    this.tell = undefined;
    tell?.(event);
  }
}
