// The two usual pictures of latency: over time, and by percentile. Latency has a logarithmic axis, so that one spike does not flatten the rest.
import { lineChart } from "./line-chart";
import type { LineChart, Series } from "./line-chart";

const LATENCY_AXIS = { title: "milliseconds", isLogarithmic: true };
/** A percentile is drawn only if at least this many requests were slower. */
const FEWEST_SLOWER = 5;
const POINTS_PER_DECADE = 30;

type Marks = Pick<LineChart, "spans" | "levels">;

/** The points are those of `LatencyTrace.overTime`. */
export function overTimeChart(title: string, series: readonly Series[], marks: Marks = {}): string {
  return lineChart({ title, x: { title: "seconds" }, y: LATENCY_AXIS, series, ...marks });
}

export interface Distribution {
  readonly name: string;
  readonly latencies: { readonly count: number; percentileMs(percentile: number): number };
}

/** Each further nine gets the same width: x is n for the slowest of n requests. */
export function percentileChart(title: string, lines: readonly Distribution[], marks: Marks = {}): string {
  const percentileOf = (oneIn: number): number => 100 - 100 / oneIn;
  const series = lines.map(({ name, latencies }) => {
    const length = Math.floor(POINTS_PER_DECADE * Math.log10(latencies.count / FEWEST_SLOWER) + 1e-9) + 1;
    const xs = Array.from({ length }, (_, at) => 10 ** (at / POINTS_PER_DECADE));
    return { name, points: xs.map((x) => [x, latencies.percentileMs(percentileOf(x))] as const) };
  });
  const markText = (oneIn: number): string =>
    oneIn === 2 || Number.isInteger(Math.log10(oneIn)) ? `${Number(percentileOf(oneIn).toFixed(4))} %` : "";
  const x = { title: "percentile", isLogarithmic: true, markText };
  return lineChart({ title, x, y: LATENCY_AXIS, series, ...marks });
}
