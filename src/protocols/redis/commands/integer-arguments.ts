// Parses integers in arguments.
import type { Arguments } from "../../../formats/resp/index";
import { LOGICAL_DATABASES } from "../../../database/kv/index";
import { ERR_NOT_INT32, ERR_NOT_INTEGER } from "../errors";

const INT32_MAX = 0x7fff_ffff;

/** A 32-bit integer, or the error to reply with. */
export function int32Of(args: Arguments, index: number): number | string {
  const value = args.safeInteger(index);
  if (value === undefined) return args.bigInteger(index) === undefined ? ERR_NOT_INTEGER : ERR_NOT_INT32;
  return value > INT32_MAX || value < -INT32_MAX - 1 ? ERR_NOT_INT32 : value;
}

export function isDatabase(index: number): boolean {
  return index >= 0 && index < LOGICAL_DATABASES;
}

/** A 64-bit integer; undefined if the argument is none. Beyond 2^53 it is rounded, which is good enough for a position in any value. */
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
