// Turns `--at` and `--before` into a moment of an archive, and shows its window.
import { setTimeout as sleep } from "node:timers/promises";
import { existingWindow, latestOf, spanAt, spanWithStamp, timesOf } from "../../archive/index";
import type { ArchiveFiles, ArchiveWindow, Moment, Span, TimeRange } from "../../archive/index";
import { ERA_MS, eraOf, timeInEra } from "../../base/index";
import { ENTRY_ID, momentBefore } from "../../cluster/index";
import { badOption } from "../../config/index";
import { timeText } from "../texts";
import { timeOf } from "./written-times";

export interface FoundMoment {
  readonly window: ArchiveWindow;
  readonly moment: Moment;
  readonly span: Span;
  /** Such as "2026-12-28 14:03:07.250Z". */
  readonly text: string;
}

export interface Search {
  readonly files: ArchiveFiles;
  /** When the command began. */
  readonly nowMs: number;
  /** The moment's data will replace that of a live cluster. */
  readonly isLive: boolean;
  readonly say: (sentence: string) => void;
}

const LAST_COUNTER = 0xffff;
/** A window that a cluster keeps ends at most this long ago, and grows at least this often. */
const CURRENT = { lagMs: 15_000, stepMs: 6000 } as const;
const POLL_MS = 300;
const COMMANDS: Readonly<Record<string, string>> = {
  flushall: "database.flush_all",
  flushdb: "database.flush",
  swapdb: "database.swap",
  deletetable: "table.delete",
};

/** Rejects with BasaltError BAD_OPTION, with the window. */
export async function findTime(given: string, search: Search): Promise<FoundMoment> {
  const time = timeOf(given, search.nowMs);
  const isPast = typeof time === "number" && time <= search.nowMs;
  return momentAt(given, await windowReaching(isPast ? time : 0, search), search.nowMs);
}

export function momentAt(given: string, window: ArchiveWindow, nowMs: number): FoundMoment {
  const isLatest = given.trim().toLowerCase() === "latest";
  const latest = isLatest ? latestOf(window) : undefined;
  const time = isLatest ? (latest?.ms ?? 0) : timeOf(given, nowMs);
  if (typeof time === "string")
    throw badOption(`The time \`${given}\` ${time}\n${windowText(timesOf(window))}`);
  const span = latest?.span ?? spanAt(window, time);
  return within(window, span, { ms: eraOf(span?.toMs ?? 0) * ERA_MS + time, counter: LAST_COUNTER });
}

/** An action means the last one. If the archive may lack a later one, a live cluster is not touched. */
export async function findEntry(given: string, search: Search): Promise<FoundMoment> {
  const name = given.trim().toLowerCase();
  const isId = ENTRY_ID.test(name);
  const neededMs = isId ? Math.min(search.nowMs, timeInEra(parseInt(name.slice(0, 12), 16))) : search.nowMs;
  const window = await windowReaching(neededMs, search);
  const found = await momentBefore(
    search.files,
    window,
    Object.hasOwn(COMMANDS, name) ? COMMANDS[name]! : name,
  );
  if (found === undefined) {
    const advice = "Give the id of an entry, or an action such as database.flush_all.";
    throw badOption(`The archive has no audit entry \`${given}\`. ${advice}\n${windowText(timesOf(window))}`);
  }
  const { entry, moment, history, hasGapAfter } = found;
  const { action, user, ip, id } = entry;
  const span = spanWithStamp(window.spans, history, moment.ms);
  const { text, ...rest } = within(window, span, moment);
  const isLast = !hasGapAfter && endOf(window) >= search.nowMs;
  if (!isId && !isLast) {
    const reason = hasGapAfter ? "it has a gap after that" : `it ends at ${exactText(endOf(window))}`;
    const doubt = `The archive's last ${action} is from ${text}. It may lack a later one, because ${reason}.`;
    if (search.isLive)
      throw badOption(`${doubt} Nothing was changed. If you mean this one, give: --before ${id}`);
    search.say(doubt);
  }
  const which = isId || !isLast ? "" : ", the last of its kind";
  const author = `${user || "an unknown user"}${ip && ` from ${ip}`}`;
  return { ...rest, text: `${text}, just before ${action} by ${author} (entry ${id}${which})` };
}

/** Waits while a cluster is about to bring the window to this time. */
async function windowReaching(ms: number, { files, say }: Search): Promise<ArchiveWindow> {
  const first = await existingWindow(files);
  if (first.problem !== undefined) say(`${first.problem.message} Its copy is used, which may end earlier.`);
  let { window } = first;
  for (let idleMs = 0; idleMs < CURRENT.stepMs; idleMs += POLL_MS) {
    const endMs = endOf(window);
    if (endMs >= ms || (window.spans.length > 0 && endMs < ms - CURRENT.lagMs)) break;
    await sleep(POLL_MS);
    ({ window } = await existingWindow(files));
    if (endOf(window) > endMs) idleMs = 0;
  }
  return window;
}

function endOf({ spans }: ArchiveWindow): number {
  return timeInEra(spans.at(-1)?.toMs ?? 0);
}

function within(window: ArchiveWindow, span: Span | undefined, moment: Moment): FoundMoment {
  const text = exactText(timeInEra(moment.ms));
  if (span !== undefined) return { window, moment, span, text };
  const windows = timesOf(window);
  throw badOption(
    `${windows.length === 0 ? "" : `The archive cannot restore ${text}.\n`}${windowText(windows)}`,
  );
}

/** Every whole second that it names can be restored. */
export function windowText(windows: readonly TimeRange[]): string {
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

export function exactText(ms: number): string {
  return new Date(ms).toISOString().replace("T", " ");
}
