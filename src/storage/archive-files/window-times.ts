// The window as people see it: which times can be restored, and from which span. All results are milliseconds since 1970.
//
// After a wrong clock, several spans have the same time. A wrong clock rarely lasts long, so the longest stretch without a leap wins. A leap
// counts only up to the beginning of another span. Example: the clock was 30 days ahead for one start, and was then right again.
//
//   span 1     ━━━━━━━━━━━━━━━━┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄ a leap of 30 days ┄┄┄┄┄┄┄┄━
//   span 2                       ━━━━━━━━━━
//   restored   1111111111111111112222222222
import { eraOf, timeInEra } from "../../base/primitives/index";
import { holesIn, spansOf } from "./chains";
import { has, inTime, rightPartsOf } from "./right-parts";
import { lengthOf } from "./spans";
import type { ArchiveWindow, Span, TimeRange } from "./window";

type Spans = Pick<ArchiveWindow, "spans" | "losses">;

interface Stretch extends TimeRange {
  readonly span: Span;
  /** The highest one wins. */
  readonly rank: number;
}

/** The times that can be restored, up to the end of the newest span. Oldest first. Between two ranges is a gap. */
export function timesOf(window: Spans): readonly TimeRange[] {
  const endMs = timeInEra(window.spans.at(-1)?.toMs ?? 0);
  const parts = stretchesOf(window.spans)
    .flatMap((stretch) =>
      without(stretch, [...lostIn(window, stretch.span), { fromMs: endMs + 1, toMs: Infinity }]),
    )
    .sort((one, other) => one.fromMs - other.fromMs);
  const merged: TimeRange[] = [];
  for (const { fromMs, toMs } of parts) {
    const last = merged.at(-1);
    if (last === undefined || fromMs > last.toMs + 1) merged.push({ fromMs, toMs });
    else merged[merged.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, toMs) };
  }
  return merged;
}

/** The span for a time. It may be one that has lost this time, so that a restore can name the missing file, or finds it again. */
export function spanAt(window: Spans, ms: number): Span | undefined {
  const hasIt = (range: TimeRange): boolean => has(range, ms);
  const stretches = stretchesOf(window.spans)
    .filter(hasIt)
    .sort((one, other) => one.rank - other.rank);
  return (stretches.findLast(({ span }) => !lostIn(window, span).some(hasIt)) ?? stretches.at(-1))?.span;
}

/** The newest moment that can be restored. undefined if there is none. */
export function latestOf(window: Spans): { readonly span: Span; readonly ms: number } | undefined {
  for (const span of window.spans.toReversed()) {
    const last = without(inTime(span), lostIn(window, span)).at(-1);
    if (last !== undefined) return { span, ms: last.toMs };
  }
  return undefined;
}

function stretchesOf(spans: readonly Span[]): readonly Stretch[] {
  const parts = rightPartsOf(spans);
  return spans.flatMap((span, at) => {
    const whole = inTime(parts[at]!);
    const leaps = parts[at]!.leaps?.map(inTime) ?? [];
    const starts = parts.flatMap(({ fromMs }, place) => (place === at ? [] : timeInEra(fromMs)));
    const skipped = leaps.map((leap) => {
      const fromMs = Math.max(leap.fromMs, whole.fromMs);
      const toMs = Math.min(leap.toMs, ...starts.filter((ms) => ms > fromMs).map((ms) => ms - 1));
      return { fromMs, toMs, span, rank: -1 - at };
    });
    return [...skipped, ...without(whole, leaps).map((run) => ({ ...run, span, rank: lengthOf(run) }))];
  });
}

/** The span for a timestamp of group 1's log. The first moments of an era precede its span, which rests on the same files as the one before. */
export function spanWithStamp(spans: readonly Span[], history: number, stampMs: number): Span | undefined {
  const continues = ({ shards, fromMs }: Span, before: Span | undefined): boolean =>
    before !== undefined &&
    before.toMs < stampMs &&
    eraOf(before.toMs) < eraOf(fromMs) &&
    Object.entries(shards).every(([shard, end]) => before.shards[shard]?.history === end.history);
  return spans.findLast(
    (span, at) =>
      spansOf([span], { shard: 1, history }).length > 0 &&
      stampMs <= span.toMs &&
      (span.fromMs <= stampMs || continues(span, spans[at - 1])),
  );
}

function lostIn({ losses = [] }: Spans, span: Span): readonly TimeRange[] {
  return losses
    .filter(
      (loss) => spansOf([span], loss).length > 0 && holesIn({ ...loss, holes: [loss] }, span).length > 0,
    )
    .map(({ shard, fromMs, toMs = Infinity }) =>
      inTime({
        fromMs: Math.max(fromMs, span.fromMs),
        toMs: Math.min(toMs, span.toMs, span.shards[shard]!.removedMs ?? Infinity),
      }),
    );
}

/** The parts of a range, in their order, that lie outside of all the others. */
function without(range: TimeRange, others: readonly TimeRange[]): readonly TimeRange[] {
  const cut = (part: TimeRange, other: TimeRange): TimeRange[] =>
    [
      { fromMs: part.fromMs, toMs: Math.min(part.toMs, other.fromMs - 1) },
      { fromMs: Math.max(part.fromMs, other.toMs + 1), toMs: part.toMs },
    ].filter((each) => lengthOf(each) >= 0);
  return others.reduce((parts, other) => parts.flatMap((part) => cut(part, other)), [range]);
}
