// Counts the bytes that a long command has processed, so that it pauses after about a millisecond.

/** About a millisecond of copying. */
export const STEP_BYTES = 1024 * 1024;

/** An item of a reply costs about as much as copying this many bytes. */
const ITEM_BYTES = 1024;

export class Pace {
  private bytes = 0;

  /** Adds work. Returns true when it is time to pause, and then counts from zero again. */
  isSpent(bytes: number): boolean {
    this.bytes += bytes;
    if (this.bytes < STEP_BYTES) return false;
    this.bytes = 0;
    return true;
  }

  /** Adds an item of this size. A thousand short items are a step, and so is one long item. */
  isSpentByItem(bytes: number): boolean {
    return this.isSpent(ITEM_BYTES + bytes);
  }
}
