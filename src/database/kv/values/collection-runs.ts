// The runs of one collection, and the gaps between them. Together these *sections* cover all sub-keys.
//
// A write does not change a run. It only *marks* its row, whose value is among the hot rows anyway. The next read looks it up there:
//
//   section   run: a=1 b=2 c=3      marks: b, bb
//   hot rows  b deleted in batch 7, which is committed        the run is replaced by one without b, and the mark goes
//             bb=7 in batch 9, which is not                   the latest view gets a copy of the run with bb, and the mark stays
//
// So a run only ever has committed rows, and a command that is taken back leaves no more than a needless mark.
import type { ByteString } from "../../../base/primitives/index";
import type { NamedRows, Run } from "./run";

/** The estimates for the objects of a section, and of a mark. */
const SECTION_BYTES = 320;
const MARK_BYTES = 96;
/** Beyond this number of marks, a scan costs less than they do. */
const RUN_MAX_MARKS = 48;
const GAP_MAX_MARKS = 256;

export interface Mark {
  /** The key of the row. */
  readonly key: ByteString;
  /** No earlier batch has changed the row since the run had its value. */
  readonly sequence: number;
}

export interface Section {
  readonly lower: ByteString;
  /** Undefined in a gap. */
  readonly run: Run | undefined;
  /** After this batch, only marked rows have changed. The run shows no later batch. */
  readonly sequence: number;
  readonly marks: Mark[];
}

export class CollectionRuns implements NamedRows {
  readonly prefix: ByteString;
  readonly hasContents: boolean;
  bytes = 0;
  /** A row was too long for a run. No further runs are loaded. */
  hasLongRows = false;
  writesSinceRead = 0;
  private readonly sections: Section[] = [];
  /** The section that was found last. Most reads go on with the next one. */
  private last = 0;

  /** `sequence` is the newest batch. */
  constructor({ prefix, hasContents }: NamedRows, sequence: number) {
    this.prefix = prefix;
    this.hasContents = hasContents;
    this.bytes = SECTION_BYTES + prefix.length;
    this.replace(0, [{ lower: "", run: undefined, sequence, marks: [] }]);
  }

  /** The position of the section that covers a sub-key. */
  find(subKey: ByteString): number {
    const { sections } = this;
    if (sections[this.last + 1]?.lower === subKey) return ++this.last;
    let low = 0;
    for (let high = sections.length; high - low > 1;) {
      const middle = (low + high) >> 1;
      if (sections[middle]!.lower <= subKey) low = middle;
      else high = middle;
    }
    this.last = low;
    return low;
  }

  at(position: number): Section {
    return this.sections[position]!;
  }

  endOf(position: number): ByteString | undefined {
    return this.sections[position + 1]?.lower;
  }

  /** Marks have cost as much since the last read as loading all runs again would. */
  get isOnlyWritten(): boolean {
    return this.writesSinceRead > GAP_MAX_MARKS + this.sections.length * RUN_MAX_MARKS;
  }

  /** A batch changes a row. */
  mark(key: ByteString, sequence: number): void {
    this.writesSinceRead++;
    const position = this.find(key.slice(this.prefix.length));
    const { run, marks } = this.at(position);
    // A repeated mark does no harm. Comparing with all of them would take longer than the write.
    if (marks.at(-1)?.key === key) return;
    if (marks.length >= (run === undefined ? GAP_MAX_MARKS : RUN_MAX_MARKS))
      return this.drop(position, sequence);
    marks.push({ key, sequence });
    this.bytes += MARK_BYTES + key.length;
  }

  /** Makes a section a gap. `sequence` is the newest batch that may have changed it. */
  drop(position: number, sequence: number): void {
    this.replace(position, [{ lower: this.at(position).lower, run: undefined, sequence, marks: [] }]);
  }

  /** The new sections cover the same sub-keys as the old one. */
  replace(position: number, sections: readonly Section[]): void {
    for (const old of this.sections.splice(position, 1, ...sections)) this.bytes -= sizeOf(old);
    for (const section of sections) this.bytes += sizeOf(section);
  }
}

function sizeOf({ lower, run, marks }: Section): number {
  let bytes = SECTION_BYTES + lower.length + (run === undefined ? 0 : run.packed.length + run.hashes.length);
  for (const { key } of marks) bytes += MARK_BYTES + key.length;
  return bytes;
}
