// Measures how fast a counter grows, as Redis does: the mean of the last 16 samples, taken ten times a second. Each
// sample is the growth since the previous one, scaled to one second by the time that really passed.
import type { ServerStatistics } from "../table/data-context";

const SAMPLES = 16;

export class RateMeter {
  private readonly samples = new Float64Array(SAMPLES);
  private taken = 0;
  private lastCount = 0;
  private lastMs = 0;

  constructor(nowMs: number) {
    this.lastMs = nowMs;
  }

  sample(count: number, nowMs: number): void {
    const elapsedMs = nowMs - this.lastMs;
    if (elapsedMs <= 0) return;
    // A counter that was reset starts again from 0.
    const grown = Math.max(0, count - this.lastCount);
    this.samples[this.taken++ % SAMPLES] = (grown * 1000) / elapsedMs;
    this.lastCount = count;
    this.lastMs = nowMs;
  }

  get perSecond(): number {
    let sum = 0;
    for (const sample of this.samples) sum += sample;
    return sum / SAMPLES;
  }

  reset(): void {
    this.samples.fill(0);
    this.taken = 0;
  }
}

/** How many commands and bytes pass per second, over the last 1.6 s. */
export class TrafficRates {
  readonly commands: RateMeter;
  readonly input: RateMeter;
  readonly output: RateMeter;

  constructor(nowMs: number) {
    this.commands = new RateMeter(nowMs);
    this.input = new RateMeter(nowMs);
    this.output = new RateMeter(nowMs);
  }

  /** Call this ten times a second. */
  sample(statistics: ServerStatistics, nowMs: number): void {
    this.commands.sample(statistics.commandsTotal, nowMs);
    this.input.sample(statistics.netInputBytesTotal, nowMs);
    this.output.sample(statistics.netOutputBytesTotal, nowMs);
  }

  reset(): void {
    for (const meter of [this.commands, this.input, this.output]) meter.reset();
  }
}
