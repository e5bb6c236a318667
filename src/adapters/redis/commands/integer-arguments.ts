// Parses 64-bit integers that name positions in strings. No string has 2^53 bytes, so a rounded number is good enough
// beyond that.
import type { Arguments } from "../../../resp/index";

/** A 64-bit integer; undefined if the argument is none. Beyond 2^53 it is rounded, which is far beyond every string. */
export function integerWithin(args: Arguments, index: number): number | undefined {
  const integer = args.safeInteger(index);
  if (integer !== undefined) return integer;
  const big = args.bigInteger(index);
  return big === undefined ? undefined : Number(big);
}

/** Compares two 64-bit integers exactly. `integerWithin` may have rounded both to the same number. */
export function isAbove(args: Arguments, index: number, other: number): boolean {
  return (args.bigInteger(index) ?? 0n) > (args.bigInteger(other) ?? 0n);
}
