// A queue of log entries in a power-of-two ring. Entries are added at the end, dropped from the front when they are
// stable, and cut off at the end when a new leader replaces them. No operation moves the remaining entries.
//
// Free slots are cleared, so that payloads can be garbage-collected.
import { assert } from "../../../base/primitives/index";
import type { Entry } from "../types";

const FIRST_CAPACITY = 64;
/**
 * When a ring larger than this becomes empty, it shrinks to the first capacity. So one burst does not hold memory
 * forever.
 */
const KEPT_CAPACITY = 8192;

export class EntryRing {
  length = 0;
  private slots: (Entry | undefined)[] = emptySlots(FIRST_CAPACITY);
  private mask = FIRST_CAPACITY - 1;
  private head = 0;

  at(offset: number): Entry {
    assert(offset >= 0 && offset < this.length, "an entry ring is read within its length");
    return this.slots[(this.head + offset) & this.mask]!;
  }

  push(entry: Entry): void {
    if (this.length > this.mask) this.grow();
    this.slots[(this.head + this.length) & this.mask] = entry;
    this.length++;
  }

  dropFirst(count: number): void {
    assert(count <= this.length, "an entry ring drops no more than it holds");
    for (let done = 0; done < count; done++) {
      this.slots[this.head] = undefined;
      this.head = (this.head + 1) & this.mask;
    }
    this.length -= count;
    if (this.length === 0) this.shrink();
  }

  /** Keeps the first `length` entries. */
  truncate(length: number): void {
    assert(length >= 0 && length <= this.length, "an entry ring is cut within its length");
    for (let offset = length; offset < this.length; offset++) {
      this.slots[(this.head + offset) & this.mask] = undefined;
    }
    this.length = length;
    if (length === 0) this.shrink();
  }

  /** Returns a new array with the entries at offsets [from, to). */
  copy(from: number, to: number): Entry[] {
    assert(from >= 0 && from <= to && to <= this.length, "an entry ring is copied within its length");
    const entries: Entry[] = [];
    for (let offset = from; offset < to; offset++)
      entries.push(this.slots[(this.head + offset) & this.mask]!);
    return entries;
  }

  private grow(): void {
    const capacity = (this.mask + 1) * 2;
    const grown = emptySlots(capacity);
    for (let offset = 0; offset < this.length; offset++) {
      grown[offset] = this.slots[(this.head + offset) & this.mask];
    }
    this.slots = grown;
    this.mask = capacity - 1;
    this.head = 0;
  }

  private shrink(): void {
    this.head = 0;
    if (this.mask < KEPT_CAPACITY) return;
    this.slots = emptySlots(FIRST_CAPACITY);
    this.mask = FIRST_CAPACITY - 1;
  }
}

function emptySlots(capacity: number): (Entry | undefined)[] {
  return new Array<Entry | undefined>(capacity).fill(undefined);
}
