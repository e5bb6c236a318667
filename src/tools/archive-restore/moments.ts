// Turns `--at` and `--before` into a moment of an archive, and shows its window.
import { setTimeout as sleep } from "node:timers/promises";
import { databasesOfEntry } from "../../database/access/index";
import type { StoredEntry as AuditEntry } from "../../database/access/index";
import {
  archiveOpener,
  existingWindow,
  latestOf,
  restOf,
  spanAt,
  spanWithStamp,
  timesOf,
} from "../../storage/archive-files/index";
import type {
  ArchiveFiles,
  ArchivePlace,
  ArchiveWindow,
  Moment,
  Span,
  TimeRange,
} from "../../storage/archive-files/index";
import { ERA_MS, assert, eraOf, timeInEra } from "../../base/primitives/index";
import { ENTRY_ID, momentBefore } from "../../cluster/control/index";
import { badOption } from "../../base/config/index";
import { timeText } from "../terminal/index";
import { earlierEntries, storedMsOf } from "./earlier-entries";
import type { FoundEntry } from "./earlier-entries";
import { timeOf } from "./written-times";

export interface FoundMoment {
  readonly window: ArchiveWindow;
  readonly moment: Moment;
  readonly span: Span;
  /** Such as "2026-12-28 14:03:07.250Z". */
  readonly text: string;
  /** Set if the moment precedes a command that has changed only these databases. */
  readonly databases?: readonly number[] | undefined;
}

export interface Search {
  readonly files: ArchiveFiles;
  /** When the command began. */
  readonly nowMs: number;
  /** The moment's data will replace that of a live cluster. */
  readonly isLive: boolean;
  /** That cluster runs in cluster mode, whose clients send a flush to every node. */
  readonly isClustered: boolean;
  readonly say: (sentence: string) => void;
}

/** The part of the data that is restored. Without `databases`, the keys may be those of any database. */
export type Subject =
  | { readonly kind: "all" }
  | { readonly kind: "keys"; readonly databases: readonly number[] | undefined }
  | { readonly kind: "table"; readonly name: string };

const LAST_COUNTER = 0xffff;
/** A window that a cluster keeps ends at most this long ago, and grows at least this often. */
const CURRENT = { lagMs: 15_000, stepMs: 6000 } as const;
const POLL_MS = 300;
/** A client of Redis Cluster sends a flush to all nodes within this time. */
const FAN_OUT_MS = 3000;
const COMMANDS: Readonly<Record<string, string>> = {
  flushall: "database.flush_all",
  flushdb: "database.flush",
  swapdb: "database.swap",
  deletetable: "table.delete",
};

export async function withArchive<T>(
  place: ArchivePlace,
  use: (files: ArchiveFiles) => Promise<T>,
): Promise<T> {
  const files = await archiveOpener()(place);
  return use(files).finally(() => files.close());
}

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

/** An action means the last one that concerns the subject. If the archive may lack a later one, a live cluster is not touched. */
export async function findEntry(given: string, search: Search, subject: Subject): Promise<FoundMoment> {
  const name = given.trim().toLowerCase();
  const isId = ENTRY_ID.test(name);
  const neededMs = isId ? Math.min(search.nowMs, timeInEra(storedMsOf(name))) : search.nowMs;
  const window = await windowReaching(neededMs, search);
  const last = await momentBefore(
    search.files,
    window,
    Object.hasOwn(COMMANDS, name) ? COMMANDS[name]! : name,
  );
  if (last === undefined) {
    const advice = "Give the id of an entry, or an action such as database.flush_all.";
    throw badOption(`The archive has no audit entry \`${given}\`. ${advice}\n${windowText(timesOf(window))}`);
  }
  const meant = isId ? last.entry : await meantEntry(last, window, search, subject);
  const found = meant === last.entry ? last : await momentBefore(search.files, window, meant.id);
  assert(found !== undefined, "an archived entry is found by its id");
  const { entry, moment, history, hasGapAfter } = found;
  const { action, user, ip, id } = entry;
  const event = eventText(entry);
  const span = spanWithStamp(window.spans, history, moment.ms);
  const { text, ...rest } = within(window, span, moment);
  const isLast = !hasGapAfter && endOf(window) >= search.nowMs;
  if (!isId && !isLast) {
    const reason = hasGapAfter ? "it has a gap after that" : `it ends at ${exactText(endOf(window))}`;
    const doubt = `The archive's last ${event} is from ${text}. It may lack a later one, because ${reason}.`;
    if (search.isLive)
      throw badOption(`${doubt} Nothing was changed. If you mean this one, give: --before ${id}`);
    search.say(doubt);
  }
  if (search.isLive && (entry.resource === "user" || action === "config.set"))
    search.say("Left out: users and settings. A restore with --dir has them.");
  if (search.isLive && action === "database.swap")
    search.say(
      "Keys that the swap has brought into a database stay there. Another SWAPDB would undo the whole swap, but only instead of this restore.",
    );
  const databases = subject.kind === "keys" ? subject.databases : undefined;
  const others = databases?.filter((each) => databasesOfEntry(entry)?.includes(each) === false) ?? [];
  if (!concerns(entry, subject))
    search.say(`That ${event} has not changed ${subjectText(subject)}. It only sets the moment.`);
  else if (others.length > 0)
    search.say(
      `That command has not changed database ${others.join(" or ")}, which comes back as it was then. To undo an earlier one there, repeat this with: --db ${others[0]}`,
    );
  const which = isId || !isLast || meant !== last.entry ? "" : ", the last of its kind";
  const author = `${user || "an unknown user"}${ip && ` from ${ip}`}`;
  return {
    ...rest,
    databases: databasesOfEntry(entry),
    text: `${text}, just before ${event} by ${author} (entry ${id}${which})`,
  };
}

