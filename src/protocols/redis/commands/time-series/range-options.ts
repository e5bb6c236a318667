// Parses the options of the commands that read ranges or several series. Bad input throws a `refusal`.
import type { Aggregator, ByteString } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import { gridOf } from "./buckets";
import { MAX_TIME_MS } from "./chunk-cursor";
import { filterOf } from "./label-filters";
import type { LabelFilter } from "./label-filters";
import { seriesError } from "./lookups";
import { MAX_LABELS, aggregatorOf, longAt, rangeAt, unknownOption, wordAt } from "./options";
import type { Aggregation, RangeQuery } from "./range-reads";

/** As in Redis. */
const MAX_FILTERED_TIMES = 128;
const MAX_AGGREGATORS = 16;
const NO_REDUCERS: readonly Aggregator[] = ["first", "last", "twa"];
/** How many halves of a bucket lie before the time of its row. */
const BUCKET_TIMES: ReadonlyMap<string, bigint> = new Map([
  ...["-", "START", "LOW"].map((word) => [word, 0n] as const),
  ...["~", "MID"].map((word) => [word, 1n] as const),
  ...["+", "END", "HIGH"].map((word) => [word, 2n] as const),
]);

const LABEL_OPTIONS = ["WITHLABELS", "SELECTED_LABELS", "FILTER"];
export const MGET_OPTIONS = ["LATEST", ...LABEL_OPTIONS];
export const RANGE_OPTIONS = [
  "LATEST",
  "FILTER_BY_TS",
  "FILTER_BY_VALUE",
  "COUNT",
  "ALIGN",
  "AGGREGATION",
  "BUCKETTIMESTAMP",
  "EMPTY",
];
export const MRANGE_OPTIONS = [...RANGE_OPTIONS, ...LABEL_OPTIONS, "GROUPBY"];

export interface ReadOptions {
  /** A destination also shows the open bucket of its rule. */
  latest?: boolean;
  times?: ReadonlySet<number>;
  values?: readonly [min: number, max: number];
  maxRows?: number;
  alignAt?: number;
  buckets?: { readonly aggregators: readonly Aggregator[]; readonly durationMs: bigint };
  bucketHalves?: bigint;
  reportsEmpty?: boolean;
  shownLabels?: "all" | readonly ByteString[];
  filters?: readonly LabelFilter[];
  grouping?: { readonly label: ByteString; readonly reducer: Aggregator };
}

/** The options from argument `first` on. Each must be one of the `known` words. */
export function readOptionsOf(args: Arguments, first: number, known: readonly string[]): ReadOptions {
  const options: ReadOptions = {};
  for (let at = first; at < args.count;) {
    const word = wordAt(args, at);
    if (!known.includes(word)) throw unknownOption(args, at);
    at = readOption(args, word, at + 1, known, options);
  }
  return options;
}

/** The option's arguments begin at `first`. Returns the position after them. */
function readOption(
  args: Arguments,
  word: string,
  first: number,
  known: readonly string[],
  options: ReadOptions,
): number {
  const listOf = (most: number, belongs: (at: number) => boolean): number[] => {
    const positions: number[] = [];
    for (let at = first; at < args.count && positions.length <= most && belongs(at); at++) positions.push(at);
    if (positions.length === 0 || positions.length > most)
      throw seriesError(`${word} needs 1 to ${most} arguments`);
    return positions;
  };
  switch (word) {
    case "LATEST":
      options.latest = true;
      return first;
    case "EMPTY":
      options.reportsEmpty = true;
      return first;
    case "COUNT":
      options.maxRows = Number(longAt(args, first, word, 1));
      return first + 1;
    case "ALIGN":
      options.alignAt = first;
      return first + 1;
    case "BUCKETTIMESTAMP": {
      const halves = BUCKET_TIMES.get(wordAt(args, first));
      if (halves === undefined) throw seriesError("unknown BUCKETTIMESTAMP parameter");
      options.bucketHalves = halves;
      return first + 1;
    }
    case "AGGREGATION": {
      const durationMs = longAt(args, first + 1, "bucketDuration", 1);
      const names = args.string(first).split(",", MAX_AGGREGATORS + 1);
      if (names.length > MAX_AGGREGATORS)
        throw seriesError(`AGGREGATION takes up to ${MAX_AGGREGATORS} aggregators`);
      options.buckets = { aggregators: names.map(aggregatorOf), durationMs };
      return first + 2;
    }
    case "FILTER_BY_VALUE": {
      const [min, max] = [first, first + 1].map((at) => (at < args.count ? args.float(at) : undefined));
      if (min === undefined || max === undefined) throw seriesError("FILTER_BY_VALUE needs two numbers");
      options.values = [min, max];
      return first + 2;
    }
    case "FILTER_BY_TS": {
      const positions = listOf(MAX_FILTERED_TIMES, (at) => args.bigInteger(at) !== undefined);
      options.times = new Set(positions.map((at) => Number(longAt(args, at, "timestamp"))));
      return first + positions.length;
    }
    case "FILTER":
      options.filters = listOf(MAX_LABELS, (at) => !known.includes(wordAt(args, at))).map((at) =>
        filterOf(args.string(at)),
      );
      return first + options.filters.length;
    case "GROUPBY": {
      if (wordAt(args, first + 1) !== "REDUCE")
        throw seriesError("GROUPBY needs a label, REDUCE and a reducer");
      const reducer = aggregatorOf(wordAt(args, first + 2));
      if (NO_REDUCERS.includes(reducer)) throw seriesError("Invalid reducer type");
      options.grouping = { label: args.string(first), reducer };
      return first + 3;
    }
    default: {
      if (options.shownLabels !== undefined)
        throw seriesError("cannot accept WITHLABELS and SELECTED_LABELS together");
      const positions =
        word === "WITHLABELS" ? [] : listOf(MAX_LABELS, (at) => !known.includes(wordAt(args, at)));
      options.shownLabels = word === "WITHLABELS" ? "all" : positions.map((at) => args.string(at));
      return first + positions.length;
    }
  }
}

