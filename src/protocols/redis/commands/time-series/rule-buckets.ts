// Computes the buckets of rules from their source.
//
// A write only notes the closed buckets that it makes *stale*. Each is computed once, when the command ends. Within EXEC or a script, that
// waits for the last of several writes of samples in a row, because nobody can read a destination in between.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { DataContext, UnfinishedWork } from "../../table/data-context";
import { Pace } from "../pace";
import { bucketStart } from "./buckets";
import type { ChunkCache } from "./chunk-cache";
import { seriesNamed } from "./lookups";
import { eachRow, neighbourOf } from "./range-reads";
import type { Sample } from "./sample-codec";
import type { Rule, Series } from "./series";
import { moveTail, putSample, removeSamples } from "./series-edits";

const SAMPLE_WRITES: ReadonlySet<string> = new Set(["ts.add", "ts.madd", "ts.incrby", "ts.decrby", "ts.del"]);
const MAX_STALE_BUCKETS = 10_000;
/** For pacing: computing a short bucket costs as much as this many items of a reply. */
const BUCKET_ITEMS = 30;

/** The starts of buckets. `true`: the bucket is computed also if the destination lacks it. */
type Starts = Map<number, boolean>;

export class StaleBuckets implements UnfinishedWork {
  /** Rises with each closed bucket that is added, also if it is stale already. */
  additions = 0;
  private count = 0;
  /** By the keys of source and destination. */
  private readonly bySource = new Map<ByteString, Map<ByteString, Starts>>();

  private constructor(readonly context: DataContext) {}

  /** Those that earlier commands have left, or none. */
  static of(context: DataContext): StaleBuckets {
    const { unfinished } = context.connection.transaction;
    return unfinished instanceof StaleBuckets ? unfinished : new StaleBuckets(context);
  }

  get isFull(): boolean {
    return this.count >= MAX_STALE_BUCKETS;
  }

  mayOutlast(command: string): boolean {
    return SAMPLE_WRITES.has(command);
  }

  /** Whether the series may be a destination that lacks some results. */
  concerns({ settings }: Series): boolean {
    return settings.source !== undefined && this.bySource.has(settings.source);
  }

  /** Adds the bucket of this time, if it is closed. Without `mayAdd`, it is computed only if the destination has it. */
  add(source: Series, rule: Rule, timeMs: number, mayAdd: boolean): void {
    const startMs = bucketStart(rule, timeMs);
    if (startMs >= bucketStart(rule, source.newest?.timeMs ?? 0)) return;
    this.additions++;
    const byDestination = this.bySource.get(source.key) ?? new Map<ByteString, Starts>();
    const starts = byDestination.get(rule.destination) ?? new Map<number, boolean>();
    this.bySource.set(source.key, byDestination.set(rule.destination, starts));
    if (!starts.has(startMs)) this.count++;
    starts.set(startMs, mayAdd || starts.get(startMs) === true);
  }

  /** A weighted average also depends on the nearest sample on each side of its bucket. */
  *addNeighbours(source: Series, rule: Rule, fromMs: number, toMs: number): Steps {
    if (rule.aggregator !== "twa") return;
    for (const isBefore of [true, false]) {
      const neighbour = yield* neighbourOf(source, 0, isBefore ? fromMs : toMs, isBefore);
      if (neighbour !== undefined) this.add(source, rule, neighbour.timeMs, false);
    }
  }

  /** Call this at the end of a command. */
  *finishOrLeave(): Steps {
    const { transaction } = this.context.connection;
    if (this.count === 0) return;
    if (transaction.isRunning && !this.isFull) transaction.unfinished = this;
    else yield* this.finish();
  }

  /** Computes the buckets, and saves their destinations. All series must be saved before. */
  *finish(): Steps {
    const pace = new Pace();
    for (const [key, byDestination] of this.bySource) {
      const source = yield* this.seriesNamed(key);
      for (const [name, starts] of byDestination) {
        const destination = yield* this.seriesNamed(name);
        for (const [startMs, mayAdd] of starts) {
          yield* refreshBucket(this.context, source, destination, startMs, mayAdd);
          if (pace.isSpentByItem(0, BUCKET_ITEMS)) yield "pause";
        }
        destination.save(this.context.session);
      }
    }
    this.bySource.clear();
    this.count = 0;
  }

  private *seriesNamed(key: ByteString): Steps<Series> {
    const series = yield* seriesNamed(this.context.reader, this.context.connection.database, key);
    assert(series !== undefined, "no command deletes a series while it has stale buckets");
    return series;
  }
}

function* refreshBucket(
  context: DataContext,
  source: Series,
  destination: Series,
  startMs: number,
  mayAdd: boolean,
): Steps {
  const { server, session } = context;
  const atMs = Math.max(0, startMs);
  if (atMs < destination.oldestLiveMs) return;
  const rule = source.settings.rules.find((each) => each.destination === destination.key)!;
  const value = yield* valueOfBucket(server.chunkCache, source, rule, startMs);
  if (value === undefined) yield* removeSamples(session, destination, atMs, atMs);
  else
    yield* putSample(session, destination, atMs, (old) => (mayAdd || old !== undefined ? value : undefined));
  if (yield* moveTail(session, destination)) yield* dropExpired(context, destination);
}

/** Deletes the expired samples that no rule needs. */
export function* dropExpired({ session }: DataContext, series: Series): Steps {
  const { oldestLiveMs, settings } = series;
  let keptMs = oldestLiveMs;
  for (const rule of settings.rules) {
    const startMs = bucketStart(rule, oldestLiveMs);
    const before = rule.aggregator === "twa" ? yield* neighbourOf(series, 0, startMs, true) : undefined;
    keptMs = Math.min(keptMs, before === undefined ? startMs : bucketStart(rule, before.timeMs));
  }
  if (keptMs > 0) yield* removeSamples(session, series, 0, keptMs - 1);
}

/** The sample that the open bucket would give its destination if it closed now. */
export function* openBucketOf(chunkCache: ChunkCache, source: Series, rule: Rule): Steps<Sample | undefined> {
  const { newest } = source;
  if (newest === undefined || newest.timeMs < rule.sinceMs) return undefined;
  const startMs = bucketStart(rule, newest.timeMs);
  const value = yield* valueOfBucket(chunkCache, source, rule, startMs);
  return value === undefined ? undefined : { timeMs: Math.max(0, startMs), value };
}

/** Undefined if the bucket is empty. */
function* valueOfBucket(
  chunkCache: ChunkCache,
  source: Series,
  rule: Rule,
  startMs: number,
): Steps<number | undefined> {
  const { aggregator, alignMs, durationMs, sinceMs } = rule;
  const endMs = startMs + durationMs;
  const fromMs = Math.max(0, sinceMs > startMs && sinceMs < endMs ? sinceMs : startMs);
  const aggregation = { aggregators: [aggregator], alignMs, durationMs, reportsEmpty: false };
  let found: number | undefined;
  // A weighted average reaches to the start of the next bucket.
  yield* eachRow(
    source,
    0,
    { fromMs, toMs: endMs, maxRows: 1, aggregation, chunkCache },
    (timeMs, [value]) => {
      if (timeMs < endMs) found = value;
    },
  );
  return found;
}
