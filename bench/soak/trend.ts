// Decides whether a figure stays flat or grows. It fits a straight line through the later part of a run and computes a
// confidence interval for the rise.
//
// Samples of a server are not independent, because compactions and garbage collections make the figures go up and down
// over many samples. So samples are first grouped into blocks that are longer than such a cycle. The line goes through
// the medians of the blocks.
import { assert } from "../../src/base/primitives/index";
import { median } from "../harness/index";

/** The first part of a run is warm-up: caches fill, code is compiled, the first files are compacted. */
const WARM_UP_SHARE = 0.3;
const BLOCKS = 10;
/** Quantile of Student's t for a two-sided 95 % interval with BLOCKS − 2 degrees of freedom. */
const T_95 = 2.306;

export interface Point {
  readonly seconds: number;
  readonly value: number;
}

export type Verdict = "flat" | "grows" | "not decided";

export interface Trend {
  readonly verdict: Verdict;
  /** The median of the judged part. */
  readonly level: number;
  /** The estimated rise from start to end of the judged part, and the limits of its 95 % interval. */
  readonly growth: number;
  readonly lowest: number;
  readonly highest: number;
  readonly judgedSeconds: number;
}

/** The number of samples that a trend needs. */
export const SAMPLES_AT_LEAST = Math.ceil((2 * BLOCKS) / (1 - WARM_UP_SHARE));

/**
 * - *flat*: the upper end of the interval is within `tolerance`. Figures that fall are flat, too.
 * - *grows*: the lower end of the interval is above 0, and the estimated rise exceeds `tolerance`.
 * - *not decided*: the run was too short or too noisy.
 */
export function trendOf(points: readonly Point[], tolerance: (level: number) => number): Trend {
  assert(points.length >= SAMPLES_AT_LEAST, "a trend has enough samples");
  const judged = points.slice(Math.floor(points.length * WARM_UP_SHARE));
  const blocks = Array.from({ length: BLOCKS }, (_, block) => {
    const from = Math.floor((block * judged.length) / BLOCKS);
    const part = judged.slice(from, Math.floor(((block + 1) * judged.length) / BLOCKS));
    return { x: median(part.map(({ seconds }) => seconds)), y: median(part.map(({ value }) => value)) };
  });
  const meanX = mean(blocks.map(({ x }) => x));
  const meanY = mean(blocks.map(({ y }) => y));
  const squares = sum(blocks.map(({ x }) => (x - meanX) ** 2));
  const slope = sum(blocks.map(({ x, y }) => (x - meanX) * (y - meanY))) / squares;
  const residual = sum(blocks.map(({ x, y }) => (y - meanY - slope * (x - meanX)) ** 2)) / (BLOCKS - 2);
  const margin = T_95 * Math.sqrt(residual / squares);
  const judgedSeconds = judged.at(-1)!.seconds - judged[0]!.seconds;
  const level = median(judged.map(({ value }) => value));
  const growth = slope * judgedSeconds;
  const lowest = (slope - margin) * judgedSeconds;
  const highest = (slope + margin) * judgedSeconds;
  const allowed = tolerance(level);
  const verdict = highest <= allowed ? "flat" : lowest > 0 && growth > allowed ? "grows" : "not decided";
  return { verdict, level, growth, lowest, highest, judgedSeconds };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function mean(values: readonly number[]): number {
  return sum(values) / values.length;
}
