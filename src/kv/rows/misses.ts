// Judges from the latest reads of headers whether other threads should do the next ones.
//
// A job for these threads costs the JavaScript thread about as much as one read from the page cache. So it pays for a pipeline, and
// for single commands only while they need the disk: starting the disk's read costs twice as much (perf-reports/rows.md).

/** Misses are frequent if this many come before `HITS_AMONG_MISSES` hits. A row that was loaded counts as both. */
const [MISSES_JUDGED, HITS_AMONG_MISSES] = [64, 256];
/** After two reads in a row have needed the disk, this many commands do not try. */
const COLD_COMMANDS = 32;

export class Misses {
  private judged = { hitsTotal: 0, missesTotal: 0, areFrequent: false };
  private lastNeededDisk = false;
  private coldCommandsLeft = 0;

  constructor(private readonly statistics: { readonly hitsTotal: number; missesTotal: number }) {}

  /** A header was not among the hot rows. */
  count(): void {
    const { statistics, judged } = this;
    if (++statistics.missesTotal < judged.missesTotal + MISSES_JUDGED) return;
    const { hitsTotal, missesTotal } = statistics;
    this.judged = { hitsTotal, missesTotal, areFrequent: hitsTotal < judged.hitsTotal + HITS_AMONG_MISSES };
  }

  /** The JavaScript thread has asked storage itself. */
  asked(neededDisk: boolean): void {
    if (neededDisk && this.lastNeededDisk) this.coldCommandsLeft = COLD_COMMANDS;
    this.lastNeededDisk = neededDisk;
  }

  get areFrequent(): boolean {
    const { statistics, judged } = this;
    return judged.areFrequent && statistics.hitsTotal < judged.hitsTotal + 8 * HITS_AMONG_MISSES;
  }

  /** Whether the next command will probably need the disk. Call it once for each. */
  expectsDisk(): boolean {
    if (this.coldCommandsLeft === 0) return false;
    this.coldCommandsLeft--;
    return true;
  }
}
