// Reads the times that people give to `--at`. A wrong guess would restore the wrong data, so anything with two meanings is refused.
import { timeText } from "../terminal/index";

/** Milliseconds since 1970, or the end of the sentence "The time …". */
type Time = number | string;

const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: MINUTE_MS,
  h: HOUR_MS,
  d: DAY_MS,
  w: 7 * DAY_MS,
};
const UNIT = "s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?";
const AMOUNT = `(\\d{1,9}(?:\\.\\d+)? ?|an? |one |half an? )(${UNIT})(?![a-z])(?:,? (?:and )?)?`;
const RELATIVE = new RegExp(`^(?:${AMOUNT})+ago$`);
/** Seconds, as `date +%s` prints them, or milliseconds. */
const EPOCH = /^@?(?:(\d{9,10})(?:[.,](\d{1,9}))?|(\d{13}))$/;
const CLOCK = /(?:^| |(?<=\d)t)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])\.?m\.?(?= |$))?/;
const OFFSET = /^(?:utc|gmt)?([+-])(\d\d?)(?::?(\d\d))?$/;
const MAX_OFFSET_HOURS = 14;
/** By their hours east of UTC. */
const ZONES =
  "-10 hst,-9 akst,-8 akdt pst,-7 mst pdt,-6 mdt,-5 cdt est,-4 edt,-3.5 nst,-3 adt,-2.5 ndt,0 z ut utc gmt wet,1 bst cet wat west," +
  "2 cat cest eet sast,3 eat eest msk,5 pkt,7 wib,8 awst hkt sgt,9 jst kst,9.5 acst,10 aest,10.5 acdt,11 aedt,12 nzst,13 nzdt";
const ZONE_NAMES = new Map(
  ZONES.split(",").flatMap((group) => {
    const [hours, ...names] = group.split(" ");
    return names.map((name) => [name, Number(hours)] as const);
  }),
);
/** Names of several zones. They mean the machine's own zone if that is among them. */
const MEANINGS = new Map(
  Object.entries({ cst: [-6, 8, -5], ist: [5.5, 1, 2], ast: [-4, 3], pst: [-8, 8], cdt: [-5, -4] }),
);
const AMBIGUOUS =
  'is ambiguous. Write it as "2026-12-28 14:03:07" (local time), "2026-12-28 14:03:07Z" (UTC), as `date` prints it, "10 minutes ago" or latest.';

export function timeOf(given: string, nowMs: number): Time {
  const text = given.trim().toLowerCase().replace(/\s+/g, " ");
  if (RELATIVE.test(text)) return nowMs - lengthMsOf(text);
  const [, seconds, fraction, milliseconds] = EPOCH.exec(text) ?? [];
  if (milliseconds !== undefined) return Number(milliseconds);
  if (seconds !== undefined) return Number(seconds) * 1000 + millisecondsOf(fraction);
  return absoluteTimeOf(text.replace(/ \([^)]*\)$/, ""));
}

function lengthMsOf(text: string): number {
  const parts = Array.from(text.matchAll(new RegExp(AMOUNT, "g")), ([, amount = "", unit = ""]) => {
    const count = amount.startsWith("half") ? 0.5 : /^\d/.test(amount) ? Number(amount) : 1;
    return count * UNIT_MS[unit[0]!]!;
  });
  return Math.round(parts.reduce((sum, each) => sum + each, 0));
}

/** A time of day, and around it a date and a zone in any order. */
function absoluteTimeOf(text: string): Time {
  const [clock, hour = "", minute, second = "00", fraction, half] = CLOCK.exec(text) ?? [];
  if (clock === undefined) return AMBIGUOUS;
  const words = text
    .replace(clock, " ")
    .split(/[ ,]+/)
    .filter((word) => word !== "");
  const date = dateOf(words);
  if (date === undefined || date.rest.length > 1) return AMBIGUOUS;
  if (half !== undefined && (Number(hour) < 1 || Number(hour) > 12)) return "does not exist.";
  const hours = half === undefined ? hour : (Number(hour) % 12) + (half === "p" ? 12 : 0);
  const written = `${date.day}T${String(hours).padStart(2, "0")}:${minute}:${second}`;
  const asUtc = Date.parse(`${written}Z`) + millisecondsOf(fraction);
  // JavaScript takes the 30th of February for a day in March.
  if (Number.isNaN(asUtc) || !new Date(asUtc).toISOString().startsWith(written)) return "does not exist.";
  if (date.weekdays.length > 0 && !date.weekdays.includes(new Date(asUtc).getUTCDay()))
    return "has a day of the week that does not fit its date.";
  return inZone(asUtc, date.rest[0]);
}

