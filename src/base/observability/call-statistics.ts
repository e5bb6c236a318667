// Counts the calls of an API by method and outcome. Methods must come from a fixed list, because each one makes new series.
import { LatencyHistogram } from "../primitives/index";
import type { Labels } from "./histogram-export";

interface MethodFigures {
  readonly outcomes: Map<string, number>;
  readonly durationUs: LatencyHistogram;
}

export class CallStatistics {
  private readonly methods = new Map<string, MethodFigures>();

  record(method: string, outcome: string, durationMs: number): void {
    let figures = this.methods.get(method);
    if (figures === undefined) {
      figures = { outcomes: new Map(), durationUs: new LatencyHistogram() };
      this.methods.set(method, figures);
    }
    figures.outcomes.set(outcome, (figures.outcomes.get(outcome) ?? 0) + 1);
    figures.durationUs.record(durationMs * 1000);
  }

  *totals(): Iterable<readonly [Labels, number]> {
    for (const [method, { outcomes }] of this.methods) {
      for (const [outcome, total] of outcomes) yield [{ method, outcome }, total];
    }
  }

  *durations(): Iterable<readonly [Labels, LatencyHistogram]> {
    for (const [method, { durationUs }] of this.methods) yield [{ method }, durationUs];
  }
}
