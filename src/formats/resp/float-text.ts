// Converts doubles from and to text as Redis does. Parsing accepts everything that C's strtod accepts, but no other
// characters before or after the number. Too slow for hot paths; use integers there.
import type { ByteString } from "../../base/primitives/index";

// A run of digits must have only one way to match. With `\d+\.?\d*`, 20,000 digits and a letter take two seconds.
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const HEXADECIMAL = /^([+-]?)0x(?:([0-9a-f]+)(?:\.([0-9a-f]*))?|\.([0-9a-f]+))(?:p([+-]?\d+))?$/i;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;
const HAS_NONZERO_DIGIT = /^[+-]?[0.]*[1-9]/;

const LARGEST_WITH_ALL_DIGITS = 2 ** 62;
/** Beyond these, a number is written with an exponent. */
const MAX_TRAILING_ZEROS = 7;
const MAX_PLACES = 6;
const MAX_SMALL_EXPONENT = 3;

/**
 * Returns undefined if Redis would not accept the text as a float. That includes NaN and values
 * outside the range of a double.
 */
export function floatOf(text: ByteString): number | undefined {
  if (DECIMAL.test(text)) return inRange(Number(text), HAS_NONZERO_DIGIT.test(text));
  const infinite = INFINITE.exec(text);
  if (infinite) return infinite[1] === "-" ? -Infinity : Infinity;
  const hexadecimal = HEXADECIMAL.exec(text);
  if (!hexadecimal) return undefined;
  const [, sign, whole = "", fraction = "", bareFraction = "", exponent = "0"] = hexadecimal;
  return hexadecimalFloat(sign === "-", whole, fraction || bareFraction, Number(exponent));
}

/** Whether `Number` reads the text as strtod does. The value may be outside the range of a double. */
export function isDecimal(text: ByteString): boolean {
  return DECIMAL.test(text);
}

function inRange(value: number, nonzero: boolean): number | undefined {
  if (!Number.isFinite(value) || (value === 0 && nonzero)) return undefined;
  return value;
}

/** Rounds to the nearest double, ties to even, as `Number` does for decimal text. */
function hexadecimalFloat(
  negative: boolean,
  whole: string,
  fraction: string,
  power: number,
): number | undefined {
  let mantissa = BigInt(`0x${whole}${fraction}`);
  let exponent = power - 4 * fraction.length;
  if (mantissa === 0n) return negative ? -0 : 0;
  const bits = mantissa.toString(2).length;
  if (bits + exponent > 1024 || bits + exponent < -1074) return undefined;
  // Of the bits far below the 53 of a double, it only matters whether any is set.
  const dropped = BigInt(Math.max(0, bits - 64));
  mantissa = (mantissa >> dropped) | (mantissa % (1n << dropped) === 0n ? 0n : 1n);
  exponent += Number(dropped);
  // 2^-n is 5^n × 10^-n, so the decimal text is exact.
  const decimal =
    exponent >= 0 ? mantissa << BigInt(exponent) : `${mantissa * 5n ** BigInt(-exponent)}e${exponent}`;
  return inRange(Number(decimal) * (negative ? -1 : 1), true);
}

/**
 * Formats as Redis 7.4 does: with the fewest digits that name the number, but whole numbers up to 2^62 with all digits. Scripts have the same
 * rules in native/src/scripts/double-text.cc.
 *
 *   no exponent   0.1   0.000001   0.0012345678   1234.5678901     123456789012345690000000
 *   exponent            1e-7       1.2345e-4      1.23456789012e+4   5e+18
 */
export function formatFloat(value: number): ByteString {
  if (Number.isSafeInteger(value)) return Object.is(value, -0) ? "-0" : String(value);
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf";
  if (value < 0) return `-${formatFloat(-value)}`;
  if (Number.isInteger(value) && value <= LARGEST_WITH_ALL_DIGITS) return value.toFixed(0);
  const scientific = value.toExponential();
  const mark = scientific.indexOf("e");
  const exponent = Number(scientific.slice(mark + 1));
  const places = Math.max(0, mark - 2) - exponent;
  if (places > 0)
    return places <= MAX_PLACES || Math.abs(exponent) <= MAX_SMALL_EXPONENT ? String(value) : scientific;
  return -places > MAX_TRAILING_ZEROS
    ? scientific
    : scientific.slice(0, mark).replace(".", "") + "0".repeat(-places);
}

/** Formats like C's "%.17g", as Redis 7.0 does. */
export function formatSeventeenDigits(value: number): ByteString {
  if (Number.isSafeInteger(value) || !Number.isFinite(value)) return formatFloat(value);
  const [mantissa = "", exponentText = "0"] = exponentialOf(value).split("e");
  const exponent = Number(exponentText);
  const negative = mantissa.startsWith("-");
  const digits = mantissa.replace(/[-.]/g, "");
  return (negative ? "-" : "") + layOut(digits, exponent);
}

/** Formats 17 significant digits with ties to even, as C does. `toExponential` rounds ties up. */
function exponentialOf(value: number): string {
  const rounded = value.toExponential(16);
  // Only a value with exactly 18 significant digits, the last one a 5, is a tie.
  const longer = value.toExponential(17);
  const digitsEnd = longer.indexOf("e");
  if (longer[digitsEnd - 1] !== "5") return rounded;
  const exact = value.toExponential(60);
  if (!/^0*e/.test(exact.slice(digitsEnd))) return rounded;
  const even = (longer.charCodeAt(digitsEnd - 2) & 1) === 0;
  return even ? longer.slice(0, digitsEnd - 1) + longer.slice(digitsEnd) : rounded;
}

/**
 * Arranges 17 digits d.ddd × 10^exponent as %g does. Trailing zeros are dropped. An exponent below -4 or above 16 is
 * written as "e+17".
 */
function layOut(digits: string, exponent: number): string {
  if (exponent < -4 || exponent >= 17) {
    const fraction = digits.slice(1).replace(/0+$/, "");
    const magnitude = String(Math.abs(exponent)).padStart(2, "0");
    return `${digits[0]}${fraction && "."}${fraction}e${exponent < 0 ? "-" : "+"}${magnitude}`;
  }
  if (exponent < 0) return `0.${"0".repeat(-exponent - 1)}${digits}`.replace(/0+$/, "");
  const fraction = digits.slice(exponent + 1).replace(/0+$/, "");
  return digits.slice(0, exponent + 1) + (fraction && `.${fraction}`);
}
