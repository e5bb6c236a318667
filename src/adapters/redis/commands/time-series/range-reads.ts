// Reads a range of one series, as samples or as buckets. Memory does not grow with the range: each row is passed on when it is complete.
//
//   chunks ──▶ within the range? ──▶ filters ──▶ buckets ──▶ rows
//      └── wholly within one bucket: its summary ──▶┘
import type { Steps } from "../../../../kv/index";
import { Pace } from "../pace";
import { Bucket, bucketStart, needsEachSample } from "./buckets";
import type { Aggregator, Grid } from "./buckets";
import { positionOf, sliceOf } from "./chunk";
import type { Chunk } from "./chunk";
import { ChunkCursor, MAX_TIME_MS } from "./chunk-cursor";
import type { Sample, Samples } from "./sample-codec";
import type { Series } from "./series";

/** For pacing: the work for a decoded sample and for a row, as bytes that could be copied instead. */
const SAMPLE_COST = 24;
const ROW_COST = 256;

export interface Aggregation extends Grid {
  readonly aggregators: readonly Aggregator[];
  /** A row has the time of its bucket's start, plus this. */
  readonly offsetMs: number;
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
}

/** The values are valid only during the call. */
export type RowVisitor = (timeMs: number, values: readonly number[]) => void;

/** Samples before `oldestMs` do not exist for the read. */
export function eachRow(series: Series, oldestMs: number, query: RangeQuery, visit: RowVisitor): Steps {
  const { aggregation } = query;
  return aggregation === undefined
    ? eachSample(series, oldestMs, query, visit)
    : new BucketRead(series, oldestMs, query, aggregation, visit).run();
}

function* eachSample(series: Series, oldestMs: number, query: RangeQuery, visit: RowVisitor): Steps {
  const { isReversed = false, toMs } = query;
  const fromMs = Math.max(query.fromMs, oldestMs);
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

/** A bucket ends when the read meets a sample of another one. *Behind* and *ahead* are meant in the direction of the read. */
class BucketRead {
  private readonly fromMs: number;
  private readonly isReversed: boolean;
  /** From one bucket to the next. */
  private readonly stepMs: number;
  private readonly usesNeighbours: boolean;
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
    this.fromMs = Math.max(query.fromMs, oldestMs);
    this.isReversed = query.isReversed === true;
    this.stepMs = this.isReversed ? -aggregation.durationMs : aggregation.durationMs;
    this.usesNeighbours = aggregation.reportsEmpty || aggregation.aggregators.includes("twa");
    this.rowsLeft = query.maxRows ?? Infinity;
  }

  *run(): Steps {
    const { aggregation, fromMs, isReversed, query, usesNeighbours } = this;
    if (fromMs > query.toMs) return;
    const [beginMs, endMs] = isReversed ? [query.toMs, fromMs] : [fromMs, query.toMs];
    if (usesNeighbours) this.behind = yield* this.neighbour(beginMs, !isReversed);
    if (this.behind !== undefined) this.nextMs = bucketStart(aggregation, beginMs);
    const cursor = new ChunkCursor(this.series, fromMs, query.toMs, isReversed);
    while (this.rowsLeft > 0) {
      const chunk = yield* cursor.next();
      if (chunk === undefined) break;
      yield* this.take(chunk);
    }
    if (usesNeighbours && this.rowsLeft > 0) this.ahead = yield* this.neighbour(endMs, isReversed);
    yield* this.reportUpTo(this.ahead ? bucketStart(aggregation, endMs) + this.stepMs : undefined);
  }

  private *take(chunk: Chunk): Steps {
    const { aggregation, fromMs, isReversed, query } = this;
    const { aggregators, durationMs } = aggregation;
    const needsEach = aggregators.some(needsEachSample);
    const hasNan = Number.isNaN(chunk.sum);
    const firstStartMs = bucketStart(aggregation, chunk.firstMs);
    const isWithin =
      chunk.firstMs >= fromMs && chunk.lastMs <= query.toMs && chunk.lastMs - firstStartMs < durationMs;
    if (isWithin && !needsEach && !hasNan && query.keeps === undefined && chunk.row !== undefined) {
      if (firstStartMs !== this.open?.startMs)
        yield* isReversed ? this.begin(chunk.lastMs, chunk.last) : this.begin(chunk.firstMs, chunk.first);
      return this.open!.addChunk(chunk, isReversed);
    }
    // A bucket of nothing but NaN is empty, unless an aggregator counts them.
    const dropsNan = hasNan && !aggregators.includes("countnan") && !aggregators.includes("countall");
    const samples = samplesOf(
      chunk,
      fromMs,
      query.toMs,
      isReversed,
      dropsNan ? numbersAmong(query.keeps) : query.keeps,
    );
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
      this.behind = open.lastAdded ?? this.behind;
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
      fromMs: Math.max(bucket.startMs, this.fromMs),
      toMs: Math.min(bucket.startMs + aggregation.durationMs, this.query.toMs),
    };
    const values = aggregation.aggregators.map((aggregator) => bucket.valueOf(aggregator, surroundings));
    // The first bucket may begin before all timestamps, and the last one may end after them.
    this.visit(Math.min(MAX_TIME_MS, Math.max(0, bucket.startMs + aggregation.offsetMs)), values);
    return this.pace.isSpent(ROW_COST * (1 + values.length));
  }

  private neighbour(timeMs: number, isBefore: boolean): Steps<Sample | undefined> {
    return neighbourOf(this.series, this.oldestMs, timeMs, isBefore, this.query.keeps);
  }
}
