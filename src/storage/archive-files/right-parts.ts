// A span that has begun too early, and has then leapt past the end of the one before it, had a clock that was behind. It counts from that leap on.
import { timeInEra } from "../../base/primitives/index";
import type { Span, TimeRange } from "./window";

/** The spans without the times of a clock that was behind. The leap that has ended those has skipped no time. */
export function rightPartsOf(spans: readonly Span[]): readonly Span[] {
  const parts: Span[] = [];
  for (const span of spans) parts.push(rightPartOf(span, parts.at(-1)));
  return parts;
}

function rightPartOf(span: Span, before: Span | undefined): Span {
  if (before === undefined || !beginsTooEarly(before, span)) return span;
  // If the clock was ahead before, the right times have ended with that leap, and go on within it.
  const endsInEarlierLeap = (leap: TimeRange): boolean =>
    before.leaps?.map(inTime).some((ahead) => has(leap, ahead.fromMs) && has(ahead, leap.toMs)) === true;
  const { leaps = [] } = span;
  const at = leaps
    .map(inTime)
    .findIndex((leap) => has(leap, timeInEra(before.toMs)) || endsInEarlierLeap(leap));
  return at < 0 ? span : { ...span, fromMs: leaps[at]!.toMs + 1, leaps: leaps.slice(at + 1) };
}

/** Whether one of the spans begins before the end of the one before it, and not in a time that this one has skipped. */
export function goesBack(spans: readonly Span[], span: Span): boolean {
  const before = rightPartsOf(spans)[spans.indexOf(span) - 1];
  return before !== undefined && beginsTooEarly(before, span);
}

function beginsTooEarly(before: Span, span: Span): boolean {
  const { fromMs } = inTime(span);
  const isSkipped = before.leaps?.map(inTime).some((leap) => has(leap, fromMs));
  return fromMs < timeInEra(before.toMs) && isSkipped !== true;
}

export function inTime({ fromMs, toMs }: TimeRange): TimeRange {
  return { fromMs: timeInEra(fromMs), toMs: timeInEra(toMs) };
}

export function has({ fromMs, toMs }: TimeRange, ms: number): boolean {
  return fromMs <= ms && ms <= toMs;
}
