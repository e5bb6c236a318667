// Parses integers as strictly as Redis's string2ll: an optional '-', then decimal digits without a leading zero,
// within 64 bits. So `+1`, `01`, `-0` and ` 1` are not integers.
import { DIGIT_0, DIGIT_1, MINUS } from "./ascii";

/** The length of "-9223372036854775808". Longer texts are refused without parsing, as in Redis. */
const MAX_INT64_LENGTH = 20;
const INTEGER = /^(?:0|-?[1-9][0-9]*)$/;
/** The digits of 2^53. */
const MAX_SAFE_DIGITS = 16;

export const INT64_MIN = -(2n ** 63n);
export const INT64_MAX = 2n ** 63n - 1n;

/**
 * Parses the bytes [start, end). Returns undefined if they are not an integer, or if a JavaScript number cannot hold
 * it exactly. `bigIntegerOf` tells the two cases apart.
 */
export function safeIntegerOf(bytes: Uint8Array, start: number, end: number): number | undefined {
  let at = start;
  if (at >= end) return undefined;
  const negative = bytes[at] === MINUS;
  if (negative) at++;
  const digits = end - at;
  if (digits === 1) {
    const digit = bytes[at]! - DIGIT_0;
    if (digit < 0 || digit > 9 || (negative && digit === 0)) return undefined;
    return negative ? -digit : digit;
  }
  if (digits === 0 || digits > MAX_SAFE_DIGITS || bytes[at]! < DIGIT_1) return undefined;
  let value = 0;
  for (; at < end; at++) {
    const digit = bytes[at]! - DIGIT_0;
    if (digit < 0 || digit > 9) return undefined;
    value = value * 10 + digit;
  }
  // A larger sum was rounded, but never to less than 2^53.
  if (value > Number.MAX_SAFE_INTEGER) return undefined;
  return negative ? -value : value;
}

/** Parses the bytes [start, end) as a 64-bit integer. Returns undefined if they are not one. */
export function bigIntegerOf(bytes: Uint8Array, start: number, end: number): bigint | undefined {
  if (end - start > MAX_INT64_LENGTH) return undefined;
  const safe = safeIntegerOf(bytes, start, end);
  if (safe !== undefined) return BigInt(safe);
  const text = String.fromCharCode(...bytes.subarray(start, end));
  if (!INTEGER.test(text)) return undefined;
  const value = BigInt(text);
  return value < INT64_MIN || value > INT64_MAX ? undefined : value;
}
