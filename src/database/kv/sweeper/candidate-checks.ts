// Storage names candidates from its applied rows, which may be old. So each is checked again in the latest view, and deleted
// through the log like any other write. A candidate that cannot be checked now is dropped: storage will name it again.
import type { Evaluator } from "../evaluator";
import { notReady } from "../steps";
import type { NotReady } from "../steps";

export class CandidateChecks {
  /** Candidates that wait for rows from disk. */
  loading = 0;
  /** A check has returned true. The owner resets this. */
  found = false;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly isHeld: () => boolean,
  ) {}

  /** If a row is not in memory, the check runs again after it was loaded. */
  evaluate(check: () => boolean | NotReady, attempt = 0): void {
    const { evaluator } = this;
    // The rows that a long write has staged look like garbage.
    if (!evaluator.available || evaluator.busy || this.isHeld()) return;
    evaluator.beginLatest(attempt).uses.areCounted = false;
    const outcome = check();
    // Locked keys belong to a transaction.
    if (evaluator.session.awaitedLock !== undefined) return evaluator.abandon();
    if (outcome === notReady) {
      this.loading++;
      evaluator.loadThen(() => {
        evaluator.whenFree(() => {
          this.loading--;
          this.evaluate(check, attempt + 1);
        });
      });
      return;
    }
    evaluator.finish();
    // Clients may wait for a stream that has expired.
    evaluator.serveWaitersSoon();
    if (outcome) this.found = true;
  }
}
