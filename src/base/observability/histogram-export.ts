// Shows base's LatencyHistogram as a Prometheus histogram. Values are computed when Prometheus scrapes.
//
// Only powers of two of the recorded unit are shown as bucket edges. They are also edges of the LatencyHistogram's
// finer buckets, so the counts are exact for integers below the edge.
import type { LatencyHistogram } from "../primitives/index";

/** The recorded unit. Microseconds are shown as seconds, the others as they are. */
export type HistogramUnit = "microseconds" | "bytes" | "operations";

export type Labels = Readonly<Record<string, string>>;

interface UnitExport {
  /** Shown value = recorded value × scale. */
  readonly scale: number;
  readonly lowestEdgeExponent: number;
  readonly highestEdgeExponent: number;
}

const UNITS: Readonly<Record<HistogramUnit, UnitExport>> = {
  microseconds: { scale: 1e-6, lowestEdgeExponent: 4, highestEdgeExponent: 24 },
  bytes: { scale: 1, lowestEdgeExponent: 6, highestEdgeExponent: 30 },
  operations: { scale: 1, lowestEdgeExponent: 0, highestEdgeExponent: 20 },
};

/** One line of a scrape. */
export interface Sample {
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
  /** Default: the name of its family. */
  readonly metricName?: string;
}

export function samplesOf(
  name: string,
  unit: HistogramUnit,
  labels: Labels,
  histogram: LatencyHistogram,
): Sample[] {
  const { scale, lowestEdgeExponent, highestEdgeExponent } = UNITS[unit];
  const bucket = (le: number | string, value: number): Sample => ({
    metricName: `${name}_bucket`,
    labels: { le, ...labels },
    value,
  });
  const edges = Array.from(
    { length: highestEdgeExponent - lowestEdgeExponent + 1 },
    (_, at) => 2 ** (lowestEdgeExponent + at),
  );
  return [
    ...edges.map((edge) =>
      bucket(Number((edge * scale).toPrecision(12)), histogram.countAtOrBelow(edge - 1)),
    ),
    bucket("+Inf", histogram.count),
    { metricName: `${name}_sum`, labels, value: histogram.sum * scale },
    { metricName: `${name}_count`, labels, value: histogram.count },
  ];
}
