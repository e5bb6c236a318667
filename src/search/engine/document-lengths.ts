// The ids of all documents of an index with their numbers of words, in memory. Ranking needs a length for each match.

import { positionOf } from "./matches";

export class DocumentLengths {
  private count: number;
  // These have room at their ends.
  private allIds: Float64Array;
  private lengths: Float64Array;

  /** `pairs` has each id, rising, before its length. */
  constructor(pairs: Float64Array) {
    const count = (this.count = pairs.length / 2);
    [this.allIds, this.lengths] = [new Float64Array(count), new Float64Array(count)];
    for (let at = 0; at < count; at++) {
      this.allIds[at] = pairs[2 * at]!;
      this.lengths[at] = pairs[2 * at + 1]!;
    }
  }

  /** Rising. It is valid until the next change. */
  get ids(): Float64Array {
    return this.allIds.subarray(0, this.count);
  }

  /** The ids are rising, and all are present. */
  of(ids: Float64Array): Float64Array {
    const [all, found] = [this.ids, new Float64Array(ids.length)];
    for (let at = 0, position = 0; at < ids.length; at++) {
      // Ids are different integers, so the next one is at most as many places away as it is higher.
      const last = Math.min(position + ids[at]! - all[position]!, all.length - 1);
      position = positionOf(all, ids[at]!, position, last + 1);
      found[at] = this.lengths[position]!;
    }
    return found;
  }

  /** A new id is higher than all others. */
  set(id: number, length: number): void {
    const { count } = this;
    if (count > 0 && id <= this.allIds[count - 1]!) {
      this.lengths[positionOf(this.allIds, id, 0, count)] = length;
      return;
    }
    if (count === this.allIds.length) [this.allIds, this.lengths] = [grown(this.allIds), grown(this.lengths)];
    this.allIds[count] = id;
    this.lengths[this.count++] = length;
  }

  /** The ids are rising, and all are present. */
  remove(ids: Float64Array): void {
    const positions = Array.from(ids, (id) => positionOf(this.allIds, id, 0, this.count));
    for (const [gaps, position] of positions.entries())
      for (const column of [this.allIds, this.lengths])
        column.copyWithin(position - gaps, position + 1, positions[gaps + 1] ?? this.count);
    this.count -= ids.length;
  }
}

function grown(column: Float64Array): Float64Array {
  const larger = new Float64Array(column.length + (column.length >> 2) + 16);
  larger.set(column);
  return larger;
}
