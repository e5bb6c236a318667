// Arithmetic of x87 long doubles, because Redis on amd64 computes INCRBYFLOAT with them. They have 64 bits of mantissa
// and exponents from -16445 to 16383, and round to the nearest value, ties to even. Here the arithmetic is exact, over
// bigints, with one rounding for each operation, as in the hardware.
//
// Parsing accepts the same texts as C's strtold. Formatting gives "%.17Lf" without trailing zeros.
import type { ByteString } from "../../../../base/primitives/index";

/**
 * The value is (negative ? -1 : 1) × mantissa × 2^exponent. Infinities have their own form. A NaN never leaves this
 * file.
 */
export interface LongDouble {
  readonly negative: boolean;
  /** Below 2^64. */
  readonly mantissa: bigint;
  readonly exponent: number;
  readonly infinite: boolean;
}

const MANTISSA_BITS = 64;
/** Subnormal numbers are multiples of 2 to this power. */
const LOWEST_EXPONENT = -16445;
/** The highest exponent of a mantissa that has 64 bits. */
const HIGHEST_EXPONENT = 16383 - 63;
/** The size of the buffer through which Redis parses a number, without the zero byte at its end. */
export const TEXT_MAX_BYTES = 5 * 1024 - 1;
/** Beyond these decimal exponents, a number is infinite or rounds to zero. */
const DECIMAL_EXPONENT_MAX = 4934;
const DECIMAL_EXPONENT_MIN = -4953;
const FRACTION_DIGITS = 17;

const DECIMAL = /^([+-]?)(?:(\d+)(?:\.(\d*))?|\.(\d+))(?:e([+-]?\d+))?$/i;
const HEXADECIMAL = /^([+-]?)0x(?:([0-9a-f]+)(?:\.([0-9a-f]*))?|\.([0-9a-f]+))(?:p([+-]?\d+))?$/i;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;

export const LONG_DOUBLE_ZERO: LongDouble = { negative: false, mantissa: 0n, exponent: 0, infinite: false };
export const LONG_DOUBLE_MAX: LongDouble = {
  ...LONG_DOUBLE_ZERO,
  mantissa: 2n ** 64n - 1n,
  exponent: HIGHEST_EXPONENT,
};

/**
 * Parses a number. Returns undefined for a text that Redis refuses, including NaN and numbers that are too large or too
 * small.
 */
export function longDoubleOf(text: ByteString): LongDouble | undefined {
  if (text.length > TEXT_MAX_BYTES) return undefined;
  const decimal = DECIMAL.exec(text);
  if (decimal !== null) {
    const [, sign, whole = "", fraction = "", bareFraction = "", exponent = "0"] = decimal;
    return inRange(decimalValue(sign === "-", whole, fraction || bareFraction, Number(exponent)));
  }
  const infinite = INFINITE.exec(text);
  if (infinite !== null) return infinity(infinite[1] === "-");
  const hexadecimal = HEXADECIMAL.exec(text);
  if (hexadecimal === null) return undefined;
  const [, sign, whole = "", fraction = "", bareFraction = "", power = "0"] = hexadecimal;
  const digits = whole + (fraction || bareFraction);
  const exponent = Number(power) - 4 * (fraction || bareFraction).length;
  const mantissa = BigInt(`0x${digits}`);
  if (mantissa === 0n) return zero(sign === "-");
  return inRange(rounded(sign === "-", mantissa, 1n, exponent));
}

/** The rounded sum; undefined for NaN (infinities of opposite signs). */
export function sumOfLongDoubles(a: LongDouble, b: LongDouble): LongDouble | undefined {
  if (a.infinite || b.infinite) {
    if (a.infinite && b.infinite && a.negative !== b.negative) return undefined;
    return a.infinite ? a : b;
  }
  const exponent = Math.min(a.exponent, b.exponent);
  const sum = scaled(a, exponent) + scaled(b, exponent);
  // A zero sum is negative only if both numbers are negative zeros.
  if (sum === 0n) return zero(a.negative && b.negative);
  return rounded(sum < 0n, sum < 0n ? -sum : sum, 1n, exponent) ?? zero(sum < 0n);
}

export function negated(value: LongDouble): LongDouble {
  return { ...value, negative: !value.negative };
}

export function isBelow(a: LongDouble, b: LongDouble): boolean {
  const rank = ({ infinite, negative }: LongDouble): number => (infinite ? (negative ? -1 : 1) : 0);
  if (a.infinite || b.infinite) return rank(a) < rank(b);
  const exponent = Math.min(a.exponent, b.exponent);
  return scaled(a, exponent) < scaled(b, exponent);
}

