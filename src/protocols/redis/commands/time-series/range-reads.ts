// Reads a range of one series, as samples or as buckets. Memory does not grow with the range: each row is passed on when it is complete.
//
//   chunks ──▶ within the range? ──▶ filters ──▶ buckets ──▶ rows
//      └── wholly within one bucket: its summary ──▶┘
import type { Aggregator } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { Pace } from "../pace";
import { Bucket, bucketStart, needsEachSample } from "./buckets";
import type { Grid } from "./buckets";
import { positionOf, sliceOf } from "./chunk";
import type { Chunk } from "./chunk";
import type { ChunkCache } from "./chunk-cache";
import { ChunkCursor, MAX_TIME_MS } from "./chunk-cursor";
import type { Sample, Samples } from "./sample-codec";
import type { Series } from "./series";

/** For pacing: the work for a decoded sample and for a row, as bytes that could be copied instead. */
const SAMPLE_COST = 24;
const ROW_COST = 256;

export interface Aggregation extends Grid {
  readonly aggregators: readonly Aggregator[];
  /** The time of the row for the bucket with this start. Without it, that is the start. */
  readonly rowTime?: ((startMs: number) => number) | undefined;
  /** Empty buckets between the samples of the series get rows, too. */
  readonly reportsEmpty: boolean;
}

export interface RangeQuery {
  /** Both are included. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly isReversed?: boolean;
  readonly maxRows?: number | undefined;
  readonly keeps?: ((timeMs: number, value: number) => boolean) | undefined;
  readonly aggregation?: Aggregation | undefined;
  /** Only the rows after the one with this time, in the direction of the read. The aggregation has no `rowTime`. */
  readonly afterRowMs?: number | undefined;
  /** For a bucket that will be computed again. */
  readonly chunkCache?: ChunkCache;
}

/** The values are valid only during the call. */
export type RowVisitor = (timeMs: number, values: readonly number[]) => void;

/** The first bucket may begin before all timestamps, and the last one may end after them. */
export function rowTimeOf({ rowTime }: Aggregation, startMs: number): number {
  return Math.min(MAX_TIME_MS, Math.max(0, rowTime === undefined ? startMs : rowTime(startMs)));
}

/** The times of the samples that a read visits. */
export function spanOf(oldestMs: number, query: RangeQuery): readonly [fromMs: number, toMs: number] {
  const { afterRowMs, aggregation, toMs } = query;
  const fromMs = Math.max(query.fromMs, oldestMs);
  if (afterRowMs === undefined) return [fromMs, toMs];
  if (query.isReversed === true) return [fromMs, afterRowMs - 1];
  const nextMs = aggregation ? bucketStart(aggregation, afterRowMs) + aggregation.durationMs : afterRowMs + 1;
  return [Math.max(fromMs, nextMs), toMs];
}

/** Samples before `oldestMs` do not exist for the read. */
export function eachRow(series: Series, oldestMs: number, query: RangeQuery, visit: RowVisitor): Steps {
  const { aggregation } = query;
  return aggregation === undefined
    ? eachSample(series, oldestMs, query, visit)
    : new BucketRead(series, oldestMs, query, aggregation, visit).run();
}

function* eachSample(series: Series, oldestMs: number, query: RangeQuery, visit: RowVisitor): Steps {
  const { isReversed = false } = query;
  const [fromMs, toMs] = spanOf(oldestMs, query);
  const cursor = new ChunkCursor(series, fromMs, toMs, isReversed);
  const pace = new Pace();
  const row = [NaN];
  for (let left = query.maxRows ?? Infinity; left > 0;) {
    const chunk = yield* cursor.next();
    if (chunk === undefined) return;
    const { times, values } = samplesOf(chunk, fromMs, toMs, isReversed, query.keeps);
    for (let at = 0; at < times.length && left > 0; at++, left--) {
      row[0] = values[at]!;
      visit(times[at]!, row);
    }
    if (pace.isSpent(chunk.count * SAMPLE_COST + times.length * ROW_COST)) yield "pause";
  }
}

/** The nearest sample before or after a time that is a number. */
export function* neighbourOf(
  series: Series,
  oldestMs: number,
  timeMs: number,
  isBefore: boolean,
  keeps?: RangeQuery["keeps"],
): Steps<Sample | undefined> {
  let found: Sample | undefined;
  const query = {
    fromMs: isBefore ? 0 : timeMs + 1,
    toMs: isBefore ? timeMs - 1 : MAX_TIME_MS,
    isReversed: isBefore,
    maxRows: 1,
    keeps: numbersAmong(keeps),
  };
  yield* eachSample(series, oldestMs, query, (atMs, [value]) => {
    found = { timeMs: atMs, value: value! };
  });
  return found;
}

