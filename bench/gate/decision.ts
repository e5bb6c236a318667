// Decides whether a figure misses its limit. Each figure is measured in pairs, and a *look* is the median over its
// pairs. A figure that misses its limit in the first look is measured again, with fresh servers and more pairs. It
// fails only if it misses again. The statistics are explained in bench/gate/README.md.
import { assert } from "../../src/base/primitives/index";
import { median } from "../harness/index";

/** Figures named "ratio" compare the subject with its reference. The others belong to the subject alone. */
export const FIGURE_NAMES = [
  "throughputRatio",
  "cpuRatio",
  "p50Ratio",
  "p99Ratio",
  "cpuUs",
  "p99Ms",
  "residentMiB",
  "startMs",
  "restartMs",
] as const;
export type FigureName = (typeof FIGURE_NAMES)[number];

/** The highest or the lowest allowed value of a figure. */
export interface Limit {
  readonly figure: FigureName;
  readonly bound: number;
}

export function isRatio(figure: FigureName): boolean {
  return figure.endsWith("Ratio");
}

/** For throughput, more is better. For all other figures, less is better. */
export function moreIsBetter(figure: FigureName): boolean {
  return figure === "throughputRatio";
}

/**
 * The result of a look: the median of its values. Ratios use the median of their logarithms, so that 2 and ½ have the
 * same weight.
 */
export function lookFigure(figure: FigureName, values: readonly number[]): number {
  assert(values.length > 0, "a look has values");
  return isRatio(figure) ? Math.exp(median(values.map(Math.log))) : median(values);
}

/** Whether the result of the look is beyond the limit. */
export function isMissed({ figure, bound }: Limit, values: readonly number[]): boolean {
  const value = lookFigure(figure, values);
  // NaN counts as missed, because it does not prove that the limit holds.
  return !(moreIsBetter(figure) ? value >= bound : value <= bound);
}

/** The allowed standard error of the median of a second look, in logarithms. */
const SECOND_LOOK_ERROR = 0.04;
/** Standard error of a median relative to that of a single value, for normally distributed values. */
const MEDIAN_ERROR = 1.253;
/** Factor from a median absolute deviation to a standard deviation. */
const DEVIATION_SCALE = 1.4826;

/**
 * The number of pairs of the second look. The more the values of the first look varied, the more pairs are needed for
 * the same certainty.
 */
export function secondLookPairs(first: readonly number[], least: number, most: number): number {
  const logarithms = first.filter((value) => value > 0).map(Math.log);
  if (logarithms.length === 0) return least;
  const middle = median(logarithms);
  const spread = DEVIATION_SCALE * median(logarithms.map((value) => Math.abs(value - middle)));
  const needed = Math.ceil(((MEDIAN_ERROR * spread) / SECOND_LOOK_ERROR) ** 2);
  return Math.min(most, Math.max(least, needed));
}

/** The two looks at one figure. The second exists only if the first missed the limit. */
export interface Verdict {
  readonly limit: Limit;
  readonly first: readonly number[];
  readonly second: readonly number[] | undefined;
}

export type Outcome = "held" | "held at the second look" | "missed twice" | "needs a second look";

export function outcomeOf({ limit, first, second }: Verdict): Outcome {
  if (!isMissed(limit, first)) return "held";
  if (second === undefined) return "needs a second look";
  return isMissed(limit, second) ? "missed twice" : "held at the second look";
}

/** The ratios of all pairs that have both sides. */
export function ratios(
  pairs: readonly { readonly subject: number; readonly reference: number | undefined }[],
): number[] {
  return pairs.flatMap(({ subject, reference }) =>
    reference !== undefined && reference > 0 && subject > 0 ? [subject / reference] : [],
  );
}