/** The last entry of its action may concern another database or table, or be a flush that has found nothing left. */
async function meantEntry(
  last: FoundEntry,
  window: ArchiveWindow,
  { files, say, isClustered }: Search,
  subject: Subject,
): Promise<AuditEntry> {
  let { entry } = last;
  if (!concerns(entry, subject)) {
    for await (entry of earlierEntries(files, window, last)) if (concerns(entry, subject)) break;
    if (!concerns(entry, subject))
      throw badOption(
        `The archive has no ${entry.action} of ${subjectText(subject)}. Nothing was changed. Give --at, or the id of an entry. For the last ${eventText(last.entry)}, give: --before ${last.entry.id}`,
      );
  }
  if (!entry.action.startsWith("database.flush")) return entry;
  let first = entry;
  const nodes = new Set([entry.node]);
  const sinceMs = entry.timeMs - FAN_OUT_MS;
  for await (const earlier of earlierEntries(files, window, { ...last, entry }, sinceMs)) {
    const isSame = (["user", "ip", "resourceId"] as const).every((field) => earlier[field] === entry[field]);
    if (!isSame || earlier.timeMs < sinceMs || nodes.has(earlier.node)) break;
    nodes.add(earlier.node);
    first = earlier;
  }
  if (first === entry) return entry;
  const choice = isClustered
    ? "The first of them counts."
    : `The last of them counts. For the first, give: --before ${first.id}`;
  say(`One client has sent that command to ${nodes.size} nodes at once. ${choice}`);
  return isClustered ? first : entry;
}

/** False if the entry records a change of other data. An entry about users, settings or nodes can stand for any moment. */
function concerns(entry: AuditEntry, subject: Subject): boolean {
  if (subject.kind === "all") return true;
  if (entry.resource === "table") return subject.kind === "table" && subject.name === entry.resourceId;
  if (entry.resource !== "database") return true;
  if (subject.kind === "table") return false;
  return databasesOfEntry(entry)?.some((each) => subject.databases?.includes(each) ?? true) ?? true;
}

function subjectText(subject: Subject): string {
  if (subject.kind === "table") return `the table ${subject.name}`;
  const databases = subject.kind === "keys" ? subject.databases : undefined;
  return databases === undefined ? "Redis keys" : `database ${databases.join(" or ")}`;
}

/** Such as "table.delete of orders". */
function eventText(entry: AuditEntry): string {
  const databases = databasesOfEntry(entry);
  if (databases !== undefined) return `${entry.action} of database ${databases.join(" and ")}`;
  return entry.resourceId === "" ? entry.action : `${entry.action} of ${entry.resourceId}`;
}

/** Waits while a cluster is about to bring the window to this time. */
async function windowReaching(ms: number, { files, say }: Search): Promise<ArchiveWindow> {
  const first = await existingWindow(files);
  if (first.problem !== undefined) say(`${first.problem.message} Its copy is used, which may end earlier.`);
  let { window } = first;
  for (let idleMs = 0; idleMs < CURRENT.stepMs + restOf(window); idleMs += POLL_MS) {
    const endMs = endOf(window);
    if (endMs >= ms || (window.spans.length > 0 && endMs < ms - CURRENT.lagMs - restOf(window))) break;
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
