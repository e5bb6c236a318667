// A plain model of one time series and its queries, and random commands for it. This file holds no test.
import type { SeededRandom } from "../../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../../src/formats/resp/index";

export type Row = readonly [timeMs: number, ...values: number[]];
export type Words = readonly (string | number)[];

export const AGGREGATORS =
  "avg sum min max range count first last std.p std.s var.p var.s twa countnan countall".split(" ");

export interface Query {
  readonly from: number;
  readonly to: number;
  readonly values?: readonly [number, number] | undefined;
  readonly buckets?:
    | { aggregators: string[]; duration: number; align: number; isFilled: boolean }
    | undefined;
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, each) => sum + each, 0);
const isNumber = ([, value]: Row): boolean => !Number.isNaN(value);

export function startOf(time: number, duration: number, align: number): number {
  return Math.floor((time - align) / duration) * duration + align;
}

function weighted(numbers: readonly Row[], own: readonly Row[], from: number, to: number): number {
  const before = numbers.findLast(([time]) => time < (own[0]?.[0] ?? from));
  const after = numbers.find(([time]) => (own.length > 0 ? time > own.at(-1)![0] : time >= from));
  const line = [before, ...own, after].filter((row) => row !== undefined);
  if (own.length === 0 && line.length < 2) return NaN;
  const at = (time: number): number => {
    const next = line.findIndex((row) => row[0] >= time);
    const [[t0, v0], [t1, v1]] = [line[Math.max(0, next - 1)]!, line[next]!];
    return t1 === time ? v1! : v0! + ((v1! - v0!) * (time - t0)) / (t1 - t0);
  };
  const times = [before && from, ...own.map(([time]) => time), after && to].filter(
    (time) => time !== undefined,
  );
  const span = times.at(-1)! - times[0]!;
  if (span === 0) return at(times[0]!);
  return sumOf(times.slice(1).map((time, i) => ((at(times[i]!) + at(time)) / 2) * (time - times[i]!))) / span;
}

function aggregate(
  name: string,
  all: readonly Row[],
  bucket: readonly Row[],
  from: number,
  to: number,
): number {
  const own = bucket.filter(isNumber);
  const values = own.map(([, value]) => value!);
  const { length } = values;
  if (name === "twa") return weighted(all.filter(isNumber), own, from, to);
  const counts = {
    count: length,
    countnan: bucket.length - length,
    countall: bucket.length,
    sum: sumOf(values),
  };
  if (name in counts) return counts[name as keyof typeof counts];
  if (length === 0)
    return name === "last" ? (all.filter(isNumber).findLast(([time]) => time < from)?.[1] ?? NaN) : NaN;
  const [avg, min, max] = [sumOf(values) / length, Math.min(...values), Math.max(...values)];
  const variance =
    sumOf(values.map((value) => (value - avg) ** 2)) / Math.max(1, length - Number(name.endsWith(".s")));
  const simple = { avg, min, max, range: max - min, first: values[0]!, last: values.at(-1)! };
  return name in simple
    ? simple[name as keyof typeof simple]
    : name.startsWith("var")
      ? variance
      : Math.sqrt(variance);
}

/** Forwards. */
export function rowsOf(samples: readonly Row[], { buckets, from, to, values }: Query): Row[] {
  const all = samples.filter(
    ([, value]) => values === undefined || (value! >= values[0] && value! <= values[1]),
  );
  const within = all.filter(([time]) => time >= from && time <= to);
  if (buckets === undefined || from > to) return within;
  const { aggregators, align, duration, isFilled } = buckets;
  const counted = aggregators.some((name) => /^count./.test(name)) ? within : within.filter(isNumber);
  let starts = [...new Set(counted.map(([time]) => startOf(time, duration, align)))];
  if (isFilled) {
    const numbers = all.filter(isNumber);
    const first = numbers.some(([time]) => time < from) ? startOf(from, duration, align) : starts[0];
    const last = numbers.some(([time]) => time > to) ? startOf(to, duration, align) : starts.at(-1);
    const count = first === undefined || last === undefined ? 0 : (last - first) / duration + 1;
    starts = Array.from({ length: count }, (_, at) => first! + at * duration);
  }
  return starts.map((start) => {
    const bucket = counted.filter(([time]) => startOf(time, duration, align) === start);
    const [lower, upper] = [Math.max(start, from), Math.min(start + duration, to)];
    return [Math.max(0, start), ...aggregators.map((name) => aggregate(name, all, bucket, lower, upper))];
  });
}

export function randomQuery(random: SeededRandom, lastMs: number): Query {
  const from = random.chance(0.3) ? 0 : random.below(lastMs + 20);
  const aggregators = Array.from({ length: random.pick([1, 1, 3]) }, () => random.pick(AGGREGATORS));
  const buckets = {
    aggregators,
    duration: random.pick([1, 7, 50, 400]),
    align: random.below(9),
    isFilled: random.chance(0.3),
  };
  return {
    from,
    to: random.chance(0.3) ? lastMs + 100 : from + random.below(lastMs + 1),
    values: random.chance(0.2) ? [-5, 30] : undefined,
    buckets: random.chance(0.75) ? buckets : undefined,
  };
}

export function wordsOfQuery({ buckets, from, to, values }: Query): Words {
  return [
    from,
    to,
    ...(values === undefined ? [] : ["FILTER_BY_VALUE", ...values]),
    ...(buckets === undefined
      ? []
      : ["ALIGN", buckets.align, "AGGREGATION", buckets.aggregators.join(), buckets.duration]),
    ...(buckets?.isFilled === true ? ["EMPTY"] : []),
  ];
}

export function randomValue(random: SeededRandom): number {
  return random.pick(
    [
      random.between(-20, 50),
      random.between(-20, 50),
      random.between(0, 5000) / 100,
      random.below(1e9) / 3e7,
      NaN,
    ].slice(0, random.chance(0.3) ? 5 : 3),
  );
}

/** Sums may differ in their last digits. */
export function expectRows(reply: Reply, rows: readonly Row[], what: string): void {
  const actual = (reply as Reply[][]).map((row) => row.map(Number));
  const isClose = (value: number, at: number, row: number): boolean =>
    Math.abs(value - (actual[row]?.[at] ?? NaN)) < 1e-6;
  const expected = rows.map((row, index) =>
    row.map((value, at) => (isClose(value, at, index) ? actual[index]![at] : value)),
  );
  expect({ what, rows: actual }).toEqual({ what, rows: expected });
}
