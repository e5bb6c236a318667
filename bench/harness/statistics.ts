// Statistics of a few repeated measurements: medians, spreads, and ratios of pairs. A ratio is formed only between two
// figures of the same repetition, because the machine's speed changes between repetitions.
import { assert } from "../../src/base/primitives/index";

/** Bounds between which the true median lies with a probability of at least 95 %. */
export interface Interval {
  readonly low: number;
  readonly high: number;
}

/**
 * The 95 % interval of the median. It assumes nothing about the distribution of the values.
 *
 * Each value lies below the true median with probability ½. So the true median lies outside the k-th lowest and the k-th
 * highest value only if fewer than k of n coins show heads, or fewer than k show tails. The narrowest pair with a chance of
 * at most 5 % is taken. Example: of 11 values, the 2nd lowest and the 2nd highest. Undefined for fewer than 6 values.
 */
export function medianInterval(values: readonly number[]): Interval | undefined {
  const sorted = values.toSorted((one, other) => one - other);
  const { length } = sorted;
  let chance = 0.5 ** length;
  let outside = 2 * chance;
  let bound = 0;
  while (outside <= 0.05 && bound < length / 2) {
    bound++;
    chance *= (length - bound + 1) / bound;
    outside += 2 * chance;
  }
  if (bound === 0) return undefined;
  return { low: sorted[bound - 1]!, high: sorted[length - bound]! };
}

/** A figure measured several times. */
export interface Spread {
  readonly median: number;
  readonly lowest: number;
  readonly highest: number;
  readonly count: number;
}

/** The middle value, or the mean of the two middle ones. The list must not be empty. */
export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

/**
 * The value below which the given fraction of the values lies, interpolated between neighbours. The list must not be
 * empty.
 */
export function quantile(values: readonly number[], fraction: number): number {
  assert(values.length > 0, "a quantile needs values");
  const sorted = values.toSorted((one, other) => one - other);
  const position = fraction * (sorted.length - 1);
  const below = sorted[Math.floor(position)]!;
  const above = sorted[Math.ceil(position)]!;
  return below + (above - below) * (position - Math.floor(position));
}

export function spread(values: readonly number[]): Spread {
  return {
    median: median(values),
    lowest: Math.min(...values),
    highest: Math.max(...values),
    count: values.length,
  };
}

/** The spread of the ratios of figures at the same index, which is the repetition. Undefined if no pair is complete. */
export function ratioOfPairs(
  numerators: readonly (number | undefined)[],
  denominators: readonly (number | undefined)[],
): Spread | undefined {
  const ratios = numerators.map((each = NaN, at) => each / (denominators[at] ?? NaN)).filter(Number.isFinite);
  return ratios.length === 0 ? undefined : spread(ratios);
}
