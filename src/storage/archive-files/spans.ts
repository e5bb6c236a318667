// How the spans of a window grow at their end, and shrink at their start.
import { ERA_MS, eraOf, timeInEra } from "../../base/primitives/index";
import { has, rightPartsOf } from "./right-parts";
import type { ShardEnd, Span, TimeRange } from "./window";

/**
 * How far the leader of a shard has brought its archive. Its chain serves the moments from `fromMs` on, and has every change up to `toMs`.
 */
export type ShardProgress = TimeRange & Omit<ShardEnd, "removedMs">;

export interface Extension {
  /** Nothing before this time is added. */
  readonly startedMs: number;
  readonly nowMs: number;
  /** The last span is from before the cluster's data or clock may have gone back. */
  readonly mayGoBack?: boolean;
  /** The window has been left as it is for this long, because nothing has changed. */
  readonly restMs?: number;
}

/** A window that grows by more than this in one step has skipped time. */
const LEAP_MS = 10_000;
/** The longest ones are kept. */
const MAX_LEAPS = 32;
/** The trusted time may run this much faster than a monotonic clock. So it makes up for a day of downtime in ten days. */
const CATCH_UP = 1.1;

/** `progress` has all shards that exist at `nowMs`. */
export function extendedSpans(
  spans: readonly Span[],
  progress: ReadonlyMap<number, ShardProgress>,
  { startedMs, nowMs, mayGoBack = false, restMs = 0 }: Extension,
): readonly Span[] {
  const all = [...progress.values()];
  const toMs = Math.min(...all.map((each) => each.toMs));
  const last = spans.at(-1);
  const fromMs = Math.max(startedMs, ...all.map((each) => each.fromMs));
  const hasSameHistories = [...progress].every(
    ([shard, { history = 0 }]) =>
      last?.shards[shard] === undefined || (last.shards[shard].history ?? 0) === history,
  );
  const isLater = toMs > (last?.toMs ?? 0);
  if (toMs < fromMs || (!isLater && (hasSameHistories || !mayGoBack))) return spans;

  const shards = Object.fromEntries([
    ...Object.entries(last?.shards ?? {}).map(
      ([shard, end]) => [shard, { removedMs: nowMs, ...end }] as const,
    ),
    ...Array.from(progress, ([shard, each]) => [String(shard), endOf(each)] as const),
  ]);
  if (last === undefined || !hasSameHistories || fromMs > last.toMs + 1 || eraOf(toMs) !== eraOf(last.toMs)) {
    const afterMs = Math.max(fromMs, (last?.toMs ?? 0) + 1);
    const firstMs = isLater && eraOf(afterMs) === eraOf(toMs) ? afterMs : toMs;
    const first = { fromMs: firstMs, toMs, shards: presentFrom(shards, firstMs) };
    return [...spans, grownSince(firstMs, first, LEAP_MS)];
  }
  return [...spans.slice(0, -1), grownSince(last.toMs, { ...last, toMs, shards }, LEAP_MS + restMs)];
}

/**
 * The trusted time after `elapsedMs` of a monotonic clock. It follows the cluster's time `nowMs`, but slowly. So a clock that is a month ahead
 * for six seconds ages the archive by less than seven.
 */
export function trustedAfter(trustedMs: number, nowMs: number, elapsedMs: number): number {
  return Math.round(Math.min(Math.max(nowMs, trustedMs - elapsedMs), trustedMs + CATCH_UP * elapsedMs));
}

/** Drops the moments before the time `horizonMs`, which has no era. The very last moment stays. */
export function trimmedSpans(spans: readonly Span[], horizonMs: number): readonly Span[] {
  const newestMs = timeInEra(spans.at(-1)?.toMs ?? 0);
  const horizonIn = ({ toMs }: Span): number => eraOf(toMs) * ERA_MS + horizonMs;
  const isGone = (span: Span | undefined): boolean => {
    if (span === undefined || span === spans.at(-1)) return false;
    const horizon = horizonIn(span);
    // All that is left of this span came from a clock that was ahead.
    const isAhead = span.leaps?.some((leap) => has(leap, horizon) && timeInEra(leap.toMs) > newestMs);
    return span.toMs < horizon || isAhead === true;
  };
  const parts = rightPartsOf(spans);
  return spans.flatMap((whole, at) => {
    if (isGone(whole)) return [];
    // Only the span before it shows that a span has begun with a clock that was behind.
    const span = isGone(spans[at - 1]) ? parts[at]! : whole;
    const { toMs, shards } = span;
    const leaps = span.leaps?.filter((leap) => leap.toMs >= horizonIn(span)) ?? [];
    const fromMs = Math.max(span.fromMs, Math.min(horizonIn(span), toMs));
    return { fromMs, toMs, shards: presentFrom(shards, fromMs), ...(leaps.length > 0 && { leaps }) };
  });
}

export function lengthOf({ fromMs, toMs }: TimeRange): number {
  return toMs - fromMs;
}

function presentFrom(shards: Span["shards"], fromMs: number): Span["shards"] {
  return Object.fromEntries(
    Object.entries(shards).filter(([, { removedMs = fromMs }]) => removedMs >= fromMs),
  );
}

/** Notes a leap if the span has come from `sinceMs` to its end in a step that is too long. */
function grownSince(sinceMs: number, span: Span, maxStepMs: number): Span {
  const leap = { fromMs: sinceMs + 1, toMs: span.toMs - 1 };
  if (lengthOf(leap) <= maxStepMs) return span;
  const longest = [...(span.leaps ?? []), leap].sort((one, other) => lengthOf(other) - lengthOf(one));
  return { ...span, leaps: longest.slice(0, MAX_LEAPS).sort((one, other) => one.fromMs - other.fromMs) };
}

function endOf({ history, lastIndex, lastMs, idle }: ShardProgress): ShardEnd {
  return { history: history || undefined, lastIndex, lastMs: lastMs || undefined, idle };
}
