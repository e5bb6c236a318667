// Counts the bytes that a long command has processed, so that it pauses after about a millisecond.
import type { Reader } from "../../../database/kv/index";

/** About a millisecond of copying. */
export const STEP_BYTES = 1024 * 1024;

/** An item of a reply costs about as much as copying this many bytes. */
const ITEM_BYTES = 1024;

/** A command that visits more elements than this begins as a long one. */
export const ELEMENTS_A_TURN = 1000;

/** The same for a command that builds a result. Over several groups its first turn may be longer, and a long form costs three times as much. */
export function combinedATurn({ spansGroups }: { readonly spansGroups: boolean }): number {
  return spansGroups ? 3 * ELEMENTS_A_TURN : ELEMENTS_A_TURN;
}

/** The same for a command that only copies or compares packed elements. If they are not in memory, its first turn ends by time. */
export const COPIED_A_TURN = 10_000;

/** A command that has read this much is a long one, whose reply is sent in parts. */
export const BYTES_A_TURN = 512 * 1024;

export class Pace {
  private bytes = 0;

  /** Adds work. Returns true when it is time to pause, and then counts from zero again. */
  isSpent(bytes: number): boolean {
    this.bytes += bytes;
    if (this.bytes < STEP_BYTES) return false;
    this.bytes = 0;
    return true;
  }

  /** Adds items with this many bytes. A thousand short items are a step, and so is one long item. */
  isSpentByItem(bytes: number, items = 1): boolean {
    return this.isSpent(items * ITEM_BYTES + bytes);
  }
}

/** For a loop that looks up elements. The search for a short or absent element may read a neighbour of 16 MiB, so the rows count. */
export class LookupPace {
  private readonly pace = new Pace();
  private bytesRead: number;

  constructor(private readonly reader: Pick<Reader, "bytesRead">) {
    this.bytesRead = reader.bytesRead;
  }

  /** Adds an item of this size, and the rows that were read since the last one. */
  isSpent(bytes = 0): boolean {
    const before = this.bytesRead;
    this.bytesRead = this.reader.bytesRead;
    return this.pace.isSpentByItem(bytes + this.bytesRead - before);
  }
}
