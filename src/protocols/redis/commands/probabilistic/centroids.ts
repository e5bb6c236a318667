// The arithmetic of a t-digest (Dunning and Ertl, "Computing Extremely Accurate Quantiles Using t-Digests"). Neighbouring observations are
// joined into *centroids*, which are small near both ends of the distribution and large in its middle.
//
// A *position* counts observations in their order: the first lies between 0 and 1. A centroid has its mean in the middle of its positions,
// and values between two centroids are interpolated. A centroid of one observation is exact.
//
//   centroids (mean × weight)      1 × 1     4 × 3     9 × 1
//   positions                      0 … 1     1 … 4     4 … 5         the value at 2.5 is 4, and that at 3.25 is 6.5
import type { Steps } from "../../../../database/kv/index";
import { sorted } from "../sorted-sets/result-order";

export interface Centroid {
  readonly mean: number;
  readonly weight: number;
}

/** A share `part` of the way from one number to another. It does not overflow. */
function between(one: number, other: number, part: number): number {
  return one === other
    ? one
    : Math.min(Math.max(one * (1 - part) + other * part, Math.min(one, other)), Math.max(one, other));
}

/** Sorts and joins centroids. At most 2 × `compression` + 1 are left. */
export function* compressed(centroids: readonly Centroid[], compression: number): Steps<Centroid[]> {
  const total = centroids.reduce((sum, { weight }) => sum + weight, 0);
  // A centroid may span one unit of this scale.
  const scaled = (position: number): number =>
    (compression / Math.PI) * Math.asin(Math.min(1, (2 * position) / total - 1));
  const joined: Centroid[] = [];
  let [position, limit] = [0, 0];
  for (const next of yield* sorted(centroids, (one, other) => one.mean - other.mean)) {
    const last = joined.at(-1);
    if (last !== undefined && scaled(position + next.weight) <= limit) {
      const weight = last.weight + next.weight;
      joined[joined.length - 1] = { mean: between(last.mean, next.mean, next.weight / weight), weight };
    } else {
      limit = scaled(position) + 1;
      joined.push(next);
    }
    position += next.weight;
  }
  return joined;
}

/** Estimates from sorted centroids, of which there is at least one. */
export class Distribution {
  readonly total: number;
  /** Points through which the value rises with the position. A single observation has two, at both its ends. */
  private readonly positions: number[] = [];
  private readonly values: number[] = [];

  constructor(
    private readonly centroids: readonly Centroid[],
    readonly min: number,
    readonly max: number,
  ) {
    let position = 0;
    this.addPoint(0, min);
    for (const { mean, weight } of centroids) {
      if (weight === 1) this.addPoint(position, mean);
      this.addPoint(position + (weight === 1 ? 1 : weight / 2), mean);
      position += weight;
    }
    this.addPoint(position, max);
    this.total = position;
  }

  private addPoint(position: number, value: number): void {
    this.positions.push(position);
    this.values.push(value);
  }

  valueAt(position: number): number {
    const { positions, values } = this;
    if (position < 1) return this.min;
    if (position >= this.total - 1) return this.max;
    const next = countWhile(positions, (each) => each <= position);
    return between(
      values[next - 1]!,
      values[next]!,
      (position - positions[next - 1]!) / (positions[next]! - positions[next - 1]!),
    );
  }

  /** The number of observations below a value, and half of those that equal it. */
  positionOf(value: number): number {
    const { positions, values } = this;
    const [below, upTo] = [
      countWhile(values, (each) => each < value),
      countWhile(values, (each) => each <= value),
    ];
    if (upTo === 0) return 0;
    if (below === values.length) return this.total;
    if (below < upTo) return (positions[below]! + positions[upTo - 1]!) / 2;
    const [low, high] = [values[below - 1]! / 2, values[below]! / 2];
    return between(positions[below - 1]!, positions[below]!, (value / 2 - low) / (high - low) || 0);
  }

  /** The mean of the observations between two positions. */
  meanBetween(from: number, to: number): number {
    let [position, weights, mean] = [0, 0, 0];
    for (const centroid of this.centroids) {
      const weight = Math.min(to, position + centroid.weight) - Math.max(from, position);
      if (weight > 0) {
        weights += weight;
        mean = between(mean, centroid.mean, weight / weights);
      }
      position += centroid.weight;
    }
    return mean;
  }
}

/** The number of leading numbers for which `holds` is true. It must be false for all others. */
function countWhile(numbers: readonly number[], holds: (number: number) => boolean): number {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(numbers[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
