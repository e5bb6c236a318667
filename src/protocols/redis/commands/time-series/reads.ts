// The commands that read one series.
import type { Steps } from "../../../../database/kv/index";
import { formatFloat } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import type { DataContext } from "../../table/data-context";
import { double, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { checkArity } from "../refusals";
import { positionOf } from "./chunk";
import type { Summary } from "./chunk";
import { ChunkCursor, MAX_TIME_MS } from "./chunk-cursor";
import { labelsOf, otherSeries, packedLabels, seriesError, seriesToRead } from "./lookups";
import { unknownOption } from "./options";
import { RANGE_OPTIONS, queryOf, readOptionsOf } from "./range-options";
import { eachRow } from "./range-reads";
import type { RangeQuery } from "./range-reads";
import { writeLabels, writeRows, writeSampleOrNothing } from "./replies";
import { openBucketOf } from "./rule-buckets";
import { linksOf, sourceOf } from "./rules";
import type { SeriesFinder } from "./rules";
import { headOfSeries } from "./series";
import type { Rule, Series } from "./series";
import { append } from "./series-edits";

/** Empty buckets cost time although nothing is stored for them. */
const MAX_FILLED_BUCKETS = 10_000_000;
/** With GROUPBY, a thousand series of two samples could otherwise work for hours before the first row is sent. */
const MAX_EMPTY_BUCKETS_OF_QUERY = 100_000_000;

/** For LATEST: gives this copy of a destination the sample of its open bucket. */
export function* addOpenBucket({ server }: DataContext, series: Series, find: SeriesFinder): Steps {
  const found = yield* sourceOf(series, find);
  const sample = found && (yield* openBucketOf(server.chunkCache, found.source, found.rule));
  if (sample !== undefined && sample.timeMs > (series.newest?.timeMs ?? -1))
    append(series, sample.timeMs, sample.value);
}

/** The check of one query, which refuses it if its series would report too many empty buckets. `oldestMs` is the limit of the retention before `addOpenBucket`. */
export function bucketCheck(
  { aggregation, fromMs, maxRows = Infinity, toMs }: RangeQuery,
  seriesCount: number,
): (series: Series, oldestMs: number) => Steps {
  const isSmall = maxRows <= MAX_FILLED_BUCKETS && maxRows * seriesCount <= MAX_EMPTY_BUCKETS_OF_QUERY;
  let emptyBuckets = 0;
  return function* (series, oldestMs) {
    if (aggregation?.reportsEmpty !== true || isSmall) return;
    const firstMs = Math.max(fromMs, (yield* firstTimeOf(series, oldestMs)) ?? toMs);
    const spanMs = Math.min(toMs, series.newest?.timeMs ?? 0) - firstMs;
    const buckets = Math.min(maxRows, spanMs / aggregation.durationMs);
    if (buckets > MAX_FILLED_BUCKETS)
      throw seriesError(`EMPTY would report more than ${MAX_FILLED_BUCKETS} buckets`);
    emptyBuckets += Math.max(0, buckets - series.count);
    if (emptyBuckets > MAX_EMPTY_BUCKETS_OF_QUERY)
      throw seriesError(
        `EMPTY would report more than ${MAX_EMPTY_BUCKETS_OF_QUERY} empty buckets in all series`,
      );
  };
}

function* firstTimeOf(series: Series, oldestMs: number): Steps<number | undefined> {
  let firstMs: number | undefined;
  yield* eachRow(series, oldestMs, { fromMs: 0, toMs: MAX_TIME_MS, maxRows: 1 }, (timeMs) => {
    firstMs = timeMs;
  });
  return firstMs;
}

export function* get(context: DataContext): Steps {
  const { latest } = readOptionsOf(context.args, 2, ["LATEST"]);
  const series = yield* seriesToRead(context);
  if (latest === true) yield* addOpenBucket(context, series, (key) => otherSeries(context, key));
  writeSampleOrNothing(context.reply, series.newest);
}

export function ranging(isReversed: boolean): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply } = context;
    const options = readOptionsOf(args, 4, RANGE_OPTIONS);
    const query = queryOf(args, 2, options, isReversed);
    const series = yield* seriesToRead(context);
    const { oldestLiveMs } = series;
    if (options.latest === true) yield* addOpenBucket(context, series, (key) => otherSeries(context, key));
    yield* bucketCheck(query, 1)(series, oldestLiveMs);
    yield* writeRows(reply, (visit) => eachRow(series, oldestLiveMs, query, visit));
  };
}

