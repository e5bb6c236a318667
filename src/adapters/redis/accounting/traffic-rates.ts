// How many commands and bytes pass per second, over the last 1.6 s.
import type { ServerStatistics } from "../table/data-context";
import { RateMeter } from "./rate-meter";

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
