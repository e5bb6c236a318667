// Counts the work of comparing values. A condition of 4 KB can compare two large attributes hundreds of times, which would stop the node for
// seconds. A unit is about a nanosecond.
import { invalid } from "../errors";

export const Cost = {
  /** A comparison of two values, without their contents. */
  value: 16,
  /** A member of a set, or a name in a map, that has to be looked up. */
  member: 256,
  /** A byte of a text that is searched. Comparing 16 bytes costs as much. */
  byte: 4,
} as const;

/** For one item of a filter, or for all conditions of a write. It allows half a million members, eight million values or 32 MB of searches. */
const MAX_UNITS = 128_000_000;

export class Work {
  units = 0;

  /** Throws a DynamoError beyond the limit. */
  add(units: number): void {
    this.units += units;
    if (this.units > MAX_UNITS)
      throw invalid("The expression compares too much data. Use fewer comparisons of large attributes");
  }
}
