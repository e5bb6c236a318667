// Reads all table files slowly, again and again, and compares their blocks with the checksums. So damage is found while the other copies
// are still whole, and usually before a client reads it.
import type { Scheduler } from "../../../base/primitives/index";
import type { TableFile, TableFiles } from "../../../storage/engine/index";

export interface TableScrubberOptions {
  /** undefined if the storage has no files. */
  readonly tables: TableFiles | undefined;
  readonly bytesPerSecond: number;
  readonly scheduler: Scheduler;
  /** Gets a sentence that names the file. */
  readonly found: (reason: string) => void;
}

const FIRST_PASS_MS = 1000;
/** The pause after a pass is this many times as long as the pass, within the limits. */
const PAUSE_FACTOR = 10;
const SHORTEST_PAUSE_MS = 10_000;
const LONGEST_PAUSE_MS = 24 * 3600_000;

export class TableScrubber {
  readonly statistics = { bytesTotal: 0, passesTotal: 0, damagedTotal: 0 };
  /** The files of this pass. Later ones wait for the next, or a pass could go on for ever. */
  private waiting: TableFile[] = [];
  private passMs = 0;
  private cancel: (() => void) | undefined;
  private isStopped = false;

  constructor(private readonly options: TableScrubberOptions) {}

  start(): void {
    if (this.options.bytesPerSecond > 0) this.after(FIRST_PASS_MS, () => this.beginPass());
  }

  stop(): void {
    this.isStopped = true;
    this.cancel?.();
  }

  private beginPass(): void {
    this.waiting = this.options.tables?.list() ?? [];
    this.passMs = 0;
    this.checkNext();
  }

  private checkNext(): void {
    const { tables, bytesPerSecond, found } = this.options;
    const file = this.waiting.pop();
    if (file === undefined) {
      this.statistics.passesTotal++;
      const pauseMs = Math.min(Math.max(PAUSE_FACTOR * this.passMs, SHORTEST_PAUSE_MS), LONGEST_PAUSE_MS);
      return this.after(pauseMs, () => this.beginPass());
    }
    tables?.check(file.path, (problem) => {
      if (this.isStopped) return;
      this.statistics.bytesTotal += file.bytes;
      if (problem !== undefined) {
        this.statistics.damagedTotal++;
        found(`The file ${file.path} is damaged (${problem}).`);
      }
      const ms = (1000 * file.bytes) / bytesPerSecond;
      this.passMs += ms;
      this.after(ms, () => this.checkNext());
    });
  }

  private after(ms: number, run: () => void): void {
    this.cancel = this.options.scheduler.after(ms, run);
  }
}
