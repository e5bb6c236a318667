// Turns `--at` and `--before` into a moment of an archive, and shows its window.
import { timesOf } from "../../archive/index";
import type { ArchiveFiles, Moment, Span } from "../../archive/index";
import { ERA_MS, eraOf, timeInEra } from "../../base/index";
import { momentBefore } from "../../cluster/index";
import { badOption } from "../../config/index";
import { timeText } from "../texts";

export interface FoundMoment {
  readonly moment: Moment;
  readonly span: Span;
  /** Such as "2026-12-28 14:03:07.250Z". */
  readonly text: string;
}

const LAST_COUNTER = 0xffff;
const DAY_MS = 86_400_000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS };
const RELATIVE = /^(\d{1,9}) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?) ago$/;
const ABSOLUTE = /^(\d{4}-\d\d-\d\d)[ t](\d\d:\d\d)(:\d\d)?(\.\d{1,9})? ?(z|utc|[+-]\d\d(?::?\d\d)?)?$/;
const EXAMPLES =
  'Write it as "2026-12-28 14:03:07" (local time), "2026-12-28 14:03:07Z" (UTC), "10 minutes ago" or latest.';
const COMMANDS: Readonly<Record<string, string>> = {
  flushall: "database.flush_all",
  flushdb: "database.flush",
  swapdb: "database.swap",
  deletetable: "table.delete",
};

/** Throws BasaltError BAD_OPTION, with the window. */
export function momentAt(given: string, spans: readonly Span[], nowMs: number): FoundMoment {
  const text = given.trim().toLowerCase().replace(/\s+/g, " ");
  const time = text === "latest" ? timeInEra(spans.at(-1)?.toMs ?? 0) : timeOf(text, nowMs);
  if (typeof time === "string")
    throw badOption(`The time \`${given}\` ${time}\n${windowText(timesOf(spans))}`);
  // After a reset of the cluster's time, only the later of two spans with this time has had the right clock.
  const span = spans.findLast(({ fromMs, toMs }) => timeInEra(fromMs) <= time && time <= timeInEra(toMs));
  return within(spans, { ms: eraOf(span?.toMs ?? 0) * ERA_MS + time, counter: LAST_COUNTER });
}

export async function momentBeforeEntry(
  given: string,
  files: ArchiveFiles,
  spans: readonly Span[],
): Promise<FoundMoment> {
  const name = given.trim().toLowerCase();
  const found = await momentBefore(files, Object.hasOwn(COMMANDS, name) ? COMMANDS[name]! : name);
  if (found === undefined) {
    const advice = "Give the id of an entry, or an action such as database.flush_all.";
    throw badOption(`The archive has no audit entry \`${given}\`. ${advice}\n${windowText(timesOf(spans))}`);
  }
  const { action, user, ip, id } = found.entry;
  const { text, ...rest } = within(spans, found.moment);
  return {
    ...rest,
    text: `${text}, just before ${action} by ${user || "an unknown user"}${ip && ` from ${ip}`} (entry ${id}${id === name ? "" : ", the last of its kind"})`,
  };
}

function within(spans: readonly Span[], moment: Moment): FoundMoment {
  const text = exactText(timeInEra(moment.ms));
  const span = spans.find(({ fromMs, toMs }) => fromMs <= moment.ms && moment.ms <= toMs);
  if (span !== undefined) return { moment, span, text };
  throw badOption(
    `${spans.length === 0 ? "" : `The archive cannot restore ${text}.\n`}${windowText(timesOf(spans))}`,
  );
}

/** Every whole second that it names can be restored. */
export function windowText(windows: readonly { readonly fromMs: number; readonly toMs: number }[]): string {
  const lines = windows.map(({ fromMs, toMs }) => {
    const firstMs = Math.ceil(fromMs / 1000) * 1000;
    return firstMs <= toMs
      ? `from ${timeText(firstMs)} to ${timeText(toMs)}`
      : `from ${exactText(fromMs)} to ${exactText(toMs)}`;
  });
  if (lines.length === 0) return "No moment can be restored yet.";
  return lines.length === 1
    ? `The window is ${lines[0]}.`
    : `The window has gaps. It is:\n  ${lines.join("\n  ")}`;
}

function exactText(ms: number): string {
  return new Date(ms).toISOString().replace("T", " ");
}

/** A string continues the sentence "The time …". */
function timeOf(text: string, nowMs: number): number | string {
  const [, amount, unit = ""] = RELATIVE.exec(text) ?? [];
  if (amount !== undefined) return nowMs - Number(amount) * UNIT_MS[unit[0]!]!;
  const [, day, minute, second = ":00", fraction = "", zone] = ABSOLUTE.exec(text) ?? [];
  if (day === undefined) return `is ambiguous. ${EXAMPLES}`;
  const written = `${day}T${minute}${second}`;
  const asUtc = Date.parse(`${written}${fraction.slice(0, 4)}Z`);
  // JavaScript takes the 30th of February for a day in March.
  if (Number.isNaN(asUtc) || !new Date(asUtc).toISOString().startsWith(written)) return "does not exist.";
  if (zone === undefined) return localTimeOf(asUtc);
  const [, sign = "+", hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  return asUtc - Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** When daylight saving time ends, an hour occurs twice. When it begins, one is left out. */
function localTimeOf(asUtc: number): number | string {
  const offsetAt = (ms: number): number => new Date(ms).getTimezoneOffset() * 60_000;
  const offsets = new Set([offsetAt(asUtc - DAY_MS), offsetAt(asUtc + DAY_MS)]);
  const times = [...offsets]
    .filter((offset) => offsetAt(asUtc + offset) === offset)
    .map((offset) => asUtc + offset);
  if (times.length === 0)
    return "does not exist in this machine's time zone, because the clocks were put forward.";
  return times.length === 1
    ? times[0]!
    : `is ambiguous, because the clocks were put back. Write "${times.map(timeText).join('" or "')}".`;
}
