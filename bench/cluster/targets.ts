// The figures that a cluster is judged by, each with its floor and its aim.
import { ratioOfPairs, spread } from "../statistics";
import type { Spread } from "../statistics";
import { LOAD_NAMES } from "./loads";
import type { LoadName } from "./loads";
import type { Results } from "./session";

export interface Measured {
  readonly results: Results;
  /** In ms, one per round. */
  readonly afterKill: readonly number[];
  readonly afterStop: readonly number[];
}

export interface Target {
  readonly title: string;
  readonly unit: "×" | "ms";
  readonly floor: number;
  /** It is below the floor if less is better. */
  readonly aim: number;
  /** Undefined if it was not measured. */
  readonly figure: (measured: Measured) => Spread | undefined;
  /** The part of the figure that counts. Default: the median. */
  readonly judged?: "highest";
}

const AGAINST_REDIS = [
  ["SET", "set", 1.3],
  ["SET at pipeline 16", "setP16", 1.3],
  ["90 % reads", "mixed", 1.3],
  ["SET of 4 KiB", "setLarge", 1.2],
] as const;

export const targets: readonly Target[] = [
  ...AGAINST_REDIS.map(([title, name, floor]) =>
    ratio(`${title}, against Redis`, name, `${name}Redis`, floor, 2),
  ),
  ...AGAINST_REDIS.map(([title, name]): Target => ({
    ...{ title: `${title}: p99 of writes, against Redis's`, unit: "×", floor: 1.1, aim: 0.7 },
    figure: ({ results }) => ratioOfPairs(p99s(results, name), p99s(results, `${name}Redis`)),
  })),
  ratio("SET, 50 clients, against etcd", "set", "setEtcd", 3, 5),
  ratio("SET, 1,000 clients, against etcd", "setMany", "setManyEtcd", 4, 6),
  ratio("SET, 50 clients at pipeline 16, against etcd with 1,000 clients", "setP16", "setManyEtcd", 6, 10),
  ratio("SET, 50 clients, against one node", "set", "setOne", 0.35, 0.5),
  ratio("SET, 50 clients at pipeline 16, against one node", "setP16", "setOneP16", 0.4, 0.7),
  ratio("GET on the leader, against one node", "get", "getOne", 0.9, 1),
  ratio("SET through a follower, against the leader", "setFollower", "set", 0.5, 0.7),
  ratio("GET through a follower, against the leader", "getFollower", "get", 0.55, 0.75),
  {
    ...{ title: "p99 of SET, 50 clients", unit: "ms", floor: 15, aim: 8 },
    figure: ({ results }) => optionalSpread([...p99s(results, "set").values()]),
  },
  {
    ...{ title: "p99 of SET, 50 clients, against etcd's", unit: "×", floor: 0.4, aim: 0.25 },
    figure: ({ results }) => ratioOfPairs(p99s(results, "set"), p99s(results, "setEtcd")),
  },
  time("`kill -9` of the leader to the next write, median", "afterKill", 1500, 1000),
  { ...time("the same, worst", "afterKill", 2500, 2000), judged: "highest" },
  time("gap for writers at a clean stop of the leader, median", "afterStop", 200, 50),
  { ...time("the same, worst", "afterStop", 200, 50), judged: "highest" },
];

function ratio(
  title: string,
  numerator: LoadName,
  denominator: LoadName,
  floor: number,
  aim: number,
): Target {
  const figure = ({ results }: Measured): Spread | undefined =>
    ratioOfPairs(speeds(results, numerator), speeds(results, denominator));
  return { title, unit: "×", floor, aim, figure };
}

function time(title: string, name: "afterKill" | "afterStop", floor: number, aim: number): Target {
  return { title, unit: "ms", floor, aim, figure: (measured) => optionalSpread(measured[name]) };
}

/** Requests per second by repetition. */
function speeds(results: Results, name: LoadName): ReadonlyMap<number, number> {
  return new Map(
    [...(results.get(name) ?? [])].map(([repetition, { operations, elapsedUs }]) => [
      repetition,
      (operations / elapsedUs) * 1e6,
    ]),
  );
}

/** In ms, by repetition. */
function p99s(results: Results, name: LoadName): ReadonlyMap<number, number> {
  const runs = [...(results.get(name) ?? [])];
  return new Map(runs.map(([repetition, { latency }]) => [repetition, latency.percentilesUs[99]! / 1000]));
}

function optionalSpread(values: readonly number[]): Spread | undefined {
  return values.length === 0 ? undefined : spread(values);
}

export type Verdict = "aim" | "floor" | "missed";

export function verdictOf({ floor, aim, judged }: Target, figure: Spread): Verdict {
  const value = figure[judged ?? "median"];
  const reaches = (limit: number): boolean => (aim > floor ? value >= limit : value <= limit);
  return reaches(aim) ? "aim" : reaches(floor) ? "floor" : "missed";
}

export interface LoadFigures {
  readonly name: LoadName;
  readonly perSecond: Spread;
  /** Latency in ms. */
  readonly p50: Spread;
  readonly p99: Spread;
  /** CPU time per request in µs: of the server that the clients used, and of the other members together. */
  readonly cpu: Spread;
  readonly othersCpu: Spread;
}

export function loadFigures(results: Results): LoadFigures[] {
  return LOAD_NAMES.flatMap((name) => {
    const runs = [...(results.get(name)?.values() ?? [])];
    if (runs.length === 0) return [];
    const percentile = (rank: number): Spread =>
      spread(runs.map(({ latency }) => latency.percentilesUs[rank]! / 1000));
    const perSecond = spread([...speeds(results, name).values()]);
    const cpu = spread(runs.map(({ cpuUs, operations }) => cpuUs / operations));
    const othersCpu = spread(runs.map(({ othersCpuUs, operations }) => othersCpuUs / operations));
    return [{ name, perSecond, p50: percentile(50), p99: percentile(99), cpu, othersCpu }];
  });
}
