// Decides from an archive's window how far a standby goes next, or that its log does not go on.
import { chainOf, goesBack, latestOf, listingOf, spanAt, timesOf } from "../../storage/archive-files/index";
import type { ArchiveFiles, ArchiveWindow, ShardEnd, Span } from "../../storage/archive-files/index";
import { ERA_MS, eraOf, timeInEra } from "../../base/primitives/index";
import type { Position } from "./standby-rows";

/** `ms` belongs to a timestamp, so it includes the era. */
export interface Goal {
  readonly span: Span;
  readonly ms: number;
}

/** The standby must start again from a base. */
export interface Break {
  readonly reason: string;
}

export interface StandbyProgress {
  readonly momentMs: number;
  /** A new shard has none. */
  readonly positions: ReadonlyMap<number, Position>;
}

export const NEW_HISTORY = "The archive has begun a new history.";
const OUT_OF_WINDOW = "The standby has fallen out of the archive's window.";
const GAP = "The archive's window has a gap.";

/** The newest moment up to a time. undefined if the window has none. */
function newestUpTo(window: ArchiveWindow, limitMs: number): Goal | undefined {
  const latest = latestOf(window);
  if (latest === undefined || latest.ms <= limitMs) return latest && goalAt(latest.span, latest.ms);
  const range = timesOf(window).findLast(({ fromMs }) => fromMs <= limitMs);
  return range && goalIn(window, Math.min(range.toMs, limitMs));
}

function goalIn(window: ArchiveWindow, timeMs: number): Goal {
  return goalAt(spanAt(window, timeMs)!, timeMs);
}

function goalAt(span: Span, timeMs: number): Goal {
  return { span, ms: eraOf(span.toMs) * ERA_MS + timeMs };
}

/** If the window is younger than the delay, the standby begins with its oldest moment. */
export function firstGoal(window: ArchiveWindow, limitMs: number): Goal {
  return newestUpTo(window, limitMs) ?? goalIn(window, timesOf(window)[0]!.fromMs);
}

/** undefined if there is nothing to do. The times have no era. Only a wrong clock makes times after `futureMs`. */
export function nextGoal(
  window: ArchiveWindow,
  place: StandbyProgress,
  limitMs: number,
  futureMs: number,
): Goal | Break | undefined {
  const { spans } = window;
  const { momentMs, positions } = place;
  const wanted = newestUpTo(window, limitMs);
  if (wanted === undefined) return undefined;
  const continuing = spans.filter((span) => hasHistories(span, positions));
  const own = continuing.findLast(({ fromMs }) => fromMs <= momentMs + 1);
  if (continuing.length === 0) return { reason: NEW_HISTORY };
  // Not even a new start may take the standby back.
  if (spans.indexOf(wanted.span) < spans.indexOf(own ?? continuing[0]!)) return undefined;
  if (own === undefined) return { reason: OUT_OF_WINDOW };
  const lossIn = ({ shards }: Span): Break | undefined => {
    const loss = window.losses?.find(({ shard, history, first, last, toMs = Infinity }) => {
      const position = positions.get(shard) ?? { history, index: 0 };
      const isAhead = last > position.index && first <= (shards[shard]?.lastIndex ?? 0);
      // No base will follow a hole in a history that was given up.
      const isPassed = toMs < wanted.ms || !continuing.includes(wanted.span);
      return history === position.history && isAhead && isPassed;
    });
    return loss && lostFiles(loss.shard);
  };
  const lost = lossIn(own);
  if (lost !== undefined) return lost;
  if (wanted.span === own) return wanted.ms > momentMs ? wanted : undefined;
  // A later span no longer names the shards that were removed in this one.
  const next = spans[spans.indexOf(own) + 1]!;
  // A clock that is behind must not end the delay of the changes before it.
  const endMs = timeInEra(own.toMs);
  const isEarly = goesBack(spans, next) && limitMs < endMs && endMs <= futureMs;
  const end = isEarly ? goalAt(own, limitMs) : { span: own, ms: own.toMs };
  if (end.ms > momentMs) return end;
  if (isEarly) return undefined;
  if (!continuing.includes(next)) return { reason: NEW_HISTORY };
  // A new era begins a span, too, but the logs go on.
  if (eraOf(next.toMs) <= eraOf(own.toMs)) return { reason: GAP };
  return lossIn(next) ?? (next === wanted.span ? wanted : { span: next, ms: next.toMs });
}

/**
 * After a file was missed on the way to a goal. The window names no loss if it needs the file for none of its moments: the file lay in a gap that
 * ends with a new era, or was deleted before the standby has read it. undefined if no base leads past the missing entries.
 */
export async function breakInStore(
  files: ArchiveFiles,
  window: ArchiveWindow,
  { groups, positions }: StandbyProgress & { readonly groups: readonly number[] },
  { span, ms }: Goal,
): Promise<Break | undefined> {
  // A shard that was removed between two eras may have changed after its last archived entry.
  if (groups.some((each) => positions.has(each) && !(each in span.shards))) return { reason: GAP };
  for (const shard of groups.filter((each) => each in span.shards)) {
    const { history = 0, index = 0 } = positions.get(shard) ?? { history: span.shards[shard]!.history };
    const { holes } = chainOf(await listingOf(files, shard), window, shard, history);
    if (holes.some(({ last, toMs = Infinity }) => last > index && toMs < ms)) return lostFiles(shard);
  }
  return undefined;
}

function lostFiles(shard: number): Break {
  return { reason: `The store has lost files of shard ${shard}.` };
}

function hasHistories({ shards }: Span, positions: StandbyProgress["positions"]): boolean {
  return [...positions].every(
    ([shard, position]) => !(shard in shards) || mayShareLog(shards[shard]!, position),
  );
}

/** A primary that was put back begins no new history if the store has lost all files. But within one log, times never fall. */
function mayShareLog({ history = 0, lastIndex, lastMs = 0, idle }: ShardEnd, position: Position): boolean {
  const end = idle ?? { index: lastIndex, ms: lastMs };
  return (
    history === position.history && (end.ms === 0 || end.index < position.index || end.ms >= position.ms)
  );
}
