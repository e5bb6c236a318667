// The applied data of all groups, in the in-memory twin: the rows, and for each group how far its entries are
// submitted, applied, flushed and reported as persisted.
//
// Each call of `apply` is one atomic write. Rows and applied record change together. If an entry cannot be applied, the
// rows stay unchanged.
import { assert, getU48, getU64, bytesOf } from "../../../src/base/primitives/index";
import type { ByteString } from "../../../src/base/primitives/index";
import { getU32String, u32String } from "../../../src/storage/engine/keys";
import { MetaField, metaKey } from "../../../src/storage/engine/row-kinds";
import type { AppliedRecord, StoredEntry } from "../../../src/storage/engine/types";
import { EntryApplier, noApplied } from "./entry-applier";
import { OrderedMap } from "./ordered-map";
import type { RowImage } from "./ordered-map";

const APPLIED_KEY = metaKey(MetaField.applied);

function decodeAppliedRecord(value: ByteString): AppliedRecord {
  const bytes = bytesOf(value);
  assert(bytes.length === 25 && bytes[0] === 1, "the applied record has format 1");
  return {
    index: getU64(bytes, 1),
    term: getU64(bytes, 9),
    hlcMs: getU48(bytes, 17),
    hlcCounter: (bytes[23]! << 8) | bytes[24]!,
  };
}

class GroupRows {
  /** The last index passed to `submitApply`. */
  target: number;
  /** The applied index at the last flush. */
  flushedIndex: number;
  /** The applied index that was reported to the caller as persisted. */
  persistedIndex: number;
  readonly applier: EntryApplier;

  constructor(
    group: number,
    public applied: AppliedRecord,
  ) {
    this.persistedIndex = applied.index;
    this.target = this.persistedIndex;
    this.flushedIndex = this.persistedIndex;
    this.applier = new EntryApplier(u32String(group), applied.index);
  }

  get waiting(): number {
    return this.target - this.applier.takenThrough;
  }
}

export class AppliedRows {
  private rows: OrderedMap;
  /** All applied rows. Reads use this image. */
  image: RowImage;
  private readonly groups = new Map<number, GroupRows>();

  constructor(image: RowImage) {
    this.image = image;
    this.rows = new OrderedMap(image);
    // Find all groups by jumping from the first row of one group to the first row of the next.
    const end = "\uffff";
    for (let row = image.first("", end); row !== undefined;) {
      const group = getU32String(row.key, 0);
      this.groupRows(group);
      row = group === 0xffff_ffff ? undefined : image.first(u32String(group + 1), end);
    }
  }

  /** All groups that have applied something. */
  groupIds(): number[] {
    return [...this.groups].filter(([, rows]) => rows.applied !== noApplied).map(([group]) => group);
  }

  applied(group: number): AppliedRecord {
    return this.groups.get(group)?.applied ?? noApplied;
  }

  submittedIndex(group: number): number {
    return this.groups.get(group)?.target ?? 0;
  }

  persistedIndex(group: number): number {
    return this.groups.get(group)?.persistedIndex ?? 0;
  }

  submit(group: number, lastIndex: number): void {
    const rows = this.groupRows(group);
    assert(lastIndex >= rows.target, "entries are applied in ascending order");
    rows.target = lastIndex;
  }

  get hasWork(): boolean {
    for (const rows of this.groups.values()) if (rows.waiting > 0) return true;
    return false;
  }

  groupsWithWork(): number[] {
    return [...this.groups].filter(([, rows]) => rows.waiting > 0).map(([group]) => group);
  }

  isApplying(group: number): boolean {
    return (this.groups.get(group)?.waiting ?? 0) > 0;
  }

  /** Takes over an image in which the rows of one group were replaced. They are on disk already. */
  replaceGroup(group: number, image: RowImage): void {
    this.image = image;
    this.rows = new OrderedMap(image);
    this.groups.delete(group);
    if (image.get(u32String(group) + APPLIED_KEY) !== undefined) this.groupRows(group);
  }

  waitingEntries(group: number): number {
    return this.groupRows(group).waiting;
  }

  /**
   * Applies the next `count` entries in one write. Returns the new applied index, or undefined if the entries were only
   * fragments of an incomplete batch. Throws if an entry is damaged; the rows are then unchanged.
   */
  apply(group: number, count: number, entryAt: (index: number) => StoredEntry): number | undefined {
    const state = this.groupRows(group);
    const before = state.applied;
    let applied = before;
    try {
      for (let taken = 0; taken < count; taken++) {
        const entry = entryAt(state.applier.takenThrough + 1);
        applied = state.applier.apply(this.rows, applied, entry) ?? applied;
      }
    } catch (error) {
      this.rows = new OrderedMap(this.image);
      throw error;
    }
    state.applied = applied;
    this.image = this.rows.image();
    return applied === before ? undefined : applied.index;
  }

  /**
   * Records a flush of the current image. Returns the groups that have advanced since the last flush,
   * with their applied index.
   */
  flushed(): [group: number, index: number][] {
    const moved: [number, number][] = [];
    for (const [group, rows] of this.groups) {
      if (rows.applied.index === rows.flushedIndex) continue;
      rows.flushedIndex = rows.applied.index;
      moved.push([group, rows.applied.index]);
    }
    return moved;
  }

  reportPersisted(group: number, index: number): void {
    // The group may have been replaced or removed since the flush.
    const rows = this.groups.get(group);
    if (rows) rows.persistedIndex = Math.max(rows.persistedIndex, index);
  }

  private groupRows(group: number): GroupRows {
    let rows = this.groups.get(group);
    if (!rows) {
      const stored = this.image.get(u32String(group) + APPLIED_KEY);
      rows = new GroupRows(group, stored === undefined ? noApplied : decodeAppliedRecord(stored));
      this.groups.set(group, rows);
    }
    return rows;
  }
}
