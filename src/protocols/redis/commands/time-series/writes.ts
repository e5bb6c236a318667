// The commands that create and change series, their samples and their rules.
import { MAX_RULES } from "../../../../base/primitives/index";
import type { ByteString, DuplicatePolicy } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import { LABELS_SUB_KEY, ValueType, labelKeys } from "../../../../storage/engine/index";
import { useSteps } from "../../table/command";
import type { UseSteps } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { wrongArity } from "../../dispatch-errors";
import { NotificationClass, notify } from "../key-events";
import { placeOfKey } from "../lookup";
import { ARGUMENTS_A_PART } from "../many-arguments";
import { Pace } from "../pace";
import { checkArity, replyOfRefusal } from "../refusals";
import { gridOf } from "./buckets";
import { MAX_TIME_MS } from "./chunk-cursor";
import { newSeries, newSeriesWithRules } from "./creation";
import { existing, otherSeries, packedLabels, putLabels, seriesAt, seriesError } from "./lookups";
import {
  ALTER_OPTIONS,
  CREATE_OPTIONS,
  aggregatorOf,
  longAt,
  optionsOf,
  rangeAt,
  timeAt,
  valueAt,
  wordAt,
} from "./options";
import { StaleBuckets, dropExpired } from "./rule-buckets";
import { deleteSamples, isDue, linksOf, setRules, sourceOf, writeSample } from "./rules";
import { Series } from "./series";
import { append, tailHasRoom } from "./series-edits";

const ADD_OPTIONS = [...CREATE_OPTIONS, "ON_DUPLICATE"];
const INCREMENT_OPTIONS = [...CREATE_OPTIONS, "TIMESTAMP"];
/** The arguments of one sample in TS.MADD. */
const TRIPLE = 3;
/** For pacing: rewriting this many samples of a chunk costs as much as an item of a reply. */
const SAMPLES_AN_ITEM = 16;

function changed(context: DataContext, event: string, { key }: Series): void {
  notify(context, NotificationClass.module, event, key);
}

export function* create(context: DataContext): Steps {
  const options = optionsOf(context.args, 2, CREATE_OPTIONS);
  const { header } = yield* loaded(() => placeOfKey(context));
  if (header !== null) throw seriesError("key already exists");
  const series = newSeries(context, options);
  series.save(context.session);
  changed(context, "ts.create", series);
  context.reply.ok();
}

export function* alter(context: DataContext): Steps {
  const { args, reply, session } = context;
  const { labels, settings } = optionsOf(args, 2, ALTER_OPTIONS);
  const series = existing(yield* seriesAt(context));
  // Expired samples must not return with a longer retention.
  if (settings.retentionMs !== undefined) yield* dropExpired(context, series);
  series.settings = { ...series.settings, ...settings };
  if (settings.retentionMs !== undefined) yield* dropExpired(context, series);
  if (labels !== undefined) {
    const { prefix } = series;
    for (const key of labelKeys(prefix, yield* packedLabels(session, prefix))) session.delete(key);
    session.delete(prefix + LABELS_SUB_KEY);
    putLabels(session, prefix, labels);
  }
  series.save(session);
  changed(context, "ts.alter", series);
  reply.ok();
}

// ── Samples ─────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Adds the sample if that changes nothing but the tail. The caller then saves the series. */
function appendsToTail(series: Series, timeMs: number, value: number): boolean {
  const { newest } = series;
  if (newest === undefined || timeMs <= newest.timeMs || !tailHasRoom(series)) return false;
  if (isIgnored(series, timeMs, value)) return false;
  for (const rule of series.settings.rules) if (isDue(rule, newest, timeMs)) return false;
  append(series, timeMs, value);
  return true;
}

/** TS.ADD without options, if it changes nothing but the header. */
export function addShort(context: DataContext): void | NotReady | UseSteps {
  const { args, reply, session } = context;
  const timeMs = args.is(2, "*") ? session.nowMs : args.safeInteger(2);
  const value = args.safeInteger(3) ?? args.float(3);
  if (args.count > 4 || timeMs === undefined || value === undefined || !Number.isFinite(value))
    return useSteps;
  const place = placeOfKey(context);
  if (place === notReady) return notReady;
  const { database, header, key } = place;
  if (header?.type !== ValueType.timeSeries) return useSteps;
  const series = Series.of(session, { database, key, header });
  if (series.settings.source !== undefined || !appendsToTail(series, timeMs, value)) return useSteps;
  series.save(session);
  changed(context, "ts.add", series);
  reply.integer(timeMs);
}

