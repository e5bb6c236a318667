// DynamoDB's numbers: decimal, exact, with up to 38 digits. They are kept as canonical text, and never pass through a double.
//
// Canonical text has no exponent, no plus sign and no needless zero: "+01.50e1" becomes "15". So equal numbers have equal text.
import type { ByteString } from "../../../../base/primitives/index";
import { invalid } from "../errors";

const MAX_DIGITS = 38;
/** For 1E-130, and for 9.99…E+125. */
const MIN_EXPONENT = -129;
const MAX_EXPONENT = 126;

/** The number 0.digits × 10^exponent. `digits` neither begins nor ends with a zero, and is empty for 0. */
interface Decimal {
  readonly isNegative: boolean;
  readonly digits: string;
  readonly exponent: number;
}

const NUMBER = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/;
/** Canonical, and too short to exceed a limit. */
const SHORT_CANONICAL = /^(?:0|-?[1-9]\d{0,37}|-?(?:0|[1-9]\d{0,18})\.\d{0,18}[1-9])$/;
/** Positive, and without a zero at either end. */
const PLAIN_INTEGER = /^[1-9]\d*(?<!0)$/;
const PLAIN_FRACTION = /^[1-9]\d*\.\d*[1-9]$/;

function parse(text: string): Decimal {
  const [, sign, whole = "", fraction = "", power = "0"] = NUMBER.exec(text) ?? [];
  const all = whole + fraction;
  if (all === "") {
    const shown = text === "" ? "" : `: ${text.slice(0, 1024)}`;
    throw invalid(`The parameter cannot be converted to a numeric value${shown}`);
  }
  let [start, end] = [0, all.length];
  while (start < end && all[start] === "0") start++;
  while (start < end && all[end - 1] === "0") end--;
  const exponent = whole.length - start + Number(power);
  return { isNegative: sign === "-", digits: all.slice(start, end), exponent };
}

function format({ isNegative, digits, exponent }: Decimal): string {
  if (digits === "") return "0";
  if (digits.length > MAX_DIGITS)
    throw invalid("Attempting to store more than 38 significant digits in a Number");
  if (exponent > MAX_EXPONENT)
    throw invalid("Number overflow. Attempting to store a number with magnitude larger than supported range");
  if (exponent < MIN_EXPONENT) {
    throw invalid(
      "Number underflow. Attempting to store a number with magnitude smaller than supported range",
    );
  }
  const sign = isNegative ? "-" : "";
  if (exponent <= 0) return `${sign}0.${"0".repeat(-exponent)}${digits}`;
  if (exponent >= digits.length) return sign + digits.padEnd(exponent, "0");
  return `${sign}${digits.slice(0, exponent)}.${digits.slice(exponent)}`;
}

/** Throws a DynamoError if the text is no number, or beyond the limits. */
export function canonicalNumber(text: string): string {
  return SHORT_CANONICAL.test(text) ? text : format(parse(text));
}

/** Throws a DynamoError if the result is beyond the limits. It is never rounded. */
export function addNumbers(left: string, right: string, sign: 1n | -1n = 1n): string {
  const placesOf = (text: string): number => text.split(".")[1]?.length ?? 0;
  const places = Math.max(placesOf(left), placesOf(right));
  const scaled = (text: string): bigint =>
    BigInt(text.replace(".", "")) * 10n ** BigInt(places - placesOf(text));
  return format(parse(`${scaled(left) + sign * scaled(right)}e-${places}`));
}

/** Bytes that sort like the numbers. ../README.md has the format. */
export function sortableNumber(text: string): ByteString {
  if (PLAIN_INTEGER.test(text)) return `\x03${String.fromCharCode(text.length - MIN_EXPONENT)}${text}`;
  const { isNegative, digits, exponent } = parse(text);
  if (digits === "") return "\x02";
  if (!isNegative) return `\x03${String.fromCharCode(exponent - MIN_EXPONENT)}${digits}`;
  const inverted = digits.replace(/\d/g, (digit) => String(9 - Number(digit)));
  return `\x01${String.fromCharCode(MAX_EXPONENT - exponent)}${inverted}\xff`;
}

/** DynamoDB counts one byte, one for each pair of digits on either side of the point, and one for a minus sign. */
export function numberSize(text: string): number {
  if (PLAIN_INTEGER.test(text)) return 1 + Math.ceil(text.length / 2);
  if (PLAIN_FRACTION.test(text)) return 1 + Math.ceil((text.length - 1 + (text.indexOf(".") & 1)) / 2);
  const { isNegative, digits, exponent } = parse(text);
  if (digits === "") return 1;
  return 1 + Math.ceil((digits.length + (exponent & 1)) / 2) + (isNegative ? 1 : 0);
}