/** `rest` has the words that are no part of the date. `weekdays` are the days that a name among them can mean. */
function dateOf(
  words: readonly string[],
): { day: string; weekdays: readonly number[]; rest: readonly string[] } | undefined {
  let rest = words.map((word) => word.replace(/\.$/, ""));
  const take = (isWanted: (word: string) => boolean): string | undefined => {
    const at = rest.findLastIndex(isWanted);
    const word = rest[at];
    rest = rest.filter((_, place) => place !== at);
    return word;
  };
  const months = namesOf("month", 12, (month) => Date.UTC(2024, month, 1));
  const weekdays = namesOf("weekday", 7, (weekday) => Date.UTC(2024, 0, 7 + weekday));
  let day = take((word) => /^\d{4}-\d\d-\d\d$/.test(word));
  if (day === undefined) {
    const month = months.get(take((word) => months.has(word)) ?? "")?.[0];
    const [year, ofMonth] = [take((word) => /^\d{4}$/.test(word)), take((word) => /^\d\d?$/.test(word))];
    if (month === undefined || year === undefined || ofMonth === undefined) return undefined;
    day = `${year}-${String(month + 1).padStart(2, "0")}-${ofMonth.padStart(2, "0")}`;
  }
  const weekday = take((word) => weekdays.has(word));
  return { day, weekdays: weekdays.get(weekday ?? "") ?? [], rest };
}

/** The names in English and in the machine's language, whole and as their first letters, each with the numbers that it can mean. */
function namesOf(
  part: "month" | "weekday",
  count: number,
  dateMsOf: (at: number) => number,
): Map<string, number[]> {
  const names = new Map<string, number[]>();
  for (const locale of ["en", undefined]) {
    for (const length of ["long", "short"]) {
      const format = new Intl.DateTimeFormat(locale, { [part]: length, timeZone: "UTC" });
      for (let at = 0; at < count; at++) {
        const name = format.format(dateMsOf(at)).toLowerCase().replace(/\.$/, "");
        for (const each of [name, name.slice(0, 3)])
          names.set(each, [...new Set([...(names.get(each) ?? []), at])]);
      }
    }
  }
  if (part === "month") for (const [name, meanings] of names) if (meanings.length > 1) names.delete(name);
  return names;
}

function inZone(asUtc: number, zone: string | undefined): Time {
  if (zone === undefined) return onlyOne(timesIn(undefined, asUtc), "this machine's time zone");
  const [, sign, hours, minutes = 0] = OFFSET.exec(zone) ?? [];
  if (sign !== undefined) {
    const offsetMs = Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS;
    if (offsetMs > MAX_OFFSET_HOURS * HOUR_MS || Number(minutes) > 59)
      return `has an offset that no time zone has. They reach to ${MAX_OFFSET_HOURS} hours.`;
    return sign === "+" ? asUtc - offsetMs : asUtc + offsetMs;
  }
  const own = timesIn(undefined, asUtc).filter((ms) => MEANINGS.get(zone)?.includes((asUtc - ms) / HOUR_MS));
  if (own.length === 1) return own[0]!;
  if (ZONE_NAMES.has(zone)) return asUtc - ZONE_NAMES.get(zone)! * HOUR_MS;
  const advice = "Give an offset such as +05:30, or a name such as Asia/Kolkata.";
  if (MEANINGS.has(zone))
    return `is ambiguous, because several zones are called ${zone.toUpperCase()}. ${advice}`;
  try {
    if (zone.includes("/")) return onlyOne(timesIn(zone, asUtc), "that time zone");
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  return `has an unknown time zone. ${advice}`;
}

/** The times at which the zone's clocks show this. When daylight saving time ends, an hour occurs twice. When it begins, one is left out. */
function timesIn(timeZone: string | undefined, asUtc: number): readonly number[] {
  const format = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  const offsetAt = (ms: number): number => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(ms)) ?? [];
    return (sign === "-" ? -1 : 1) * (Number(hours) * HOUR_MS + Number(minutes) * MINUTE_MS);
  };
  const offsets = new Set([offsetAt(asUtc - DAY_MS), offsetAt(asUtc + DAY_MS)]);
  return [...offsets].filter((offset) => offsetAt(asUtc - offset) === offset).map((offset) => asUtc - offset);
}

function onlyOne(times: readonly number[], zone: string): Time {
  if (times.length === 0) return `does not exist in ${zone}, because the clocks were put forward.`;
  return times.length === 1
    ? times[0]!
    : `is ambiguous, because the clocks were put back. Write "${times.map(timeText).join('" or "')}".`;
}

function millisecondsOf(fraction = ""): number {
  return Number(fraction.padEnd(3, "0").slice(0, 3));
}
