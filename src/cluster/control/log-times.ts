// Remembers how long the log was at earlier times, and so tells by how much time a member lags.
//
// Example: the log ended at entry 100 one second ago, and at entry 80 two seconds ago. A member that has synced entry 90 lacks
// an entry that is up to two seconds old.

interface Sample {
  readonly lastIndex: number;
  atMs: number;
}

/** With two samples per second, a lag of more than five minutes is shown as five minutes. */
const MAX_SAMPLES = 600;

export class LogTimes {
  private readonly samples: Sample[] = [];

  add(lastIndex: number, atMs: number): void {
    this.samples.push({ lastIndex, atMs });
    if (this.samples.length > MAX_SAMPLES) this.samples.shift();
  }

  /** An idle node skips samples. Without this call, the next entry would seem as old as the last sample. */
  unchangedUntil(atMs: number): void {
    const newest = this.samples.at(-1);
    if (newest !== undefined) newest.atMs = Math.max(newest.atMs, atMs);
  }

  /** Drops the samples that `msBehind` does not need for `index` or a higher one. */
  forgetBefore(index: number): void {
    const complete = this.samples.findLastIndex(({ lastIndex }) => lastIndex <= index);
    if (complete > 0) this.samples.splice(0, complete);
  }

  /** The age of the oldest entry behind `index`, rounded up to the time between two samples. 0 if no sample has one. */
  msBehind(index: number, nowMs: number): number {
    const { samples } = this;
    const newest = samples.at(-1);
    if (newest === undefined || newest.lastIndex <= index) return 0;
    const complete = samples.findLast(({ lastIndex }) => lastIndex <= index) ?? samples[0]!;
    return nowMs - complete.atMs;
  }
}
