// The functions of expressions. Times are seconds since 1970, in UTC.

import { indexOfText } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { metersBetween, placeOf } from "./places";
import { fromUtf8, lowerCase, toUtf8 } from "./text";
import { DAY_SECONDS, dayOfYear, formatTime, parseTime } from "./times";
import { asNumber, asText, isTrue } from "./values";
import type { Value } from "./values";
import { refusal, unsupported } from "./words";

type Entry = readonly [leastArguments: number, mostArguments: number, compute: (...values: Value[]) => Value];

const MAX_TEXT_BYTES = 16 * 1024 * 1024;

const ofNumber = (compute: (value: number) => Value): Entry => [1, 1, (value) => compute(asNumber(value))];
const ofDate = (compute: (date: Date) => number): Entry =>
  ofNumber((seconds) => compute(new Date(seconds * 1000)));
const roundedTo = (seconds: number): Entry => ofNumber((time) => Math.floor(time / seconds) * seconds);

/** A missing first argument gives a missing result. */
function ofText(
  least: number,
  most: number,
  compute: (text: ByteString, ...others: Value[]) => Value,
): Entry {
  return [least, most, (text, ...others) => (text === null ? null : compute(asText(text), ...others))];
}

function countOf(text: ByteString, part: ByteString): number {
  if (part === "") return text.length + 1;
  let count = 0;
  for (let at = indexOfText(text, part); at >= 0; at = indexOfText(text, part, at + 1)) count++;
  return count;
}

function format(pattern: ByteString, ...values: Value[]): ByteString {
  const text = pattern.replace(/%([^]?)/g, (whole, letter: string) => {
    if (letter === "%") return letter;
    if (letter !== "s") throw unsupported(whole);
    if (values.length === 0) throw refusal("Not enough arguments for format");
    return asText(values.shift() ?? "(null)");
  });
  if (text.length > MAX_TEXT_BYTES) throw refusal("The result of format is too long");
  return text;
}

function split(text: ByteString, separators: Value = ",", stripped: Value = " "): Value {
  const classOf = (characters: Value): string => `[${asText(characters).replace(/[\\\]^-]/g, "\\$&")}]`;
  const kept = new RegExp(`(?!${classOf(stripped)})[^](?:[^]*(?!${classOf(stripped)})[^])?`);
  return text.split(new RegExp(classOf(separators))).flatMap((part) => kept.exec(part)?.[0] ?? []);
}

/** Each place is one text or two numbers. */
function distance(...values: Value[]): Value {
  const parts = values.flatMap((value) => asText(value).split(/[ ,]+/, 3));
  const [one, other] = [placeOf(parts.slice(0, 2).join()), placeOf(parts.slice(2).join())];
  return one === undefined || other === undefined ? null : Math.round(metersBetween(one, other) * 100) / 100;
}

export const FUNCTIONS: Readonly<Record<string, Entry>> = {
  exists: [1, 1, (value) => Number(value !== null)],
  case: [3, 3, (condition, one, other) => (isTrue(condition) ? one : other)],
  to_number: ofNumber((value) => value),
  to_str: [1, 1, asText],

  abs: ofNumber(Math.abs),
  ceil: ofNumber(Math.ceil),
  exp: ofNumber(Math.exp),
  floor: ofNumber(Math.floor),
  log: ofNumber(Math.log),
  log2: ofNumber(Math.log2),
  sqrt: ofNumber(Math.sqrt),

  upper: ofText(1, 1, (text) => toUtf8(fromUtf8(text).toUpperCase())),
  lower: ofText(1, 1, lowerCase),
  strlen: ofText(1, 1, (text) => text.length),
  startswith: ofText(2, 2, (text, start) => Number(text.startsWith(asText(start)))),
  contains: ofText(2, 2, (text, part) => countOf(text, asText(part))),
  substr: ofText(3, 3, (text, offset, count) => {
    const rest = text.slice(asNumber(offset));
    return rest.slice(
      0,
      asNumber(count) < 0 ? Math.max(0, rest.length + asNumber(count) + 1) : asNumber(count),
    );
  }),
  format: ofText(1, 16, format),
  split: ofText(1, 3, split),

  timefmt: [1, 2, formatTime],
  parsetime: ofText(2, 2, parseTime),
  minute: roundedTo(60),
  hour: roundedTo(3600),
  day: roundedTo(DAY_SECONDS),
  month: ofDate((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000),
  dayofweek: ofDate((date) => date.getUTCDay()),
  dayofmonth: ofDate((date) => date.getUTCDate()),
  dayofyear: ofDate(dayOfYear),
  monthofyear: ofDate((date) => date.getUTCMonth()),
  year: ofDate((date) => date.getUTCFullYear()),

  geodistance: [2, 4, distance],
};
