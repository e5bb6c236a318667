// Requests, latency and disk space: by the second for ten minutes, and by the minute for twelve hours. Each node keeps its own in memory.

export interface TrafficSample {
  /** Since the epoch. It is the end of the time that the sample covers. */
  readonly second: number;
  /** Both are per second. */
  readonly requests: number;
  readonly errors: number;
  /** Both are 0 if no request has ended. */
  readonly p50Us: number;
  readonly p99Us: number;
  /** Of the requests that have not ended. */
  readonly waitMs: number;
  readonly busyPercent: number;
  readonly memoryBytes: number;
  /** Nodes on the same file system name the same. */
  readonly disk: string;
  readonly diskBytes: number;
  readonly usedBytes: number;
  readonly dataBytes: number;
}

/** The seconds between two samples, and the seconds that all cover, by the name of the call that returns them. */
export const TRAFFIC_SERIES = {
  traffic: { step: 1, seconds: 600 },
  trafficByMinute: { step: 60, seconds: 12 * 3600 },
} as const;
export type TrafficSeries = keyof typeof TRAFFIC_SERIES;
/** Oldest first. */
export type TrafficHistory = Readonly<Record<TrafficSeries, readonly TrafficSample[]>>;

export type SummedSample = ReturnType<typeof sumOfSamples>;

/** Percentiles cannot be added. The median is weighted by the requests, and the 99th is that of the slowest node. */
export function sumOfSamples(samples: readonly TrafficSample[]) {
  const sum = (all: readonly TrafficSample[], of: (sample: TrafficSample) => number): number =>
    all.reduce((total, each) => total + of(each), 0);
  const most = (of: (sample: TrafficSample) => number): number =>
    Math.max(...samples.map((each) => of(each)));
  const timed = samples.filter(({ p99Us }) => p99Us > 0);
  // A leader may have timed only the requests of other nodes.
  const weightOf = ({ requests }: TrafficSample): number => requests || Number.EPSILON;
  const disks = [...new Map(samples.map((each) => [each.disk, each])).values()];
  return {
    second: samples[0]!.second,
    requests: sum(samples, (each) => each.requests),
    errors: sum(samples, (each) => each.errors),
    latency:
      timed.length === 0
        ? undefined
        : {
            p50Us: sum(timed, (each) => each.p50Us * weightOf(each)) / sum(timed, weightOf),
            p99Us: most((each) => each.p99Us),
          },
    waitMs: most((each) => each.waitMs),
    busyPercent: most((each) => each.busyPercent),
    memoryBytes: sum(samples, (each) => each.memoryBytes),
    diskBytes: sum(disks, (each) => each.diskBytes),
    usedBytes: sum(disks, (each) => each.usedBytes),
    dataBytes: sum(samples, (each) => each.dataBytes),
    nodes: samples.length,
  };
}