export function* info(context: DataContext): Steps {
  const { args, reply } = context;
  checkArity(args, 3);
  const showsChunks = args.count === 3;
  if (showsChunks && !args.isWord(2, "DEBUG")) throw unknownOption(args, 2);
  const series = yield* seriesToRead(context);
  const links = yield* linksOf(context, series);
  const source = (yield* sourceOf(series, (key) => otherSeries(context, key)))?.source;
  const labels = yield* packedLabels(series.reader, series.prefix);
  const { chunkBytes, chunkCount, settings } = series;
  const headerBytes = headOfSeries(series).rest.length;
  const fields: Record<string, NestedReply> = {
    totalSamples: series.count - (yield* expiredCountOf(series)),
    memoryUsage: headerBytes + labels.length + chunkBytes,
    firstTimestamp: (yield* firstTimeOf(series, series.oldestLiveMs)) ?? 0,
    lastTimestamp: series.newest?.timeMs ?? 0,
    retentionTime: settings.retentionMs,
    // The tail counts as a chunk.
    chunkCount: chunkCount + 1,
    chunkSize: settings.chunkSize,
    chunkType: simple(settings.isCompressed ? "compressed" : "uncompressed"),
    duplicatePolicy: simple(settings.policy),
    labels: (to) => writeLabels(to, [...labelsOf(labels)]),
    sourceKey: source?.key ?? null,
    rules: (to) =>
      writeRules(
        to,
        links.map(({ rule }) => rule),
      ),
    ignoreMaxTimeDiff: settings.ignoredMs,
    ignoreMaxValDiff: double(settings.ignoredDifference),
  };
  if (!showsChunks) return writeMap(reply, fields);
  writeMap(reply, { ...fields, keySelfName: series.key, Chunks: (to) => to.array(chunkCount + 1) });
  if (series.count === 0) return writeChunk(reply, { count: 0, firstMs: 0, lastMs: 0 }, headerBytes);
  const cursor = new ChunkCursor(series, 0, MAX_TIME_MS);
  for (let chunk = yield* cursor.next(); chunk !== undefined; chunk = yield* cursor.next())
    writeChunk(reply, chunk, chunk.row?.value.length ?? headerBytes);
}

function* expiredCountOf(series: Series): Steps<number> {
  const { oldestLiveMs } = series;
  const cursor = new ChunkCursor(series, 0, oldestLiveMs - 1);
  let count = 0;
  for (let chunk = yield* cursor.next(); chunk !== undefined; chunk = yield* cursor.next())
    count += chunk.lastMs < oldestLiveMs ? chunk.count : positionOf(chunk.decode(), oldestLiveMs);
  return count;
}

function simple(text: string): NestedReply {
  return (reply) => reply.simple(text);
}

/** The names are simple strings. */
function writeMap(reply: ReplyWriter, fields: Readonly<Record<string, NestedReply>>): void {
  const entries = Object.entries(fields);
  reply.map(entries.length);
  for (const [name, value] of entries) {
    reply.simple(name);
    writeReply(reply, value);
  }
}

function writeRules(reply: ReplyWriter, rules: readonly Rule[]): void {
  if (reply.protocol === 3) reply.map(rules.length);
  else reply.array(rules.length);
  for (const { aggregator, alignMs, destination, durationMs } of rules) {
    const facts = [durationMs, simple(aggregator.toUpperCase()), alignMs];
    if (reply.protocol === 3) reply.bulk(destination);
    writeReply(reply, reply.protocol === 3 ? facts : [destination, ...facts]);
  }
}

function writeChunk(
  reply: ReplyWriter,
  { count, firstMs, lastMs }: Pick<Summary, "count" | "firstMs" | "lastMs">,
  size: number,
): void {
  const bytesPerSample = reply.protocol === 3 ? double(size / count) : formatFloat(size / count);
  writeMap(reply, { startTimestamp: firstMs, endTimestamp: lastMs, samples: count, size, bytesPerSample });
}