export function* add(context: DataContext): Steps {
  const { args, reply, session } = context;
  const [timeMs, value] = [timeAt(args, 2, session.nowMs), valueAt(args, 3)];
  const options = optionsOf(args, 4, ADD_OPTIONS);
  const stale = StaleBuckets.of(context);
  const series = (yield* seriesToChange(stale)) ?? (yield* newSeriesWithRules(context, options));
  reply.integer(yield* addSample(stale, "ts.add", series, timeMs, value, options.onDuplicate));
  yield* stale.finishOrLeave();
}

/** Each sample has a reply or an error of its own. */
export function* madd(context: DataContext): Steps {
  const { args, connection, reply } = context;
  if ((args.count - 1) % TRIPLE !== 0) return reply.error(wrongArity("ts.madd"));
  reply.array((args.count - 1) / TRIPLE);
  const stale = StaleBuckets.of(context);
  for (let from = 1; from < args.count; from += TRIPLE * ARGUMENTS_A_PART) {
    const to = Math.min(args.count, from + TRIPLE * ARGUMENTS_A_PART);
    const database = context.session.database(connection.database);
    let isReady = true;
    for (let at = from; at < to; at += TRIPLE)
      isReady = context.session.isHeaderReady(database, args.string(at)) && isReady;
    if (!isReady) yield "load";
    yield* addSamples(stale, from, to);
    if (stale.isFull) yield* stale.finish();
    if (to < args.count) yield "pause";
  }
  yield* stale.finishOrLeave();
}

/** The triples in the arguments [from, to). A run of appended samples of one series is saved once. */
function* addSamples(stale: StaleBuckets, from: number, to: number): Steps {
  const { context } = stale;
  const { args, reply } = context;
  const pace = new Pace();
  let unsaved: Series | undefined;
  const save = (): void => {
    unsaved?.save(context.session);
    unsaved = undefined;
  };
  for (let at = from; at < to; at += TRIPLE) {
    try {
      if (unsaved !== undefined && !args.is(at, unsaved.key)) save();
      const [timeMs, value] = [timeAt(args, at + 1, context.session.nowMs), valueAt(args, at + 2)];
      const series = unsaved ?? existing(yield* seriesToChange(stale, at));
      if (appendsToTail(series, timeMs, value)) {
        unsaved = series;
        changed(context, "ts.add", series);
        reply.integer(timeMs);
      } else {
        save();
        reply.integer(yield* addSample(stale, "ts.add", series, timeMs, value));
        if (pace.isSpentByItem(0, series.samplesPerChunk / SAMPLES_AN_ITEM)) yield "pause";
      }
    } catch (error) {
      reply.error(replyOfRefusal(error));
    }
  }
  save();
}

/** A destination first gets the results of earlier samples. */
function* seriesToChange(stale: StaleBuckets, keyAt = 1): Steps<Series | null> {
  const series = yield* seriesAt(stale.context, keyAt);
  if (series === null || !stale.concerns(series)) return series;
  yield* stale.finish();
  return yield* seriesAt(stale.context, keyAt);
}

/** TS.INCRBY, and with a negative sign TS.DECRBY. */
export function incrementing(event: string, sign: number): (context: DataContext) => Steps {
  return function* (context) {
    const { args, reply, session } = context;
    const step = sign * valueAt(args, 2);
    if (Number.isNaN(step)) throw seriesError("invalid increase/decrease value");
    const options = optionsOf(args, 3, INCREMENT_OPTIONS);
    const timeMs = options.timeAt === undefined ? session.nowMs : timeAt(args, options.timeAt, session.nowMs);
    const stale = StaleBuckets.of(context);
    const series = (yield* seriesToChange(stale)) ?? (yield* newSeriesWithRules(context, options));
    const { newest = { timeMs, value: 0 } } = series;
    if (timeMs < newest.timeMs)
      throw seriesError("timestamp must be equal to or higher than the maximum existing timestamp");
    if (Number.isNaN(newest.value)) throw seriesError("cannot increment/decrement NaN value");
    reply.integer(yield* addSample(stale, event, series, timeMs, finite(newest.value + step), "last"));
    yield* stale.finishOrLeave();
  };
}

/** Returns the time to reply with. */
function* addSample(
  stale: StaleBuckets,
  event: string,
  series: Series,
  timeMs: number,
  value: number,
  policy = series.settings.policy,
): Steps<number> {
  const { context } = stale;
  if (timeMs < series.oldestLiveMs) throw seriesError("Timestamp is older than retention");
  if (policy === "last" && isIgnored(series, timeMs, value)) return series.newest!.timeMs;
  if (appendsToTail(series, timeMs, value)) series.save(context.session);
  else
    yield* writeSample(stale, series, timeMs, (old) =>
      old === undefined ? value : merged(policy, old, value),
    );
  changed(context, event, series);
  return timeMs;
}

