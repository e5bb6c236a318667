// Buckets of time, and the aggregators that make one number of a bucket's samples.
import type { Aggregator } from "../../../../base/primitives/index";
import type { Summary } from "./chunk";
import type { Sample, Samples } from "./sample-codec";

/** Buckets of one duration, of which one begins at `alignMs`. */
export interface Grid {
  readonly durationMs: number;
  readonly alignMs: number;
}

/**
 * The grid that divides all timestamps like one with any 64-bit duration and alignment. A bucket that is longer than all timestamps has one
 * edge among them at most. `longestMs` is the longest duration that the caller can keep.
 */
export function gridOf(durationMs: bigint, alignMs: bigint, longestMs: number): Grid {
  const edgeMs = alignMs > Number.MAX_SAFE_INTEGER || durationMs > longestMs ? alignMs % durationMs : alignMs;
  return {
    durationMs: Math.min(longestMs, Number(durationMs)),
    alignMs: edgeMs > Number.MAX_SAFE_INTEGER ? 0 : Number(edgeMs),
  };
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

/** Sums that overflow are kept at this scale. A bucket is at most 2⁵³ ms long, so its area fits, too. */
const EXCESS_SCALE = 2 ** -64;
/** The squares of larger values could overflow. The variance of such a bucket is computed at a smaller scale. */
const MAX_SQUARED = 2 ** 450;
const SPREAD_SCALE = 2 ** -600;

/** Takes samples forwards or backwards. All figures but `nanCount` leave NaN out. */
export class Bucket {
  count = 0;
  nanCount = 0;
  /** The true sum is `sum + sumExcess / EXCESS_SCALE`. The same holds for the area under the line through the samples. */
  private sum = 0;
  private sumExcess = 0;
  private area = 0;
  private areaExcess = 0;
  private min = Infinity;
  private max = -Infinity;
  private firstMs = NaN;
  private first = NaN;
  private lastMs = NaN;
  private last = NaN;
  /** Sums of the distances from one of the values, and of their squares. Squares of the values themselves would lose a small variance. */
  private pivot = NaN;
  private distances = 0;
  private squares = 0;
  /** The distances are multiplied by this. */
  private scale = 1;

  constructor(readonly startMs: number) {}

  get earliest(): Sample | undefined {
    return this.count === 0 ? undefined : { timeMs: this.firstMs, value: this.first };
  }

  get latest(): Sample | undefined {
    return this.count === 0 ? undefined : { timeMs: this.lastMs, value: this.last };
  }

  add(timeMs: number, value: number): void {
    if (Number.isNaN(value)) return void this.nanCount++;
    if (this.count === 0) this.pivot = value;
    else if (timeMs < this.firstMs) this.addArea(value, this.first, this.firstMs - timeMs);
    else this.addArea(this.last, value, timeMs - this.lastMs);
    if (Math.abs(value) > MAX_SQUARED) this.scaleDown();
    const distance = value * this.scale - this.pivot * this.scale;
    this.distances += distance;
    this.squares += distance * distance;
    this.addSummary(1, value, value, value, timeMs, value, timeMs, value);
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
    if (!Number.isFinite(sum)) {
      for (let at = from; at < to; at++) this.add(times[at]!, values[at]!);
      return;
    }
    // One sum in the order of the samples does not depend on where chunks end.
    this.sum = 0;
    const isForwards = times[from]! <= times[to - 1]!;
    const first = isForwards ? from : to - 1;
    const last = isForwards ? to - 1 : from;
    this.addSummary(to - from, sum, min, max, times[first]!, values[first]!, times[last]!, values[last]!);
  }

  /** The sum of the chunk is finite. */
  addChunk({ count, first, firstMs, last, lastMs, max, min, sum }: Summary): void {
    this.addSummary(count, sum, min, max, firstMs, first, lastMs, last);
  }

  /** Like an `add` of each sample of the other bucket. They all lie before this bucket's samples, or all after them. */
  addBucket(other: Bucket): void {
    const { count, first, firstMs, last, lastMs } = other;
    this.nanCount += other.nanCount;
    if (count === 0) return;
    if (this.count === 0) this.pivot = other.pivot;
    else if (lastMs < this.firstMs) this.addArea(last, this.first, this.firstMs - lastMs);
    else this.addArea(this.last, first, firstMs - this.lastMs);
    this.addArea(other.area, other.area, 1);
    this.areaExcess += other.areaExcess;
    if (other.scale !== 1) this.scaleDown();
    const ratio = this.scale / other.scale;
    const shift = other.pivot * this.scale - this.pivot * this.scale;
    const distances = other.distances * ratio;
    this.distances += distances + count * shift;
    this.squares += other.squares * ratio * ratio + shift * (2 * distances + count * shift);
    this.sumExcess += other.sumExcess;
    this.addSummary(count, other.sum, other.min, other.max, firstMs, first, lastMs, last);
  }

  private addSummary(
    count: number,
    sum: number,
    min: number,
    max: number,
    firstMs: number,
    first: number,
    lastMs: number,
    last: number,
  ): void {
    if (this.count === 0 || firstMs < this.firstMs) {
      this.firstMs = firstMs;
      this.first = first;
    }
    if (this.count === 0 || lastMs > this.lastMs) {
      this.lastMs = lastMs;
      this.last = last;
    }
    this.count += count;
    this.min = Math.min(this.min, min);
    this.max = Math.max(this.max, max);
    if (Number.isFinite(this.sum + sum)) this.sum += sum;
    else {
      this.sumExcess += this.sum * EXCESS_SCALE + sum * EXCESS_SCALE;
      this.sum = 0;
    }
  }

  /** The area under the line between two values. */
  private addArea(one: number, other: number, widthMs: number): void {
    const area = this.area + ((one + other) / 2) * widthMs;
    if (Number.isFinite(area)) this.area = area;
    else this.areaExcess += ((one * EXCESS_SCALE + other * EXCESS_SCALE) / 2) * widthMs;
  }

  private scaleDown(): void {
    if (this.scale !== 1) return;
    this.scale = SPREAD_SCALE;
    this.distances *= SPREAD_SCALE;
    this.squares = this.squares * SPREAD_SCALE * SPREAD_SCALE;
  }

  /** Only "twa", and "last" of an empty bucket, use the surroundings. */
  valueOf(aggregator: Aggregator, surroundings?: Surroundings): number {
    const { count, scale, sum, sumExcess } = this;
    if (aggregator === "count") return count;
    if (aggregator === "countnan") return this.nanCount;
    if (aggregator === "countall") return count + this.nanCount;
    if (aggregator === "sum") return sumExcess === 0 ? sum : (sumExcess + sum * EXCESS_SCALE) / EXCESS_SCALE;
    if (aggregator === "twa") return this.weightedAverage(surroundings!);
    if (count === 0) return aggregator === "last" ? (surroundings?.before?.value ?? NaN) : NaN;
    switch (aggregator) {
      case "avg":
        return averageOf(sum, sumExcess, count);
      case "min":
        return this.min;
      case "max":
        return this.max;
      case "range":
        return this.max - this.min;
      case "first":
        return this.first;
      case "last":
        return this.last;
      case "var.p":
        return this.scaledVariance(count) / scale / scale;
      case "var.s":
        return this.scaledVariance(count - 1) / scale / scale;
      case "std.p":
        return Math.sqrt(this.scaledVariance(count)) / scale;
      case "std.s":
        return Math.sqrt(this.scaledVariance(count - 1)) / scale;
    }
  }

  private scaledVariance(divisor: number): number {
    return divisor === 0 ? 0 : Math.max(0, this.squares - this.distances ** 2 / this.count) / divisor;
  }

  /** The line through the samples goes on to the edges of the bucket, if there is a sample beyond them. */
  private weightedAverage({ after, before, fromMs, toMs }: Surroundings): number {
    if (this.count === 0) return before && after ? valueBetween(before, after, (fromMs + toMs) / 2) : NaN;
    const line = new Bucket(this.startMs);
    line.addBucket(this);
    if (before && fromMs < this.firstMs) line.add(fromMs, valueBetween(before, this.earliest!, fromMs));
    if (after) line.add(toMs, valueBetween(this.latest!, after, toMs));
    const spanMs = line.lastMs - line.firstMs;
    return spanMs === 0 ? this.last : averageOf(line.area, line.areaExcess, spanMs);
  }
}

function averageOf(sum: number, excess: number, divisor: number): number {
  if (excess === 0) return sum / divisor;
  const scaled = (excess + sum * EXCESS_SCALE) / divisor;
  return Number.isFinite(scaled) ? withinDoubles(scaled / EXCESS_SCALE) : scaled;
}

/** Rounding may lift a mean of the largest doubles beyond them. */
function withinDoubles(mean: number): number {
  return Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, mean));
}

function valueBetween(earlier: Sample, later: Sample, timeMs: number): number {
  const [pastMs, spanMs] = [timeMs - earlier.timeMs, later.timeMs - earlier.timeMs];
  const value = earlier.value + ((later.value - earlier.value) * pastMs) / spanMs;
  if (Number.isFinite(value) || !Number.isFinite(earlier.value) || !Number.isFinite(later.value))
    return value;
  return withinDoubles(earlier.value * ((spanMs - pastMs) / spanMs) + later.value * (pastMs / spanMs));
}
