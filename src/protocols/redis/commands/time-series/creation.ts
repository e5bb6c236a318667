// Creates series. The parameters `ts-*` give them the settings that their command leaves out, and the rules of the compaction policy.
import type { ByteString } from "../../../../base/primitives/index";
import type { Compaction, LiveSettings } from "../../../../database/facade/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { MAX_KEY_BYTES, packStrings } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { MAX_TIME_MS } from "./chunk-cursor";
import { labelsOf, otherSeries, putLabels, seriesError } from "./lookups";
import { MAX_LABELS, MAX_LABEL_BYTES } from "./options";
import type { Options } from "./options";
import { DEFAULT_SETTINGS, Series } from "./series";
import type { Rule, Settings } from "./series";

/** A series for argument 1. It exists when it is saved. */
export function newSeries(context: DataContext, { labels = "", settings }: Options): Series {
  return seriesWith(context, context.args.string(1), labels, settings);
}

/**
 * The same for a series that its first sample creates. Its destinations are saved at once. A key that has the name of a destination is
 * never replaced: it gets the rule only if it was the destination of an earlier series with this name.
 */
export function* newSeriesWithRules(context: DataContext, options: Options): Steps<Series> {
  const { args, connection, server } = context;
  const { seriesCompactions, seriesCompactionEncoding } = server.settings;
  const source = args.string(1);
  const rules: Rule[] = [];
  const missing: { key: ByteString; labels: ByteString; retentionMs: number }[] = [];
  for (const compaction of seriesCompactions) {
    const { aggregator, alignMs, durationMs, retentionMs } = compaction;
    const key = destinationOf(source, compaction);
    const earlier = yield* otherSeries(context, key);
    const { reader } = context;
    if ((yield* loaded(() => reader.header(reader.database(connection.database), key))) === null)
      missing.push({ key, labels: labelsFor(options.labels ?? "", compaction), retentionMs });
    else if (earlier?.settings.source !== source || earlier.settings.rules.length > 0) continue;
    rules.push({ destination: key, aggregator, durationMs, alignMs, sinceMs: 0 });
  }
  const series = newSeries(context, { ...options, settings: { ...options.settings, rules } });
  const isCompressed = seriesCompactionEncoding === "compressed";
  for (const { key, labels, retentionMs } of missing) {
    seriesWith(context, key, labels, { retentionMs, isCompressed, source }).save(context.session);
    notify(context, NotificationClass.module, "ts.create", key);
  }
  return series;
}

function destinationOf(source: ByteString, { aggregator, alignMs, durationMs }: Compaction): ByteString {
  const key = `${source}_${aggregator.toUpperCase()}_${durationMs}${alignMs === 0 ? "" : `_${alignMs}`}`;
  if (key.length > MAX_KEY_BYTES)
    throw seriesError("the key is too long for the names of ts-compaction-policy");
  return key;
}

/** The labels of the source, and two that tell a destination from it. */
function labelsFor(packed: ByteString, { aggregator, durationMs }: Compaction): ByteString {
  const labels = new Map(labelsOf(packed));
  const words = [
    ...labels.set("aggregation", aggregator.toUpperCase()).set("time_bucket", String(durationMs)),
  ].flat();
  if (labels.size > MAX_LABELS || words.join("").length > MAX_LABEL_BYTES)
    throw seriesError("the labels leave no room for the two that ts-compaction-policy adds");
  return packStrings(words);
}

function seriesWith(
  { connection, server, session }: DataContext,
  key: ByteString,
  labels: ByteString,
  settings: Partial<Settings>,
): Series {
  const identity = { expiryMs: 0, ...session.newVersion() };
  const database = session.database(connection.database);
  const series = new Series(session, database, key, identity, {
    ...defaultsOf(server.settings),
    ...settings,
  });
  putLabels(session, series.prefix, labels);
  return series;
}

function defaultsOf(settings: LiveSettings): Settings {
  return {
    ...DEFAULT_SETTINGS,
    retentionMs: Math.min(MAX_TIME_MS, settings.seriesRetentionMs),
    chunkSize: settings.seriesChunkBytes,
    policy: settings.seriesDuplicatePolicy,
    ignoredMs: Math.min(MAX_TIME_MS, settings.seriesIgnoredMs),
    ignoredDifference: settings.seriesIgnoredDifference,
  };
}
