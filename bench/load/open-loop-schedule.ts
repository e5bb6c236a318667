// The schedule of an open loop. Batches are due at even intervals, however fast the server is. Each batch goes to a
// free connection. If none is free, the batch stays due, and its latency still counts from the moment it was due. This
// avoids coordinated omission. The caller passes in the time.

export class OpenLoopSchedule {
  /** Number of batches handed out. */
  taken = 0;
  readonly intervalUs: number;
  /** Total number of batches. */
  total: number;

  /** Schedules `batchesPerSecond` for `seconds` from `startUs`, but at least one batch. */
  constructor(
    private readonly startUs: number,
    batchesPerSecond: number,
    seconds: number,
  ) {
    this.intervalUs = 1e6 / batchesPerSecond;
    this.total = Math.max(1, Math.round(batchesPerSecond * seconds));
  }

  get exhausted(): boolean {
    return this.taken >= this.total;
  }

  /** When the next batch is due. Infinity after the last one. */
  get nextDueUs(): number {
    return this.exhausted ? Infinity : this.dueUs(this.taken);
  }

  /** Hands out the next batch if it is due, and returns when it was due. */
  take(nowUs: number): number | undefined {
    const dueUs = this.nextDueUs;
    if (this.exhausted || dueUs > nowUs) return undefined;
    this.taken++;
    return dueUs;
  }

  /** Drops the batches that are not due yet. */
  endAt(nowUs: number): void {
    this.total = Math.min(this.total, Math.floor((nowUs - this.startUs) / this.intervalUs) + 1);
  }

  /** The number of the batch that is due at this time. */
  batchAt(dueUs: number): number {
    return Math.round((dueUs - this.startUs) / this.intervalUs);
  }

  /** Gives up the remaining batches and returns when each was due. */
  *abandon(): Generator<number> {
    while (!this.exhausted) yield this.dueUs(this.taken++);
  }

  private dueUs(batch: number): number {
    return this.startUs + batch * this.intervalUs;
  }
}
