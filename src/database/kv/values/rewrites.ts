// Counts how often small changes have made a long header row be written again. A value for which that goes on should get rows of its own.
//
// A slot has the upper bits of the last hash that fell on it, and a count. A wrong count only makes a value move earlier or later.
const SLOT_BITS = 16;
const COUNT_MASK = 0xff;
/** A move writes as much as this many changes do. */
const OFTEN = 8;

export class Rewrites {
  private slots: Int32Array | undefined;

  /** Counts one for the incarnation with this hash. */
  isOften(hash: number): boolean {
    this.slots ??= new Int32Array(1 << SLOT_BITS);
    const slot = hash & (this.slots.length - 1);
    const tag = hash & ~COUNT_MASK;
    const known = this.slots[slot]!;
    const count = (known & ~COUNT_MASK) === tag ? Math.min(OFTEN, (known & COUNT_MASK) + 1) : 1;
    this.slots[slot] = tag | count;
    return count === OFTEN;
  }
}
