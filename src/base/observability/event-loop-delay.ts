// Samples the delay of the event loop, under prom-client's names. That library's own sampler cannot pause, so it would wake an idle node.
import { monitorEventLoopDelay } from "node:perf_hooks";

const SAMPLE_MS = 20;

export class EventLoopDelay {
  private readonly samples = monitorEventLoopDelay({ resolution: SAMPLE_MS });
  /** Of the samples before the last pause. */
  private earlierMaxNs = 0;

  pause(): void {
    this.samples.disable();
  }

  resume(): void {
    this.earlierMaxNs = Math.max(this.earlierMaxNs, this.samples.max);
    // Otherwise the whole pause would count as one delay.
    this.samples.reset();
    this.samples.enable();
  }

  /** The figures since the last call. They are 0 without samples. */
  take(): Record<string, number> {
    const { samples } = this;
    const seconds = (ns: number): number => (samples.count === 0 ? 0 : ns / 1e9);
    const figures = {
      minSeconds: seconds(samples.min),
      maxSeconds: Math.max(this.earlierMaxNs, samples.max) / 1e9,
      meanSeconds: seconds(samples.mean),
      stddevSeconds: seconds(samples.stddev),
      p50Seconds: seconds(samples.percentile(50)),
      p90Seconds: seconds(samples.percentile(90)),
      p99Seconds: seconds(samples.percentile(99)),
    };
    samples.reset();
    this.earlierMaxNs = 0;
    return figures;
  }
}
