// The latency of every request of an open loop, in the order in which the requests were due. Any part of it can be
// judged afterwards: one command, the seconds of an event, or windows for a chart over time.

/** A trace as the generator sends it. Request `i` was due `i / rate` seconds after the start. */
export interface TraceRecord {
  /** On the clock of `Date.now()`. */
  readonly startedAtMs: number;
  readonly rate: number;
  /** The names of the workload's commands. */
  readonly commands: readonly string[];
  /** For each request, an index into `commands`. */
  readonly kinds: Uint8Array;
  readonly latenciesUs: Float32Array;
}

/** The kind of a request that was due, but never sent. It counts for every command. */
export const UNSENT = 255;

/** Selects requests by their command, and by the second in which they were due. */
export interface TracePart {
  readonly command?: string | undefined;
  readonly fromSeconds?: number;
  readonly toSeconds?: number;
}

export class LatencyTrace {
  constructor(private readonly record: TraceRecord) {}

  get seconds(): number {
    return this.record.latenciesUs.length / this.record.rate;
  }

  /** Converts a time of `Date.now()` to seconds of this trace. */
  secondsAt(timeMs: number): number {
    return (timeMs - this.record.startedAtMs) / 1000;
  }

  latencies({ command, fromSeconds = 0, toSeconds = Infinity }: TracePart = {}): Latencies {
    const { rate, commands, kinds, latenciesUs } = this.record;
    const end = Math.min(latenciesUs.length, Math.round(toSeconds * rate));
    const chosen: number[] = [];
    for (let at = Math.max(0, Math.round(fromSeconds * rate)); at < end; at++) {
      const kind = kinds[at]!;
      if (command === undefined || kind === UNSENT || commands[kind] === command)
        chosen.push(latenciesUs[at]!);
    }
    return new Latencies(Float32Array.from(chosen));
  }

  /** A percentile in ms for each window, at the second of the window's middle. These are the points of a line chart. */
  overTime(percentile: number, windowSeconds: number, command?: string): [seconds: number, ms: number][] {
    return Array.from({ length: Math.max(1, Math.round(this.seconds / windowSeconds)) }, (_, window) => {
      const part = { command, fromSeconds: window * windowSeconds, toSeconds: (window + 1) * windowSeconds };
      return [(window + 0.5) * windowSeconds, this.latencies(part).percentileMs(percentile)];
    });
  }
}

export class Latencies {
  private readonly sortedUs: Float32Array;

  constructor(latenciesUs: Float32Array) {
    this.sortedUs = latenciesUs.toSorted();
  }

  static joined(parts: readonly Latencies[]): Latencies {
    return new Latencies(Float32Array.from(parts.flatMap(({ sortedUs }) => Array.from(sortedUs))));
  }

  get count(): number {
    return this.sortedUs.length;
  }

  /** The lowest latency that this percentage of the requests did not exceed. NaN if there are none. */
  percentileMs(percentile: number): number {
    const rank = Math.max(1, Math.ceil((this.count * percentile) / 100 - 1e-9));
    return (this.sortedUs[rank - 1] ?? NaN) / 1000;
  }
}