function numbersAmong(keeps: RangeQuery["keeps"]): RangeQuery["keeps"] {
  return (timeMs, value) => !Number.isNaN(value) && (keeps === undefined || keeps(timeMs, value));
}

/** In the order of the read. */
function samplesOf(
  chunk: Chunk,
  fromMs: number,
  toMs: number,
  isReversed: boolean,
  keeps: RangeQuery["keeps"],
): Samples {
  let samples = chunk.decode();
  if (chunk.firstMs < fromMs || chunk.lastMs > toMs)
    samples = sliceOf(samples, positionOf(samples, fromMs), positionOf(samples, toMs + 1));
  const { times, values } = samples;
  if (keeps !== undefined) {
    let kept = 0;
    for (let at = 0; at < times.length; at++) {
      if (!keeps(times[at]!, values[at]!)) continue;
      times[kept] = times[at]!;
      values[kept++] = values[at]!;
    }
    times.length = kept;
    values.length = kept;
  }
  return isReversed ? { times: times.reverse(), values: values.reverse() } : samples;
}

function bucketOf({ times, values }: Samples): Bucket {
  const bucket = new Bucket(times[0]!);
  for (let at = 0; at < times.length; at++) bucket.add(times[at]!, values[at]!);
  return bucket;
}

/** A bucket ends when the read meets a sample of another one. *Behind* and *ahead* are meant in the direction of the read. */
class BucketRead {
  private readonly fromMs: number;
  private readonly toMs: number;
  private readonly isReversed: boolean;
  /** From one bucket to the next. */
  private readonly stepMs: number;
  private readonly usesNeighbours: boolean;
  private readonly needsEach: boolean;
  /** A bucket of nothing but NaN is empty, unless an aggregator counts them. */
  private readonly countsNan: boolean;
  private readonly pace = new Pace();
  private rowsLeft: number;
  private open: Bucket | undefined;
  /** The start of the first bucket that has no row yet. Undefined before the first sample. */
  private nextMs: number | undefined;
  private behind: Sample | undefined;
  /** null if no sample is ahead. */
  private ahead: Sample | null | undefined;

  constructor(
    private readonly series: Series,
    private readonly oldestMs: number,
    private readonly query: RangeQuery,
    private readonly aggregation: Aggregation,
    private readonly visit: RowVisitor,
  ) {
    const { aggregators } = aggregation;
    [this.fromMs, this.toMs] = spanOf(oldestMs, query);
    this.isReversed = query.isReversed === true;
    this.stepMs = this.isReversed ? -aggregation.durationMs : aggregation.durationMs;
    this.usesNeighbours = aggregation.reportsEmpty || aggregators.includes("twa");
    this.needsEach = aggregators.some(needsEachSample);
    this.countsNan = aggregators.includes("countnan") || aggregators.includes("countall");
    this.rowsLeft = query.maxRows ?? Infinity;
  }

  *run(): Steps {
    const { aggregation, fromMs, isReversed, toMs, usesNeighbours } = this;
    if (fromMs > toMs) return;
    const [beginMs, endMs] = isReversed ? [toMs, fromMs] : [fromMs, toMs];
    if (usesNeighbours) this.behind = yield* this.neighbour(beginMs, !isReversed);
    if (this.behind !== undefined || (yield* this.followsNan()))
      this.nextMs = bucketStart(aggregation, beginMs);
    const cursor = new ChunkCursor(this.series, fromMs, toMs, isReversed, this.query.chunkCache?.chunkOf);
    while (this.rowsLeft > 0) {
      const chunk = yield* cursor.next();
      if (chunk === undefined) break;
      yield* this.take(chunk);
    }
    if (usesNeighbours && this.rowsLeft > 0) this.ahead = yield* this.neighbour(endMs, isReversed);
    yield* this.reportUpTo(this.ahead ? bucketStart(aggregation, endMs) + this.stepMs : undefined);
  }

  /** Whether the read continues one that has counted NaN. Empty buckets follow such a row, too. */
  private *followsNan(): Steps<boolean> {
    const { fromMs, isReversed, query, toMs } = this;
    if (query.afterRowMs === undefined || !this.countsNan || !this.aggregation.reportsEmpty) return false;
    const span = isReversed
      ? { fromMs: toMs + 1, toMs: query.toMs }
      : { fromMs: query.fromMs, toMs: fromMs - 1 };
    let hasSample = false;
    yield* eachSample(this.series, this.oldestMs, { ...span, maxRows: 1, keeps: query.keeps }, () => {
      hasSample = true;
    });
    return hasSample;
  }

