// The functions `timefmt` and `parsetime`. They have the conversions of strftime, in English and in UTC.

import type { ByteString } from "../../../base/primitives/index";
import { asNumber, asText } from "./values";
import type { Value } from "./values";
import { unsupported } from "./words";

export const DAY_SECONDS = 86_400;
const DAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");
const MONTHS = "January February March April May June July August September October November December".split(
  " ",
);

/** Conversions that stand for others. */
const SHORTHANDS: Readonly<Record<string, string>> = {
  c: "%a %b %e %T %Y",
  D: "%m/%d/%y",
  F: "%Y-%m-%d",
  h: "%b",
  n: "\n",
  r: "%I:%M:%S %p",
  R: "%H:%M",
  t: "\t",
  T: "%H:%M:%S",
  x: "%D",
  X: "%T",
};

export function dayOfYear(date: Date): number {
  return Math.floor(
    (date.getTime() - new Date(0).setUTCFullYear(date.getUTCFullYear())) / 1000 / DAY_SECONDS,
  );
}

/** The Thursday of a week decides its year in ISO 8601. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (3 - ((date.getUTCDay() + 6) % 7)) * DAY_SECONDS * 1000);
}

function weekOf(date: Date, firstDay: number): number {
  return Math.floor((dayOfYear(date) + 7 - ((date.getUTCDay() + 7 - firstDay) % 7)) / 7);
}

/** Each has its width and its padding. */
const NUMBERS: Readonly<
  Record<string, readonly [width: number, padding: string, of: (date: Date) => number]>
> = {
  C: [2, "0", (date) => Math.floor(date.getUTCFullYear() / 100)],
  d: [2, "0", (date) => date.getUTCDate()],
  e: [2, " ", (date) => date.getUTCDate()],
  g: [2, "0", (date) => thursdayOf(date).getUTCFullYear() % 100],
  G: [4, "0", (date) => thursdayOf(date).getUTCFullYear()],
  H: [2, "0", (date) => date.getUTCHours()],
  I: [2, "0", (date) => date.getUTCHours() % 12 || 12],
  j: [3, "0", (date) => dayOfYear(date) + 1],
  k: [2, " ", (date) => date.getUTCHours()],
  l: [2, " ", (date) => date.getUTCHours() % 12 || 12],
  m: [2, "0", (date) => date.getUTCMonth() + 1],
  M: [2, "0", (date) => date.getUTCMinutes()],
  s: [12, "", (date) => Math.floor(date.getTime() / 1000)],
  S: [2, "0", (date) => date.getUTCSeconds()],
  u: [1, "0", (date) => date.getUTCDay() || 7],
  U: [2, "0", (date) => weekOf(date, 0)],
  V: [2, "0", (date) => Math.floor(dayOfYear(thursdayOf(date)) / 7) + 1],
  w: [1, "0", (date) => date.getUTCDay()],
  W: [2, "0", (date) => weekOf(date, 1)],
  y: [2, "0", (date) => date.getUTCFullYear() % 100],
  Y: [4, "0", (date) => date.getUTCFullYear()],
};

const shortened = (names: readonly string[]): readonly string[] => names.map((name) => name.slice(0, 3));

/** Each has its names, and chooses one. */
const NAMES: Readonly<Record<string, readonly [names: readonly string[], of: (date: Date) => number]>> = {
  a: [shortened(DAYS), (date) => date.getUTCDay()],
  A: [DAYS, (date) => date.getUTCDay()],
  b: [shortened(MONTHS), (date) => date.getUTCMonth()],
  B: [MONTHS, (date) => date.getUTCMonth()],
  p: [["AM", "PM"], (date) => Number(date.getUTCHours() >= 12)],
  P: [["am", "pm"], (date) => Number(date.getUTCHours() >= 12)],
  z: [["+0000"], () => 0],
  Z: [["GMT", "UTC"], () => 0],
};

/** A literal character, or a conversion with its flag. */
type Piece = string | { readonly letter: string; readonly flag: string };

