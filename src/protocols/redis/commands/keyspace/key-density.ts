// Records how keys are distributed over a database, and divides the key space into ranges with about 16 keys each.
// key-sampler.ts draws from these ranges. A place in the key space is "slot ‖ hash".
//
// Within a slot, hashes are spread evenly. So a slot with many keys is cut into equal parts, and neighbouring slots
// with few keys are joined:
//
//   keys in slots 0, 1, 2, 3       5, 6, 40, 3
//   ranges                         slots 0–1 (11 keys) │ three parts of slot 2 (13 keys each) │ slot 3 …
//
// It takes 128 KiB for the slots, and four numbers for each segment. There is at most one segment for each slot.
import { SLOT_COUNT } from "../../../../base/primitives/index";

export const HASHES_A_SLOT = 0x1_0000_0000;
/** The largest expected number of keys in a range. */
export const RANGE_KEYS = 16;
/** If a range has more keys than this, the division is out of date. */
export const RANGE_MAX_KEYS = 64;

/** The places [from, to). A place is the number slot * 2^32 + hash. */
export interface PlaceRange {
  readonly from: number;
  readonly to: number;
}

/** Neighbouring ranges of equal width: either one range of several slots, or the parts of one slot. */
interface Segment {
  readonly from: number;
  readonly to: number;
  readonly parts: number;
  /** The number of ranges in this and all earlier segments. */
  readonly rangesEnd: number;
}

export class KeyDensity {
  private readonly keysOfSlot = new Float64Array(SLOT_COUNT);
  private segments: Segment[] = [];
  /** The estimated number of keys in all slots at the last division. */
  keys = 0;

  setSlot(slot: number, keys: number): void {
    this.keysOfSlot[slot] = keys;
  }

  /** Records that the slots [from, to) are empty. */
  clearSlots(from: number, to: number): void {
    this.keysOfSlot.fill(0, from, to);
  }

  get rangeCount(): number {
    return this.segments[this.segments.length - 1]?.rangesEnd ?? 0;
  }

  /** Computes a new division. Call this after slots were set. */
  divide(): void {
    const segments: Segment[] = [];
    let rangesEnd = 0;
    const add = (fromSlot: number, toSlot: number, parts: number): void => {
      if (fromSlot === toSlot) return;
      rangesEnd += parts;
      segments.push({ from: fromSlot * HASHES_A_SLOT, to: toSlot * HASHES_A_SLOT, parts, rangesEnd });
    };
    let begin = 0;
    let sum = 0;
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      const keys = this.keysOfSlot[slot]!;
      if (keys > RANGE_KEYS) {
        add(begin, slot, 1);
        add(slot, slot + 1, Math.ceil(keys / RANGE_KEYS));
        begin = slot + 1;
        sum = 0;
        continue;
      }
      if (sum + keys > RANGE_KEYS) {
        add(begin, slot, 1);
        begin = slot;
        sum = 0;
      }
      sum += keys;
    }
    add(begin, SLOT_COUNT, 1);
    this.segments = segments;
    this.keys = this.keysOfSlot.reduce((total, keys) => total + keys, 0);
  }

  /** Returns a range. `index` must be below `rangeCount`. */
  range(index: number): PlaceRange {
    let low = 0;
    for (let high = this.segments.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.segments[middle]!.rangesEnd > index) high = middle;
      else low = middle + 1;
    }
    const { from, to, parts, rangesEnd } = this.segments[low]!;
    const part = index - (rangesEnd - parts);
    const width = (to - from) / parts;
    const bound = (at: number): number => (at === parts ? to : from + Math.floor(at * width));
    return { from: bound(part), to: bound(part + 1) };
  }
}
