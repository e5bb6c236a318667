// Judges from the latest reads of rows whether other threads should do the next ones.
//
// A job for these threads costs the JavaScript thread about as much as one read from the page cache. So it pays for a pipeline, and
// for single commands if many of them come in one turn. It also pays while they need the disk: starting the disk's read costs twice
// as much (perf-reports/rows.md).
import type { Scheduler } from "../../../base/primitives/index";

/** Misses are frequent if this many come before `HITS_AMONG_MISSES` hits. */
const [MISSES_JUDGED, HITS_AMONG_MISSES] = [64, 256];
/** After two reads in a row have needed the disk, this many commands do not try. */
const COLD_COMMANDS = 32;
/** With this many rows from storage in an average turn, single commands share jobs. */
const SHARED_ROWS = 4;
/** The weight of the last turn in that average, and the most rows that count for it. */
const [LAST_TURN_WEIGHT, MAX_TURN_ROWS] = [1 / 16, 48];

export class Misses {
  private judged = { hitsTotal: 0, missesTotal: 0, areFrequent: false };
  private loadedTotal = 0;
  private lastNeededDisk = false;
  private coldCommandsLeft = 0;
  private rowsPerTurn = 0;
  private foundSinceTurn = 0;
  private awaitsTurnEnd = false;

  constructor(private readonly statistics: { readonly hitsTotal: number; missesTotal: number }) {}

  /** A row was not among the hot rows. */
  count(): void {
    const { statistics, judged } = this;
    if (++statistics.missesTotal < judged.missesTotal + MISSES_JUDGED) return;
    const { hitsTotal } = this;
    const { missesTotal } = statistics;
    this.judged = { hitsTotal, missesTotal, areFrequent: hitsTotal < judged.hitsTotal + HITS_AMONG_MISSES };
  }

  /** Storage had such a row. To learn that a row is absent costs little, because the filters of the tables are in memory. */
  found(): void {
    this.foundSinceTurn++;
  }

  /** Another thread has read a header. Its command will find it, but that is no hit. */
  headerLoaded(): void {
    this.loadedTotal++;
  }

  private get hitsTotal(): number {
    return this.statistics.hitsTotal - this.loadedTotal;
  }

  /** The JavaScript thread has asked storage itself. */
  asked(neededDisk: boolean): void {
    if (neededDisk && this.lastNeededDisk) this.coldCommandsLeft = COLD_COMMANDS;
    this.lastNeededDisk = neededDisk;
  }

  get areFrequent(): boolean {
    const { judged } = this;
    return judged.areFrequent && this.hitsTotal < judged.hitsTotal + 8 * HITS_AMONG_MISSES;
  }

  /** Whether a single command will probably share its job with enough others. */
  areShared(scheduler: Scheduler): boolean {
    if (!this.awaitsTurnEnd) scheduler.atTurnEnd("evaluate", this.endTurn);
    this.awaitsTurnEnd = true;
    return this.rowsPerTurn >= SHARED_ROWS;
  }

  private readonly endTurn = (): void => {
    this.rowsPerTurn += (Math.min(this.foundSinceTurn, MAX_TURN_ROWS) - this.rowsPerTurn) * LAST_TURN_WEIGHT;
    this.foundSinceTurn = 0;
    this.awaitsTurnEnd = false;
  };

  /** Whether the next command will probably need the disk. Call it once for each. */
  expectsDisk(): boolean {
    if (this.coldCommandsLeft === 0) return false;
    this.coldCommandsLeft--;
    return true;
  }
}
