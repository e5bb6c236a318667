// Buckets of time, and the aggregators that make one number of a bucket's samples.
import type { Summary } from "./chunk";
import type { Sample, Samples } from "./sample-codec";

/** Their order is part of the format of rules. */
export const AGGREGATORS = [
  "avg",
  "sum",
  "min",
  "max",
  "range",
  "count",
  "first",
  "last",
  "std.p",
  "std.s",
  "var.p",
  "var.s",
  "twa",
  "countnan",
  "countall",
] as const;
export type Aggregator = (typeof AGGREGATORS)[number];

/** Buckets of one duration, of which one begins at `alignMs`. */
export interface Grid {
  readonly durationMs: number;
  readonly alignMs: number;
}

/** Negative for the bucket that contains time 0, unless it begins there. */
export function bucketStart({ alignMs, durationMs }: Grid, timeMs: number): number {
  const past = (timeMs - alignMs) % durationMs;
  return timeMs - (past < 0 ? past + durationMs : past);
}

/** The summary of a chunk is not enough for these. */
export function needsEachSample(aggregator: Aggregator): boolean {
  return aggregator === "twa" || aggregator.startsWith("std") || aggregator.startsWith("var");
}

/** The nearest samples outside a bucket that are numbers, and the part of the bucket that the query covers. */
export interface Surroundings {
  readonly before: Sample | undefined;
  readonly after: Sample | undefined;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Takes samples forwards or backwards. All figures but `nanCount` leave NaN out. */
export class Bucket {
  count = 0;
  nanCount = 0;
  private sum = 0;
  private min = Infinity;
  private max = -Infinity;
  /** The sample that was added first, and the one that was added last. */
  private nearMs = NaN;
  private near = NaN;
  private farMs = NaN;
  private far = NaN;
  /** Sums of the distances from `near`, and of their squares. Squares of the values themselves would lose a small variance. */
  private distances = 0;
  private squares = 0;
  /** The area under the line through the samples. */
  private area = 0;

  constructor(readonly startMs: number) {}

  get lastAdded(): Sample | undefined {
    return this.count === 0 ? undefined : { timeMs: this.farMs, value: this.far };
  }

  add(timeMs: number, value: number): void {
    if (Number.isNaN(value)) return void this.nanCount++;
    if (this.count > 0) this.area += ((this.far + value) / 2) * Math.abs(timeMs - this.farMs);
    this.addSummary(1, value, value, value, timeMs, value, timeMs, value);
    this.distances += value - this.near;
    this.squares += (value - this.near) ** 2;
  }

  /** A faster `add` for the samples [from, to). It keeps only the figures that a summary has. */
  addMany({ times, values }: Samples, from: number, to: number): void {
    let { sum, min, max } = this;
    for (let at = from; at < to; at++) {
      const value = values[at]!;
      sum += value;
      if (value < min) min = value;
      if (value > max) max = value;
    }
    if (Number.isNaN(sum)) {
      for (let at = from; at < to; at++) this.add(times[at]!, values[at]!);
      return;
    }
    // One sum in the order of the samples does not depend on where chunks end.
    this.sum = 0;
    this.addSummary(to - from, sum, min, max, times[from]!, values[from]!, times[to - 1]!, values[to - 1]!);
  }

  /** The chunk has no NaN. */
  addChunk({ count, first, firstMs, last, lastMs, max, min, sum }: Summary, isReversed: boolean): void {
    if (isReversed) this.addSummary(count, sum, min, max, lastMs, last, firstMs, first);
    else this.addSummary(count, sum, min, max, firstMs, first, lastMs, last);
  }

  private addSummary(
    count: number,
    sum: number,
    min: number,
    max: number,
    nearMs: number,
    near: number,
    farMs: number,
    far: number,
  ): void {
    if (this.count === 0) {
      this.nearMs = nearMs;
      this.near = near;
    }
    this.count += count;
    this.sum += sum;
    this.min = Math.min(this.min, min);
    this.max = Math.max(this.max, max);
    this.farMs = farMs;
    this.far = far;
  }

  /** Only "twa", and "last" of an empty bucket, use the surroundings. */
  valueOf(aggregator: Aggregator, surroundings?: Surroundings): number {
    const { count } = this;
    if (aggregator === "count") return count;
    if (aggregator === "countnan") return this.nanCount;
    if (aggregator === "countall") return count + this.nanCount;
    if (aggregator === "sum") return this.sum;
    if (aggregator === "twa") return this.weightedAverage(surroundings!);
    if (count === 0) return aggregator === "last" ? (surroundings?.before?.value ?? NaN) : NaN;
    switch (aggregator) {
      case "avg":
        return this.sum / count;
      case "min":
        return this.min;
      case "max":
        return this.max;
      case "range":
        return this.max - this.min;
      case "first":
        return this.edges[0].value;
      case "last":
        return this.edges[1].value;
      case "var.p":
        return this.variance(count);
      case "var.s":
        return this.variance(count - 1);
      case "std.p":
        return Math.sqrt(this.variance(count));
      case "std.s":
        return Math.sqrt(this.variance(count - 1));
    }
  }

  /** The earliest sample, and the latest one. */
  private get edges(): readonly [Sample, Sample] {
    const [near, far] = [{ timeMs: this.nearMs, value: this.near }, this.lastAdded!];
    return near.timeMs <= far.timeMs ? [near, far] : [far, near];
  }

  private variance(divisor: number): number {
    return divisor === 0 ? 0 : Math.max(0, this.squares - this.distances ** 2 / this.count) / divisor;
  }

  /** The line through the samples goes on to the edges of the bucket, if there is a sample beyond them. */
  private weightedAverage({ after, before, fromMs, toMs }: Surroundings): number {
    if (this.count === 0) return before && after ? valueBetween(before, after, (fromMs + toMs) / 2) : NaN;
    const [first, last] = this.edges;
    const [startMs, endMs] = [before ? fromMs : first.timeMs, after ? toMs : last.timeMs];
    let { area } = this;
    if (before) area += ((valueBetween(before, first, startMs) + first.value) / 2) * (first.timeMs - startMs);
    if (after) area += ((last.value + valueBetween(last, after, endMs)) / 2) * (endMs - last.timeMs);
    return endMs === startMs ? last.value : area / (endMs - startMs);
  }
}

function valueBetween(earlier: Sample, later: Sample, timeMs: number): number {
  return (
    earlier.value +
    ((later.value - earlier.value) * (timeMs - earlier.timeMs)) / (later.timeMs - earlier.timeMs)
  );
}
