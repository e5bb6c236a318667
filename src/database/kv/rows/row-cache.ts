// The rows of a group in memory. The same structure is the index of the overlay and the cache of hot rows.
//
// A row carries the sequence of the batch that wrote it. Once that batch is applied, the row is an ordinary cached row,
// so applying costs the cache nothing. A row that is not committed links to the row that it replaced (`older`), for
// committed reads and for taking a command back.
//
// Two generations bound the memory:
//
//   writes, loads ──▶ ┌───────┐  when young is full  ┌─────┐  when young is full again
//                     │ young │ ───────────────────▶ │ old │ ─────────────────────────▶ dropped
//                     └───────┘ ◀─────────────────── └─────┘
//                                  rows that are read
//
// The old generation must stay while it holds rows of batches that are not applied. `rotateWhenFull` sees to that.
import type { AgingRows } from "../node-memory";
import { ElementTable } from "./element-table";
import { HeaderTable } from "./header-table";
import { Misses } from "./misses";
import type { RowBudget } from "./record-table";
import { NodeTable } from "../values/node-table";
import { RunTable } from "../values/run-table";
import { WholeCollections } from "./whole-collections";

function newBudget(): RowBudget {
  return { youngBytes: 0, youngMaxSequence: 0, oldMaxSequence: 0, hasFullShare: false };
}

/** All rows of a group in memory. Headers, other rows, runs and nodes have a table each, and age together. */
export class RowCache implements AgingRows {
  private readonly budget = newBudget();
  readonly headers = new HeaderTable(this.budget);
  readonly elements = new ElementTable(this.budget);
  readonly runs = new RunTable(this.budget);
  readonly nodes = new NodeTable(this.budget);
  readonly whole = new WholeCollections();
  /**
   * Rows of batches up to this one may have been forgotten. A load that began before that batch was applied is not
   * cached.
   */
  forgottenSequence = 0;
  /** Batches up to this one are applied. */
  appliedSequence = 0;
  allowedBytes = Number.POSITIVE_INFINITY;
  isDue = false;
  readonly statistics = { hitsTotal: 0, missesTotal: 0, rotationsTotal: 0 };
  readonly misses = new Misses(this.statistics);

  /** `allowanceUsed` is called when the rows need more than `allowedBytes`. Without `keepsValues`, there are no runs and nodes. */
  constructor(
    private readonly allowanceUsed: () => void,
    private readonly keepsValues = true,
  ) {}

  /** Bytes of the young generation, about half of the total. */
  get bytes(): number {
    return this.budget.youngBytes;
  }

  /** All memory of both generations, including what waits to be used again. */
  get heldBytes(): number {
    return this.headers.heldBytes + this.elements.heldBytes + this.runs.heldBytes + this.nodes.heldBytes;
  }

  /** Runs and nodes may each take half of this. */
  shareHeap(bytes: number): void {
    if (!this.keepsValues) return;
    this.budget.hasFullShare ||= bytes < 2 * this.runs.maxBytes;
    this.runs.maxBytes = bytes / 2;
    this.nodes.maxBytes = bytes / 2;
  }

  get rows(): number {
    return this.elements.size + this.headers.size;
  }

  /** Whether no row had to go yet, since the cache was last empty. */
  get hasRoom(): boolean {
    return this.headers.isYoung && this.elements.isYoung;
  }

  /**
   * Begins a new generation if the young one is full. Waits while the old one has rows that are not applied. Call this only
   * when no evaluation holds a row.
   */
  rotateWhenFull(): void {
    this.headers.limitRecent();
    this.elements.limitRecent();
    if (this.budget.hasFullShare) this.rotateValues();
    if (this.bytes < this.allowedBytes || !this.mayAge) return;
    if (this.isDue) this.age();
    this.allowanceUsed();
  }

  private rotateValues(): void {
    this.budget.hasFullShare = false;
    for (const values of [this.runs, this.nodes]) if (values.isFull) values.rotate();
  }

  /** The young generations become the old ones, and the old ones are dropped. */
  age(): void {
    this.isDue = !this.mayAge;
    if (this.isDue) return;
    const { budget } = this;
    this.statistics.rotationsTotal++;
    this.forgot(budget.oldMaxSequence);
    budget.oldMaxSequence = budget.youngMaxSequence;
    budget.youngMaxSequence = 0;
    this.runs.rotate();
    this.nodes.rotate();
    budget.youngBytes = 0;
    this.headers.rotate();
    this.elements.rotate();
    this.whole.clear();
  }

  private get mayAge(): boolean {
    return this.budget.oldMaxSequence <= this.appliedSequence;
  }

  /** Forgets every row. `sequence` is the last batch that may have written one. `refills`: new rows will come at once. */
  clear(sequence: number, refills = false): void {
    this.headers.clear(refills);
    this.elements.clear(refills);
    this.runs.clear();
    this.nodes.clear();
    this.whole.clear();
    Object.assign(this.budget, newBudget());
    this.forgot(sequence);
  }

  /** Notes that rows of batches up to `sequence` may be gone. */
  forgot(sequence: number): void {
    if (sequence > this.forgottenSequence) this.forgottenSequence = sequence;
  }
}