  private *take(chunk: Chunk): Steps {
    const { aggregation, fromMs, query, toMs } = this;
    const startMs = bucketStart(aggregation, chunk.firstMs);
    const isWithin =
      chunk.firstMs >= fromMs && chunk.lastMs <= toMs && chunk.lastMs - startMs < aggregation.durationMs;
    if (!isWithin || query.keeps !== undefined || chunk.row === undefined)
      return yield* this.takeSamples(chunk);
    const cached = query.chunkCache?.keep(chunk);
    if (!this.needsEach && Number.isFinite(chunk.sum)) {
      if (startMs !== this.open?.startMs)
        yield* this.isReversed
          ? this.begin(chunk.lastMs, chunk.last)
          : this.begin(chunk.firstMs, chunk.first);
      return this.open!.addChunk(chunk);
    }
    const cost = cached?.bucket === undefined ? chunk.count * SAMPLE_COST : ROW_COST;
    const part = cached?.bucket ?? bucketOf(chunk.decode());
    if (cached !== undefined) cached.bucket = part;
    const nearest = this.isReversed ? part.latest : part.earliest;
    if (nearest !== undefined || this.countsNan) {
      if (startMs !== this.open?.startMs)
        yield* this.begin(nearest?.timeMs ?? chunk.firstMs, nearest?.value ?? NaN);
      this.open!.addBucket(part);
    }
    if (this.pace.isSpent(cost)) yield "pause";
  }

  private *takeSamples(chunk: Chunk): Steps {
    const { aggregation, needsEach, query } = this;
    const { durationMs } = aggregation;
    const keeps = Number.isNaN(chunk.sum) && !this.countsNan ? numbersAmong(query.keeps) : query.keeps;
    const samples = samplesOf(chunk, this.fromMs, this.toMs, this.isReversed, keeps);
    const { times, values } = samples;
    for (let from = 0, to = 0; from < times.length && this.rowsLeft > 0; from = to) {
      const startMs = bucketStart(aggregation, times[from]!);
      if (startMs !== this.open?.startMs) yield* this.begin(times[from]!, values[from]!);
      while (to < times.length && times[to]! >= startMs && times[to]! - startMs < durationMs) to++;
      if (!needsEach) this.open!.addMany(samples, from, to);
      else for (let at = from; at < to; at++) this.open!.add(times[at]!, values[at]!);
    }
    if (this.pace.isSpent(chunk.count * SAMPLE_COST)) yield "pause";
  }

  /** This sample is the first of a new bucket. */
  private *begin(timeMs: number, value: number): Steps {
    const { ahead, isReversed } = this;
    const startMs = bucketStart(this.aggregation, timeMs);
    if (!Number.isNaN(value)) this.ahead = { timeMs, value };
    else if (this.usesNeighbours && ahead !== null && !(ahead && ahead.timeMs > timeMs !== isReversed))
      this.ahead = (yield* this.neighbour(timeMs, isReversed)) ?? null;
    yield* this.reportUpTo(startMs);
    this.open = new Bucket(startMs);
  }

  /** Reports the open bucket, and then the empty ones before `untilMs`. */
  private *reportUpTo(untilMs: number | undefined): Steps {
    const { open, stepMs } = this;
    if (open !== undefined) {
      if (this.report(open)) yield "pause";
      this.behind = (this.isReversed ? open.earliest : open.latest) ?? this.behind;
      this.nextMs = open.startMs + stepMs;
    }
    if (!this.aggregation.reportsEmpty || this.nextMs === undefined || untilMs === undefined) return;
    for (; (untilMs - this.nextMs) * stepMs > 0 && this.rowsLeft > 0; this.nextMs += stepMs)
      if (this.report(new Bucket(this.nextMs))) yield "pause";
  }

  /** Returns true if it is time to pause. */
  private report(bucket: Bucket): boolean {
    const { aggregation, behind, isReversed } = this;
    if (this.rowsLeft === 0) return false;
    this.rowsLeft--;
    const ahead = this.ahead ?? undefined;
    const surroundings = {
      before: isReversed ? ahead : behind,
      after: isReversed ? behind : ahead,
      fromMs: Math.max(bucket.startMs, this.query.fromMs, this.oldestMs),
      toMs: Math.min(bucket.startMs + aggregation.durationMs, this.query.toMs),
    };
    const values = aggregation.aggregators.map((aggregator) => bucket.valueOf(aggregator, surroundings));
    this.visit(rowTimeOf(aggregation, bucket.startMs), values);
    return this.pace.isSpent(ROW_COST * (1 + values.length));
  }

  private neighbour(timeMs: number, isBefore: boolean): Steps<Sample | undefined> {
    return neighbourOf(this.series, this.oldestMs, timeMs, isBefore, this.query.keeps);
  }
}
