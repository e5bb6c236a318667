// Measures loads, lets them take turns, and compares them.
import type { LatencySummary } from "../load/index";
import { processUsage, totalUs, untilQuiet } from "../measure/index";
import { ratioOfPairs } from "./statistics";
import type { Spread } from "./statistics";

export interface Completed {
  readonly operations: number;
  readonly elapsedUs: number;
  readonly latency?: LatencySummary;
}

/** One run of a load. A figure that was not measured is absent. */
export interface Sample {
  /** Requests per second. */
  readonly speed: number;
  /** The servers' CPU time for a request, in microseconds. */
  readonly cost?: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

/** The samples of each load, in the order of the repetitions. */
export type Results<Name extends string, Run = Sample> = ReadonlyMap<Name, readonly Run[]>;

export interface Limits {
  readonly floor?: number | undefined;
  readonly aim?: number | undefined;
}

/** The first load of the pair, divided by the second. The limits apply to `judged`. */
export interface Comparison<Name extends string> extends Limits {
  readonly title: string;
  readonly pair: readonly [Name, Name];
  readonly judged: "speed" | "cost" | "p99Ms";
}

export function against<Name extends string>(
  title: string,
  pair: readonly [Name, Name],
  floor?: number,
  aim?: number,
  judged: Comparison<Name>["judged"] = "speed",
): Comparison<Name> {
  return { title, pair, floor, aim, judged };
}

interface Quiet {
  readonly windowMs: number;
  readonly limitMs: number;
}

/** The usual wait for background work after a load. */
export const SETTLED: Quiet = { windowMs: 200, limitMs: 1000 };

export async function quiet(pids: readonly number[], { windowMs, limitMs } = SETTLED): Promise<void> {
  await Promise.all(pids.map((pid) => untilQuiet(pid, windowMs, limitMs)));
}

export function cpuUs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + totalUs(processUsage(pid)), 0);
}

export function rateOf(...runs: readonly Completed[]): number {
  const sum = (name: "operations" | "elapsedUs"): number => runs.reduce((total, run) => total + run[name], 0);
  return (sum("operations") / sum("elapsedUs")) * 1e6;
}

/** Runs a load, and counts the CPU time of these processes. With `wait`, that includes their background work. */
export async function timed<Result extends Completed>(
  pids: readonly number[],
  load: () => Promise<Result>,
  wait?: Quiet,
): Promise<Sample & Result & { readonly cost: number }> {
  const beforeUs = cpuUs(pids);
  const result = await load();
  if (wait !== undefined) await quiet(pids, wait);
  const percentiles = result.latency?.percentilesUs;
  return {
    ...result,
    speed: rateOf(result),
    cost: (cpuUs(pids) - beforeUs) / result.operations,
    ...(percentiles && { p50Ms: percentiles[50]! / 1000, p99Ms: percentiles[99]! / 1000 }),
  };
}

/**
 * Runs each load once in each repetition. Every second repetition has the opposite order, so that no load always has the
 * quieter moment. After `lastMs`, no further repetition begins.
 */
export async function inTurns<Name extends string, Run>(
  names: readonly Name[],
  repetitions: number,
  run: (name: Name) => Promise<Run>,
  lastMs = Infinity,
): Promise<Results<Name, Run>> {
  const results = new Map(names.map((name): [Name, Run[]] => [name, []]));
  for (let repetition = 1; repetition <= repetitions; repetition++) {
    for (const name of repetition % 2 === 0 ? names.toReversed() : names)
      results.get(name)!.push(await run(name));
    if (performance.now() > lastMs) break;
  }
  return results;
}

/** Undefined if a load of the pair lacks the figure. */
export function ratioOf<Name extends string>(
  results: Results<Name>,
  [one, other]: readonly [Name, Name],
  figure: keyof Sample = "speed",
): Spread | undefined {
  const figures = (name: Name) => (results.get(name) ?? []).map((sample) => sample[figure]);
  return ratioOfPairs(figures(one), figures(other));
}