/** Formats a finite value as "%.17Lf", without trailing zeros. Negative zero gives "0". */
export function formatLongDouble(value: LongDouble): ByteString {
  const { negative, mantissa, exponent } = value;
  const scale = 10n ** BigInt(FRACTION_DIGITS);
  let digits: bigint;
  if (exponent >= 0) digits = (mantissa << BigInt(exponent)) * scale;
  else digits = quotient(mantissa * scale, 1n << BigInt(-exponent));
  const text = digits.toString().padStart(FRACTION_DIGITS + 1, "0");
  const whole = text.slice(0, -FRACTION_DIGITS);
  const fraction = text.slice(-FRACTION_DIGITS).replace(/0+$/, "");
  const unsigned = fraction === "" ? whole : `${whole}.${fraction}`;
  return negative && unsigned !== "0" ? `-${unsigned}` : unsigned;
}

function zero(negative: boolean): LongDouble {
  return negative ? { ...LONG_DOUBLE_ZERO, negative } : LONG_DOUBLE_ZERO;
}

function infinity(negative: boolean): LongDouble {
  return { negative, mantissa: 0n, exponent: 0, infinite: true };
}

/** Refuses numbers for which C reports a range error: infinities after an overflow, and no value after an underflow. */
function inRange(value: LongDouble | undefined): LongDouble | undefined {
  return value === undefined || value.infinite ? undefined : value;
}

function decimalValue(
  negative: boolean,
  whole: string,
  fraction: string,
  power: number,
): LongDouble | undefined {
  const digits = (whole + fraction).replace(/^0+/, "");
  if (digits === "") return zero(negative);
  const exponent = power - fraction.length;
  const magnitude = digits.length + exponent;
  if (magnitude > DECIMAL_EXPONENT_MAX) return infinity(negative);
  if (magnitude < DECIMAL_EXPONENT_MIN) return undefined;
  const mantissa = BigInt(digits);
  if (exponent >= 0) return rounded(negative, mantissa * 10n ** BigInt(exponent), 1n, 0);
  return rounded(negative, mantissa, 10n ** BigInt(-exponent), 0);
}

/**
 * Rounds numerator / denominator × 2^exponent. Returns undefined if the result is zero. The numerator must not be zero.
 */
function rounded(
  negative: boolean,
  numerator: bigint,
  denominator: bigint,
  exponent: number,
): LongDouble | undefined {
  const magnitude = bitsOf(numerator) - bitsOf(denominator) + exponent;
  if (magnitude > HIGHEST_EXPONENT + MANTISSA_BITS + 1) return infinity(negative);
  if (magnitude < LOWEST_EXPONENT - 2) return undefined;
  // Shift so that the quotient has 64 bits. The first guess may give 65.
  let shift = bitsOf(numerator) - bitsOf(denominator) - MANTISSA_BITS;
  if (!fits(numerator, denominator, shift)) shift++;
  const lowest = Math.max(shift + exponent, LOWEST_EXPONENT);
  shift = lowest - exponent;
  let mantissa =
    shift >= 0
      ? quotient(numerator, denominator << BigInt(shift))
      : quotient(numerator << BigInt(-shift), denominator);
  let place = lowest;
  if (mantissa === 0n) return undefined;
  if (bitsOf(mantissa) > MANTISSA_BITS) {
    mantissa >>= 1n;
    place++;
  }
  const overflows = place > HIGHEST_EXPONENT && bitsOf(mantissa) + place > MANTISSA_BITS + HIGHEST_EXPONENT;
  return overflows ? infinity(negative) : { negative, mantissa, exponent: place, infinite: false };
}

/** Whether numerator / denominator / 2^shift is below 2^64. */
function fits(numerator: bigint, denominator: bigint, shift: number): boolean {
  const places = shift + MANTISSA_BITS;
  return places >= 0 ? numerator < denominator << BigInt(places) : numerator << BigInt(-places) < denominator;
}

/** The nearest integer, the even one of two. */
function quotient(numerator: bigint, denominator: bigint): bigint {
  const whole = numerator / denominator;
  const twice = (numerator - whole * denominator) * 2n;
  if (twice > denominator || (twice === denominator && (whole & 1n) === 1n)) return whole + 1n;
  return whole;
}

function bitsOf(value: bigint): number {
  const hexadecimal = value.toString(16);
  return hexadecimal.length * 4 - (Math.clz32(parseInt(hexadecimal[0]!, 16)) - 28);
}

function scaled({ negative, mantissa, exponent }: LongDouble, to: number): bigint {
  const value = mantissa << BigInt(exponent - to);
  return negative ? -value : value;
}
