// The commands that read all series with certain labels. They receive a view of each group, so they work through any node.
import { slotOfString } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import type { Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import type { GroupView } from "../../keyspace/group-view";
import type { DataContext, DataEvaluation } from "../../table/data-context";
import { eachInSteps, wordsOf } from "../many-arguments";
import { writeReply } from "../nested-replies";
import { Pace } from "../pace";
import { checkArity, replyOfRefusal } from "../refusals";
import { sorted } from "../sorted-sets/result-order";
import { withResultSize } from "../sorted-sets/result-size";
import type { ResultSize } from "../sorted-sets/result-size";
import { Bucket } from "./buckets";
import { charge, filterOf, matchingSeries } from "./label-search";
import type { Match } from "./label-search";
import { labelsOf, seriesError, seriesNamed } from "./lookups";
import type { Labels } from "./lookups";
import { MAX_LABELS } from "./options";
import { MGET_OPTIONS, MRANGE_OPTIONS, queryOf, readOptionsOf } from "./range-options";
import type { ReadOptions } from "./range-options";
import { eachRow } from "./range-reads";
import type { RangeQuery, RowVisitor } from "./range-reads";
import { addOpenBucket, checkBucketCount } from "./reads";
import { writeLabels, writeRow, writeRows, writeSampleOrNothing } from "./replies";
import { Series } from "./series";

/** As long as the memory of a bucket, beyond what any item of a result counts. */
const BUCKET_WEIGHT = " ".repeat(250);
/** For pacing: opening a series costs as much as this many items of a reply. */
const SERIES_ITEMS = 10;

interface Search {
  readonly context: DataContext;
  readonly views: readonly Pick<GroupView, "owned" | "reader">[];
  readonly size: ResultSize;
}

/** The series of one value of the label of GROUPBY. */
interface Group {
  readonly keys: ByteString[];
  readonly buckets: Map<number, Bucket>;
}

function overLabels(run: (search: Search) => Steps): DataEvaluation {
  function start(context: DataContext, views: Search["views"]): Steps {
    return withResultSize(context.server, function* (size) {
      try {
        yield* run({ context, views, size });
      } catch (error) {
        context.reply.error(replyOfRefusal(error));
      }
    });
  }
  return {
    *run(context) {
      yield "long";
      yield* start(context, [{ reader: context.reader }]);
    },
    runOverGroups: start,
  };
}

/** Like KEYS, it needs no right to the keys that it lists. */
export const queryIndex = overLabels(function* ({ context, views, size }) {
  const { args, reply } = context;
  checkArity(args, 1 + MAX_LABELS);
  const matches = yield* matchingSeries(context, views, wordsOf(args, 1).map(filterOf), size);
  reply.set(matches.length);
  yield* eachInSteps(matches, ({ key }) => reply.bulk(key));
});

export const mget = overLabels(function* (search) {
  const { args, reply } = search.context;
  const options = readOptionsOf(args, 1, MGET_OPTIONS);
  const matches = yield* readableMatches(search, "ts.mget", options);
  writeCount(reply, matches.length);
  yield* eachSeries(search, matches, options, (series, labels) => {
    writeHead(reply, series.key, 1, shownOf(options, labels));
    writeSampleOrNothing(reply, series.newest);
    return undefined;
  });
});

export function mranging(name: string, isReversed: boolean): DataEvaluation {
  return overLabels(function* (search) {
    const { args, reply } = search.context;
    const options = readOptionsOf(args, 3, MRANGE_OPTIONS);
    const query = queryOf(args, 1, options, isReversed);
    const matches = yield* readableMatches(search, name, options);
    if (options.reportsEmpty === true)
      yield* eachSeries(search, matches, options, (series) => checkBucketCount(series, query));
    if (options.grouping !== undefined) return yield* replyWithGroups(search, matches, options, query);
    writeCount(reply, matches.length);
    yield* eachSeries(search, matches, options, (series, labels, oldestMs) => {
      writeHead(reply, series.key, reply.protocol === 3 ? 2 : 1, shownOf(options, labels));
      if (reply.protocol === 3) writeReply(reply, { aggregators: query.aggregation?.aggregators ?? [] });
      return writeRows(reply, (visit) => eachRow(series, oldestMs, query, visit));
    });
  });
}

function* readableMatches(
  { context, views, size }: Search,
  command: string,
  { filters }: ReadOptions,
): Steps<readonly Match[]> {
  if (filters === undefined) throw seriesError("missing FILTER argument");
  const matches = yield* matchingSeries(context, views, filters, size);
  yield* eachInSteps(matches, ({ key }) => {
    if (!context.connection.mayRead(command, key))
      throw seriesError(
        "current user doesn't have read permission to one or more keys that match the specified filter",
      );
  });
  return matches;
}

/** `oldestMs`: the series' samples before this time have expired. */
function* eachSeries(
  { context, views }: Search,
  matches: readonly Match[],
  { latest }: ReadOptions,
  visit: (series: Series, labels: Labels, oldestMs: number) => Steps | undefined,
): Steps {
  function* find(key: ByteString): Steps<Series | undefined> {
    for (const { owned, reader } of views) {
      if (owned?.hasSlot(slotOfString(key)) === false) continue;
      const series = yield* seriesNamed(reader, context.connection.database, key);
      if (series !== undefined) return series;
    }
    return undefined;
  }
  const pace = new Pace();
  for (const match of matches) {
    const series = Series.of(match.reader, match);
    const { oldestLiveMs } = series;
    if (latest === true) yield* addOpenBucket(series, find);
    yield* visit(series, labelsOf(match.labels), oldestLiveMs) ?? [];
    if (pace.isSpentByItem(match.labels.length, SERIES_ITEMS + series.count / 4)) yield "pause";
  }
}

/** All groups are computed first, because an error cannot follow a part of the reply. */
function* replyWithGroups(
  search: Search,
  matches: readonly Match[],
  options: ReadOptions,
  query: RangeQuery,
): Steps {
  const { reply } = search.context;
  const { label, reducer } = options.grouping!;
  const groups = new Map<ByteString, Group>();
  yield* eachSeries(search, matches, options, (series, labels, oldestMs) => {
    const value = labels.get(label);
    if (value === undefined) return undefined;
    const group = groups.get(value) ?? { keys: [], buckets: new Map<number, Bucket>() };
    groups.set(value, group);
    group.keys.push(series.key);
    return eachRow(series, oldestMs, query, addingTo(group, search.size));
  });
  writeCount(reply, groups.size);
  for (const value of yield* sorted([...groups.keys()], (one, other) => (one < other ? -1 : 1))) {
    const { buckets, keys } = groups.get(value)!;
    const labels = new Map([[label, value]]);
    if (reply.protocol === 2) labels.set("__reducer__", reducer).set("__source__", keys.join());
    writeHead(reply, `${label}=${value}`, reply.protocol === 3 ? 3 : 1, shownOf(options, labels));
    if (reply.protocol === 3)
      for (const facts of [{ reducers: [reducer] }, { sources: keys }]) writeReply(reply, facts);
    const sign = query.isReversed === true ? -1 : 1;
    const rows = (yield* sorted(
      [...buckets.values()],
      (one, other) => sign * (one.startMs - other.startMs),
    )).slice(0, query.maxRows);
    reply.array(rows.length);
    yield* eachInSteps(rows, (bucket) =>
      writeRow(reply, bucket.startMs, [
        reducer === "sum" && bucket.count === 0 ? NaN : bucket.valueOf(reducer),
      ]),
    );
    yield "pause";
  }
}

function addingTo({ buckets }: Group, size: ResultSize): RowVisitor {
  return (timeMs, values) => {
    let bucket = buckets.get(timeMs);
    if (bucket === undefined) {
      charge(size, BUCKET_WEIGHT);
      bucket = new Bucket(timeMs);
      buckets.set(timeMs, bucket);
    }
    bucket.add(timeMs, values[0]!);
  };
}

function shownOf(
  { shownLabels = [] }: ReadOptions,
  labels: Labels,
): (readonly [ByteString, ByteString | undefined])[] {
  return shownLabels === "all" ? [...labels] : shownLabels.map((name) => [name, labels.get(name)]);
}

/** The series are a map in RESP3, and an array of arrays in RESP2. */
function writeCount(reply: ReplyWriter, count: number): void {
  if (reply.protocol === 3) reply.map(count);
  else reply.array(count);
}

/** `furtherParts` follow the labels. */
function writeHead(
  reply: ReplyWriter,
  name: ByteString,
  furtherParts: number,
  labels: Parameters<typeof writeLabels>[1],
): void {
  if (reply.protocol === 2) reply.array(2 + furtherParts);
  reply.bulk(name);
  if (reply.protocol === 3) reply.array(1 + furtherParts);
  writeLabels(reply, labels);
}