function piecesIn(pattern: string): readonly Piece[] {
  return [...pattern.matchAll(/%([-_0^]?)[EO]?([^])|[^]/g)].flatMap(
    ([whole, flag = "", letter]): readonly Piece[] => {
      if (letter === undefined || letter === "%") return [letter ?? whole];
      if (letter in SHORTHANDS) return piecesIn(SHORTHANDS[letter]!);
      if (letter in NUMBERS || letter in NAMES) return [{ letter, flag }];
      throw unsupported(whole);
    },
  );
}

export function formatTime(seconds: Value, pattern: Value = "%FT%TZ"): Value {
  const date = new Date(asNumber(seconds) * 1000);
  if (!(date.getUTCFullYear() >= 0 && date.getUTCFullYear() <= 9999)) return null;
  const textOf = (piece: Piece): string => {
    if (typeof piece === "string") return piece;
    const { letter, flag } = piece;
    if (letter in NAMES) {
      const [names, of] = NAMES[letter]!;
      return flag === "^" ? names[of(date)]!.toUpperCase() : names[of(date)]!;
    }
    const [width, padding, of] = NUMBERS[letter]!;
    return String(of(date)).padStart(width, padding && ({ "-": "", _: " ", 0: "0" }[flag] ?? padding));
  };
  return piecesIn(asText(pattern)).map(textOf).join("");
}

/** null if the text does not fit the pattern. */
export function parseTime(text: ByteString, pattern: Value): Value {
  const read = new Map<string, number>();
  let rest = text;
  for (const piece of piecesIn(asText(pattern))) {
    const [length, value] =
      typeof piece === "string" ? literalIn(rest, piece) : conversionIn(rest, piece.letter);
    if (length === undefined) return null;
    if (typeof piece !== "string") read.set(piece.letter, value);
    rest = rest.slice(length);
  }
  return (
    read.get("s") ??
    secondsOf((...letters) => letters.map((letter) => read.get(letter)).find((each) => each !== undefined))
  );
}

type Reading = readonly [length: number | undefined, value: number];

function literalIn(text: ByteString, character: string): Reading {
  if (/\s/.test(character)) return [text.length - text.trimStart().length, 0];
  return [text.startsWith(character) ? 1 : undefined, 0];
}

function conversionIn(text: ByteString, letter: string): Reading {
  if (letter === "z") {
    const [whole, sign, hours = 0, minutes = 0] = /^(?:Z|([+-])(\d\d):?(\d\d)?)/.exec(text) ?? [];
    return [whole?.length, (sign === "-" ? -60 : 60) * (60 * Number(hours) + Number(minutes))];
  }
  if (letter in NAMES) {
    // Both the full and the short name fit either conversion.
    const names = letter === "a" ? DAYS : letter === "b" ? MONTHS : NAMES[letter]![0];
    const all = [...names, ...shortened(names)];
    const at = all.findIndex((name) => text.slice(0, name.length).toLowerCase() === name.toLowerCase());
    return [all[at]?.length, at % names.length];
  }
  const digits = new RegExp(`^ *\\d{1,${NUMBERS[letter]![0]}}`).exec(text)?.[0];
  return [digits?.length, Number(digits)];
}

/** `read` returns the value of the first of these conversions that the text had. */
function secondsOf(read: (...letters: string[]) => number | undefined): number | null {
  const [shortYear, monthName, shortHour] = [read("y"), read("b", "B"), read("I", "l")];
  const century = read("C") ?? (shortYear !== undefined && shortYear < 69 ? 20 : 19);
  const year = read("Y") ?? 100 * century + (shortYear ?? 70);
  const [month, day] = [read("m") ?? (monthName ?? 0) + 1, read("d", "e") ?? 1];
  const hour =
    shortHour === undefined ? (read("H", "k") ?? 0) : (shortHour % 12) + 12 * (read("p", "P") ?? 0);
  const [minute, second] = [read("M") ?? 0, read("S") ?? 0];
  if (month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 61) return null;
  const dayMs = new Date(0).setUTCFullYear(year, month - 1, read("d", "e") ?? read("j") ?? 1);
  return dayMs / 1000 + 3600 * hour + 60 * minute + second - (read("z") ?? 0);
}