/** The ends of the range are the arguments `fromAt` and the next one. */
export function queryOf(
  args: Arguments,
  fromAt: number,
  options: ReadOptions,
  isReversed: boolean,
): RangeQuery {
  const { alignAt, buckets, bucketHalves, maxRows, reportsEmpty = false, times, values } = options;
  const [fromMs, toMs] = rangeAt(args, fromAt);
  if (buckets === undefined && (alignAt !== undefined || bucketHalves !== undefined || reportsEmpty))
    throw seriesError("ALIGN, BUCKETTIMESTAMP and EMPTY can only be used with AGGREGATION");
  if (options.grouping !== undefined && (buckets?.aggregators.length ?? 1) > 1)
    throw seriesError("GROUPBY is not allowed with multiple aggregators");
  const keeps = (timeMs: number, value: number): boolean =>
    times?.has(timeMs) !== false && (values === undefined || (value >= values[0] && value <= values[1]));
  const aggregation = buckets && {
    aggregators: buckets.aggregators,
    ...bucketTimes(
      buckets.durationMs,
      alignAt === undefined ? 0n : alignmentOf(args, alignAt, fromAt),
      bucketHalves,
    ),
    reportsEmpty,
  };
  // Without buckets, nothing outside the filtered times matters.
  const [leastMs, mostMs] = times && !buckets ? [Math.min(...times), Math.max(...times)] : [fromMs, toMs];
  return {
    fromMs: Math.max(fromMs, Math.min(leastMs, MAX_TIME_MS + 1)),
    toMs: Math.min(toMs, mostMs),
    isReversed,
    maxRows,
    keeps: times || values ? keeps : undefined,
    aggregation,
  };
}

function bucketTimes(
  durationMs: bigint,
  alignMs: bigint,
  halves = 0n,
): Pick<Aggregation, "alignMs" | "durationMs" | "rowTime"> {
  const grid = gridOf(durationMs, alignMs, MAX_TIME_MS + 1);
  const offsetMs = (durationMs * halves) / 2n;
  if (offsetMs === 0n) return grid;
  if (durationMs <= MAX_TIME_MS) return { ...grid, rowTime: (startMs) => startMs + Number(offsetMs) };
  // Two buckets at most have samples: the one before this edge, and the one after it.
  const edgeMs = alignMs % durationMs;
  const rowTime = (startMs: number): number =>
    Number((startMs < edgeMs ? edgeMs - durationMs : edgeMs) + offsetMs);
  return { ...grid, rowTime };
}

function alignmentOf(args: Arguments, at: number, fromAt: number): bigint {
  const word = wordAt(args, at);
  const isStart = word === "-" || word === "START";
  if (!isStart && word !== "+" && word !== "END") return longAt(args, at, "ALIGN");
  const boundPosition = isStart ? fromAt : fromAt + 1;
  const end = isStart ? "start" : "end";
  if (args.is(boundPosition, isStart ? "-" : "+"))
    throw seriesError(`${end} alignment can only be used with explicit ${end} timestamp`);
  return args.bigInteger(boundPosition) ?? BigInt(rangeAt(args, fromAt)[isStart ? 0 : 1]);
}
