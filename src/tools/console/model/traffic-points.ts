// From the samples of the cluster to the points of a chart.
import type { Traffic, TrafficSample } from "../../../client/index";

export interface TrafficPoint {
  /** In seconds since 1970. */
  readonly time: number;
  /** Undefined if no node has run at that time. */
  readonly sample: TrafficSample | undefined;
}

/** More would only make the lines ragged. */
const MOST_POINTS = 120;

const secondsOf = (time: string): number => Date.parse(time) / 1000;

/** The samples of the last `seconds`. Fresh ones replace old ones, because the reports of other nodes may have been missing. */
export function extended(old: readonly TrafficSample[], fresh: Traffic, seconds: number): Traffic {
  const [from, to] = [secondsOf(fresh.until) - seconds, fresh.samples[0]?.time ?? "never"];
  const kept = old.filter(({ time }) => secondsOf(time) > from && time < to);
  return { ...fresh, samples: [...kept, ...fresh.samples] };
}

/** Joins the samples of a few steps. The groups are fixed in time, so the lines do not flicker. A spike stays visible. */
export function pointsOf({ until, step_seconds: step, samples }: Traffic): TrafficPoint[] {
  if (samples.length === 0) return [];
  const [first, last] = [secondsOf(samples[0]!.time), Math.floor(secondsOf(until) / step) * step];
  const width = step * Math.max(1, Math.round((last - first) / step / MOST_POINTS));
  const groups = Map.groupBy(samples, ({ time }) => Math.floor(secondsOf(time) / width));
  const start = Math.floor(first / width);
  return Array.from({ length: Math.floor(last / width) - start + 1 }, (_, at) => {
    const group = groups.get(start + at);
    return { time: Math.min(last, (start + at + 1) * width - step), sample: group && joinedSamples(group) };
  });
}

function joinedSamples(group: readonly TrafficSample[]): TrafficSample {
  const known = (name: "latency_p50_ms" | "latency_p99_ms"): number[] =>
    group.flatMap((each) => each[name] ?? []);
  const mean = (values: readonly number[]): number =>
    values.reduce((sum, each) => sum + each, 0) / values.length;
  const isTimed = known("latency_p50_ms").length > 0;
  return {
    ...group.at(-1)!,
    requests_per_second: mean(group.map((each) => each.requests_per_second)),
    errors_per_second: mean(group.map((each) => each.errors_per_second)),
    busy_percent: mean(group.map((each) => each.busy_percent)),
    latency_p50_ms: isTimed ? mean(known("latency_p50_ms")) : null,
    latency_p99_ms: isTimed ? Math.max(...known("latency_p99_ms")) : null,
    longest_wait_ms: Math.max(...group.map((each) => each.longest_wait_ms)),
  };
}
