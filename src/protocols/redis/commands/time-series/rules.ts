// A rule keeps one sample in its destination for each *closed* bucket of its source. The bucket of the newest sample is open.
//
//   source        1  3 │ 7  1 │ 5          rule: sum of 10 ms
//   destination   4    │ 8    │ (open)
//
// A rule has no running total. Whenever a closed bucket changes, it is computed again from the source, in the same commit. So late samples
// and deletions are as right as others. For this, a source keeps its expired samples until their bucket has expired as a whole.
//
// A rule counts only while its two series name each other. So DEL, an expiry or COPY need not know of rules.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { DataContext } from "../../table/data-context";
import { NotificationClass, notify } from "../key-events";
import { bucketStart } from "./buckets";
import { otherSeries } from "./lookups";
import { dropExpired } from "./rule-buckets";
import type { StaleBuckets } from "./rule-buckets";
import type { Sample } from "./sample-codec";
import type { Rule, Series } from "./series";
import { moveTail, putSample, removeSamples } from "./series-edits";
import type { Choice } from "./series-edits";

export interface Link {
  readonly rule: Rule;
  readonly destination: Series;
}

export type SeriesFinder = (key: ByteString) => Steps<Series | undefined>;

/** The destinations of these rules. Rules that no longer count are dropped from the source's settings. */
export function* linksOf(context: DataContext, source: Series, rules = source.settings.rules): Steps<Link[]> {
  const links: Link[] = [];
  for (const rule of rules) {
    const destination = yield* otherSeries(context, rule.destination);
    if (destination?.settings.source === source.key && destination.key !== source.key)
      links.push({ rule, destination });
    else
      setRules(
        source,
        source.settings.rules.filter((other) => other !== rule),
      );
  }
  return links;
}

/** The series whose rule writes to this one. */
export function* sourceOf(
  { key, settings }: Series,
  find: SeriesFinder,
): Steps<{ source: Series; rule: Rule } | undefined> {
  const source =
    settings.source === undefined || settings.source === key ? undefined : yield* find(settings.source);
  const rule = source?.settings.rules.find(({ destination }) => destination === key);
  return source && rule && { source, rule };
}

export function setRules(series: Series, rules: readonly Rule[]): void {
  series.settings = { ...series.settings, rules };
}

/** Whether a sample at this time may change a closed bucket of the rule, or close one. */
export function isDue(rule: Rule, newest: Sample | undefined, timeMs: number): boolean {
  if (newest === undefined) return false;
  if (bucketStart(rule, timeMs) !== bucketStart(rule, newest.timeMs)) return true;
  // The first number of a bucket is part of the average before it.
  return rule.aggregator === "twa" && (timeMs <= newest.timeMs || Number.isNaN(newest.value));
}

/** Adds or changes a sample, and saves the series. The caller then finishes the stale buckets. */
export function* writeSample(stale: StaleBuckets, source: Series, timeMs: number, choose: Choice): Steps {
  const { context } = stale;
  const { newest } = source;
  const due = source.settings.rules.filter((rule) => isDue(rule, newest, timeMs));
  const links = due.length === 0 ? [] : yield* linksOf(context, source, due);
  if (!(yield* putSample(context.session, source, timeMs, choose))) return;
  // A sample before `sinceMs` can be left out no more than the others of its bucket.
  for (const rule of source.settings.rules) {
    const startMs = Math.max(0, bucketStart(rule, timeMs));
    if (timeMs < rule.sinceMs && rule.sinceMs - startMs <= rule.durationMs) lowerSince(source, rule, startMs);
  }
  for (const { rule } of links) {
    const { additions } = stale;
    if (timeMs <= newest!.timeMs) stale.add(source, rule, timeMs, true);
    else if (newest!.timeMs >= rule.sinceMs) stale.add(source, rule, newest!.timeMs, true);
    yield* stale.addNeighbours(source, rule, timeMs, timeMs);
    if (stale.additions > additions)
      notify(context, NotificationClass.module, "ts.add:dest", rule.destination);
  }
  if ((yield* moveTail(context.session, source)) && source.oldestLiveMs > 0) {
    // A stale bucket may be about to lose its samples.
    source.save(context.session);
    yield* stale.finish();
    yield* dropExpired(context, source);
  }
  source.save(context.session);
}

/** Deletes the samples in [fromMs, toMs], and returns their number. The caller saves the source, and finishes the stale buckets. */
export function* deleteSamples(
  stale: StaleBuckets,
  source: Series,
  links: readonly Link[],
  fromMs: number,
  toMs: number,
): Steps<number> {
  const { context } = stale;
  const { session } = context;
  const { count, firstMs, lastMs } = yield* removeSamples(session, source, fromMs, toMs);
  if (count === 0) return 0;
  const newestMs = source.newest?.timeMs ?? -1;
  for (const rule of source.settings.rules)
    if (rule.sinceMs > newestMs + 1) lowerSince(source, rule, newestMs + 1);
  for (const { destination, rule } of links) {
    // The newest sample may have gone. Then an earlier bucket is open again.
    const emptyFromMs =
      newestMs < lastMs
        ? bucketStart(rule, newestMs < 0 ? firstMs : newestMs)
        : bucketStart(rule, firstMs) + rule.durationMs;
    const emptyToMs = Math.max(0, bucketStart(rule, lastMs)) - (newestMs < lastMs ? 0 : 1);
    const removed = yield* removeSamples(session, destination, Math.max(0, emptyFromMs), emptyToMs);
    destination.save(session);
    const { additions } = stale;
    for (const timeMs of [firstMs, lastMs]) stale.add(source, rule, timeMs, false);
    yield* stale.addNeighbours(source, rule, firstMs, lastMs);
    if (removed.count > 0 || stale.additions > additions)
      notify(context, NotificationClass.module, "ts.add:dest", destination.key);
  }
  return count;
}

/** For RENAME: tells the other series of its rules the new name. */
export function* renameLinks(context: DataContext, series: Series, name: ByteString): Steps {
  const links = yield* linksOf(context, series);
  const found = yield* sourceOf(series, (key) => otherSeries(context, key));
  for (const { destination } of links) {
    destination.settings = { ...destination.settings, source: name };
    destination.save(context.session);
  }
  if (found === undefined) return;
  const others = found.source.settings.rules.filter(({ destination }) => destination !== name);
  setRules(
    found.source,
    others.map((rule) => (rule === found.rule ? { ...rule, destination: name } : rule)),
  );
  found.source.save(context.session);
}

function lowerSince(source: Series, { destination }: Rule, sinceMs: number): void {
  setRules(
    source,
    source.settings.rules.map((rule) => (rule.destination === destination ? { ...rule, sinceMs } : rule)),
  );
}
