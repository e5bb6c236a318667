// Knows the last batch that may have changed a key. Reads over several groups ask this (transactions/coordinator/optimistic-reads.ts).
//
// Keys share the places of a table, by their hashes. So an answer may be too late, but never too early. The table exists only while
// somebody asks, because writes pay for it.
import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";

const PLACES = 8192;

export class RecentChanges {
  private sequences: Float64Array | undefined;
  /** Batches up to this one may have changed any key. */
  private unknownUpTo = 0;
  private wasAsked = false;

  /** `lastSequence` returns the newest batch that has effects. */
  constructor(private readonly lastSequence: () => number) {}

  get isNeeded(): boolean {
    return this.sequences !== undefined;
  }

  lastChangeOf(userKey: ByteString): number {
    if (this.sequences === undefined) {
      this.sequences = new Float64Array(PLACES);
      this.touchAll();
    }
    this.wasAsked = true;
    return Math.max(this.unknownUpTo, this.sequences[placeOf(userKey)]!);
  }

  touch(userKey: ByteString): void {
    if (this.sequences !== undefined) this.sequences[placeOf(userKey)] = this.lastSequence();
  }

  touchAll(): void {
    this.unknownUpTo = this.lastSequence();
  }

  /** Drops the table if nobody has asked since the last call. */
  dropIfUnused(): void {
    if (!this.wasAsked) this.sequences = undefined;
    this.wasAsked = false;
  }
}

function placeOf(userKey: ByteString): number {
  return keyHashOfString(userKey) & (PLACES - 1);
}
