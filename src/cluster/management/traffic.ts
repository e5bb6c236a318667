// Requests, latency and disk space of the last ten minutes, second by second. Each node keeps its own in memory.

export interface TrafficSample {
  /** Since the epoch. */
  readonly second: number;
  readonly requests: number;
  readonly p50Us: number;
  readonly p99Us: number;
  readonly diskBytes: number;
  readonly usedBytes: number;
  readonly dataBytes: number;
}

export const TRAFFIC_SECONDS = 600;

/** Percentiles cannot be added. The median is weighted by the requests, and the 99th is that of the slowest node. */
export function sumOfSamples(samples: readonly TrafficSample[]): TrafficSample & { readonly nodes: number } {
  const sum = (of: (sample: TrafficSample) => number): number =>
    samples.reduce((all, each) => all + of(each), 0);
  const requests = sum((each) => each.requests);
  return {
    second: samples[0]!.second,
    requests,
    p50Us: sum((each) => each.p50Us * each.requests) / Math.max(1, requests),
    p99Us: Math.max(...samples.map(({ p99Us }) => p99Us)),
    diskBytes: sum((each) => each.diskBytes),
    usedBytes: sum((each) => each.usedBytes),
    dataBytes: sum((each) => each.dataBytes),
    nodes: samples.length,
  };
}