function isIgnored({ newest, settings }: Series, timeMs: number, value: number): boolean {
  if (settings.policy !== "last" || settings.source !== undefined || newest === undefined) return false;
  const isSoon = timeMs >= newest.timeMs && timeMs - newest.timeMs <= settings.ignoredMs;
  return isSoon && Math.abs(value - newest.value) <= settings.ignoredDifference;
}

function merged(policy: DuplicatePolicy, old: number, value: number): number | undefined {
  if (policy === "block")
    throw seriesError("Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode");
  if (policy === "first") return undefined;
  if (policy === "last") return value;
  if (Number.isNaN(old) !== Number.isNaN(value))
    throw seriesError(`Error at upsert, ${policy.toUpperCase()} cannot combine NaN with a number`);
  return policy === "sum" ? finite(old + value) : Math[policy](old, value);
}

function finite(value: number): number {
  if (Math.abs(value) === Infinity) throw seriesError("the result would be infinite");
  return value;
}

export function* del(context: DataContext): Steps {
  const { args, reply } = context;
  const [fromMs, toMs] = rangeAt(args, 2);
  const stale = StaleBuckets.of(context);
  const series = existing(yield* seriesToChange(stale));
  const { newest, oldestLiveMs } = series;
  const deletesNewest = toMs >= (newest?.timeMs ?? 0);
  // A stale bucket could be open afterwards.
  if (deletesNewest) yield* stale.finish();
  const links = yield* linksOf(context, series);
  if (links.length > 0 && fromMs < oldestLiveMs)
    throw seriesError(
      "When a series has compactions, deleting samples beyond its retention period is not possible",
    );
  // Without the newest sample, the retention reaches further back. Expired samples must not return then.
  if (deletesNewest) yield* dropExpired(context, series);
  const count = yield* deleteSamples(stale, series, links, Math.max(fromMs, oldestLiveMs), toMs);
  series.save(context.session);
  if (count > 0) changed(context, "ts.del", series);
  reply.integer(count);
  yield* stale.finishOrLeave();
}

// ── Rules ───────────────────────────────────────────────────────────────────────────────────────────────────────────

export function* createRule(context: DataContext): Steps {
  const { args } = context;
  checkArity(args, 7);
  if (wordAt(args, 3) !== "AGGREGATION") throw seriesError("Couldn't parse AGGREGATION");
  const aggregator = aggregatorOf(wordAt(args, 4));
  const grid = gridOf(
    longAt(args, 5, "bucketDuration", 1),
    args.count > 6 ? longAt(args, 6, "alignTimestamp") : 0n,
    MAX_TIME_MS,
  );
  const [source, destination] = [existing(yield* seriesAt(context)), existing(yield* seriesAt(context, 2))];
  if (source.key === destination.key)
    throw seriesError("the source key and destination key should be different");
  const find = (key: ByteString): Steps<Series | undefined> => otherSeries(context, key);
  if (yield* sourceOf(source, find)) throw seriesError("the source key already has a source rule");
  if (yield* sourceOf(destination, find)) throw seriesError("the destination key already has a src rule");
  if ((yield* linksOf(context, destination)).length > 0)
    throw seriesError("the destination key already has a dst rule");
  if ((yield* linksOf(context, source)).length >= MAX_RULES)
    throw seriesError(`a series may have ${MAX_RULES} rules`);
  const sinceMs = Math.min(Number.MAX_SAFE_INTEGER, (source.newest?.timeMs ?? -1) + 1);
  const rule = { destination: destination.key, aggregator, ...grid, sinceMs };
  source.settings = { ...source.settings, source: undefined, rules: [...source.settings.rules, rule] };
  destination.settings = { ...destination.settings, source: source.key };
  saveBoth(context, "ts.createrule", source, destination);
}

export function* deleteRule(context: DataContext): Steps {
  const [source, destination] = [existing(yield* seriesAt(context)), existing(yield* seriesAt(context, 2))];
  const { rules } = source.settings;
  const others = rules.filter((rule) => rule.destination !== destination.key);
  if (others.length === rules.length || destination.settings.source !== source.key)
    throw seriesError("compaction rule does not exist");
  setRules(source, others);
  destination.settings = { ...destination.settings, source: undefined };
  saveBoth(context, "ts.deleterule", source, destination);
}

function saveBoth(context: DataContext, event: string, source: Series, destination: Series): void {
  source.save(context.session);
  destination.save(context.session);
  changed(context, `${event}:src`, source);
  changed(context, `${event}:dest`, destination);
  context.reply.ok();
}
