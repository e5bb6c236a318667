// Range deletions are kept as ranges, not as rows. `order` numbers all indexed rows and range deletions as they take
// effect, so a range deletion hides exactly the rows with a lower order. Rows from storage have order 0: every range
// deletion that is not applied hides them.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { Space, elementPrefixLength, headerKey } from "../../../../storage/engine/index";
import type { RowCache } from "../row-cache";
import { HeaderRow } from "../header-row";
import type { RecordTable } from "../record-table";
import { overlaps } from "../../values/run-table";

interface RangeDeletion {
  readonly lower: ByteString;
  readonly upper: ByteString;
  readonly sequence: number;
  readonly order: number;
  /** Nobody will ask for these rows again. */
  readonly isGarbage: boolean;
}

export class RangeDeletions {
  /** Those that are not applied, oldest first. */
  private ranges: RangeDeletion[] = [];

  constructor(
    private readonly cache: RowCache,
    private readonly progress: { readonly committedSequence: number },
  ) {}

  get isEmpty(): boolean {
    return this.ranges.length === 0;
  }

  /** The last batch with a range deletion. 0 if there is none. */
  get newestSequence(): number {
    return this.isEmpty ? 0 : this.ranges[this.ranges.length - 1]!.sequence;
  }

  add(range: RangeDeletion): void {
    const { lower, upper } = range;
    this.ranges.push(range);
    this.cache.runs.deleted(lower, upper, collectionOf(lower, upper) !== undefined);
  }

  undoLast(): void {
    this.ranges.pop();
  }

  clear(): void {
    this.ranges = [];
  }

  /** Whether a range deletion may cover rows of the collection with this prefix. */
  mayCover(prefix: ByteString): boolean {
    return this.ranges.some(({ lower, upper }) => overlaps(prefix, lower, upper));
  }

  /** Whether a range deletion in the view hides storage's row. The overlay may have a newer row of the key. */
  hides(key: ByteString, committed: boolean): boolean {
    return !this.isEmpty && this.covering(key, committed, 0) !== undefined;
  }

  /** Returns the row, or an absent one if a range deletion hides it. */
  uncovered(row: HeaderRow | undefined, key: ByteString, committed: boolean): HeaderRow | undefined {
    if (row?.type === 0) return row;
    const range = this.covering(key, committed, row === undefined ? 0 : row.order);
    return range === undefined ? row : HeaderRow.absent(range.sequence, range.order);
  }

  /** The last range deletion in the view that covers the key and took effect after `order`. */
  private covering(key: ByteString, committed: boolean, order: number): RangeDeletion | undefined {
    let found: RangeDeletion | undefined;
    for (const range of this.ranges) {
      if (range.order <= order || (committed && range.sequence > this.progress.committedSequence)) continue;
      if (key >= range.lower && key < range.upper) found = range;
    }
    return found;
  }

  /**
   * Storage has deleted the rows under applied range deletions. This deletes them from memory, too. Garbage stays until its
   * generation is dropped: visiting a million rows takes more than a second, and the node would lose its leadership.
   */
  retire(appliedSequence: number): void {
    if (this.isEmpty) return;
    const retired = this.ranges.filter((range) => range.sequence <= appliedSequence);
    if (retired.length === 0) return;
    this.ranges = this.ranges.filter((range) => range.sequence > appliedSequence);
    this.cache.forgot(retired[retired.length - 1]!.sequence);
    const { headers, elements } = this.cache;
    for (const range of retired) {
      if (range.isGarbage) continue;
      const collection = collectionOf(range.lower, range.upper);
      if (collection !== undefined) {
        elements.retainWithin(collection, (row) => survives(elements, row, row.userKey, range));
        continue;
      }
      elements.retain((row) => survives(elements, row, row.userKey, range));
      if (range.lower.charCodeAt(0) !== Space.header) continue;
      headers.retain((row) => survives(headers, row, headerKey(row.database, row.userKey), range));
    }
  }
}

/** The prefix of the collection in which all of [lower, upper) lies. Undefined if there is no such collection. */
export function collectionOf(lower: ByteString, upper: ByteString): ByteString | undefined {
  const prefix = lower.slice(0, elementPrefixLength(lower));
  const end = prefix === "" ? undefined : prefixEnd(prefix);
  return end !== undefined && upper <= end ? prefix : undefined;
}

/** Whether a row stays in memory when a range deletion is applied. Only its versions from before the deletion go. */
function survives(table: RecordTable, row: HeaderRow, key: ByteString, range: RangeDeletion): boolean {
  if (key < range.lower || key >= range.upper) return true;
  if (row.order < range.order) return false;
  table.forgetBefore(row, range.order);
  return true;
}
