// Advises the Raft host whether the JavaScript thread may sync a batch itself. Such a batch is called *awaited*.
//
// Syncing on this thread saves two thread wake-ups, but it blocks the event loop. So at least four evaluations must be
// waiting for the batch for each one that could proceed. Example: with 8 writes and 2 reads, sync here. With 8 writes
// and 3 reads, leave it to the log thread. Measured in perf-reports/log.md. Under a light load, that proportion does not matter.
import type { Batch } from "./batch";
import type { LightLoad } from "./light-load";

/** Larger batches go to the log thread, because evaluating the next commands during their sync saves more time. */
const MAX_OPERATIONS = 128;
/** Evaluations that must be waiting for each one that could proceed. */
const WAITING_PER_GOING_ON = 4;

export class Awaiting {
  /** Both count since the last batch was sealed. */
  private waiting = 0;
  private goingOn = 0;

  constructor(readonly load: LightLoad) {}

  /** An evaluation ended, and its reply waits for a commit. */
  waits(): void {
    this.waiting++;
  }

  /** A command can proceed without a commit: its reply may go, it loads rows from disk, or it reads a pinned view. */
  goesOn(): void {
    this.goingOn++;
    this.load.reads++;
  }

  private get mostWait(): boolean {
    return this.goingOn * WAITING_PER_GOING_ON <= this.waiting;
  }

  /** Called when a batch is sealed: returns whether it is awaited. A batch for which no client waits never is. */
  seal({ operationCount, waiters, sealedAtMs }: Batch): boolean {
    const isLight = this.load.isLight(sealedAtMs);
    const { mostWait } = this;
    // Hundreds of commands on a held value make few operations.
    const isSmall = Math.max(operationCount, this.waiting) <= MAX_OPERATIONS;
    this.waiting = 0;
    this.goingOn = 0;
    return (mostWait || isLight) && isSmall && waiters.length > 0;
  }
}
