// Knows roughly how many bytes each part of the log has, so that compaction can keep the newest bytes.
//
// Sizes are noted once per step, not per entry. Entries that an earlier process has written are not known.
import type { LogIndex } from "../../core/index";

interface Mark {
  readonly index: LogIndex;
  /** The bytes written up to and including this entry. */
  readonly bytes: number;
}

export class LogSizes {
  private marks: Mark[] = [];
  private bytes = 0;
  private nextMarkBytes = 0;

  constructor(private readonly stepBytes: number) {}

  appended(index: LogIndex, bytes: number): void {
    this.bytes += bytes;
    if (this.bytes < this.nextMarkBytes) return;
    this.marks.push({ index, bytes: this.bytes });
    this.nextMarkBytes = this.bytes + this.stepBytes;
  }

  /** The entries from `index` on are replaced. Their bytes still count, so a little less is kept than asked for. */
  cut(index: LogIndex): void {
    while (this.marks.length > 0 && this.marks[this.marks.length - 1]!.index >= index) this.marks.pop();
  }

  /** Returns an entry after which at least `bytes` were written, as late as possible. 0 if there is none. */
  indexBefore(bytes: number): LogIndex {
    return this.marks.findLast((mark) => this.bytes - mark.bytes >= bytes)?.index ?? 0;
  }

  /** The entries up to `index` have at least this size. */
  bytesUpTo(index: LogIndex): number {
    const last = this.marks.findLast((mark) => mark.index <= index);
    return last === undefined ? 0 : last.bytes - this.marks[0]!.bytes;
  }

  /** Forgets the entries up to `index`. */
  compacted(index: LogIndex): void {
    const first = this.marks.findIndex((mark) => mark.index > index);
    this.marks = first === -1 ? [] : this.marks.slice(first);
  }
}
