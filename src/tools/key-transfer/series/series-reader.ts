// Reads a time series with the public commands, because the serialized form of Redis's series is private to its module. The result is a
// payload in Basalt's own form, which one RESTORE stores. The connections here must deliver texts as strings.
import {
  DEFAULT_SETTINGS,
  MAX_LABELS,
  MAX_LABEL_BYTES,
  SeriesWriter,
  bucketStart,
} from "../../../protocols/redis/index";
import type { Sample, SeriesRule, SeriesSettings } from "../../../protocols/redis/index";
import { AGGREGATORS, CHUNK_SIZES, DUPLICATE_POLICIES, MAX_RULES } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Payload } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { shownName } from "../../terminal/index";
import { fieldOf } from "../redis-connection";
import type { RedisConnection } from "../redis-connection";
import { Unsupported } from "./series-type";
import type { LostBucket } from "./series-type";

export const SAMPLES_A_PAGE = 4096;
const NO_SERIES = /^WRONGTYPE|key does not exist/;
/** Two sums of the same samples may differ in their last digits. */
const TOLERANCE = 1e-9;

export interface SeriesInfo {
  readonly settings: SeriesSettings;
  /** Names and values in turn. */
  readonly labels: readonly ByteString[];
  readonly lastMs: number;
}

/** Undefined if the key is missing, or has another type. Older versions lack some fields. */
export async function seriesInfo(
  connection: RedisConnection,
  name: ByteString,
): Promise<SeriesInfo | ReplyError | undefined> {
  const reply = await connection.call("TS.INFO", name);
  if (reply instanceof ReplyError) return NO_SERIES.test(reply.message) ? undefined : reply;
  const number = (field: string): number => Number(fieldOf(reply, field) ?? 0);
  const word = (field: string): string | undefined => textOf(fieldOf(reply, field))?.toLowerCase();
  const [labels, listed] = [fieldOf(reply, "labels"), fieldOf(reply, "rules")];
  if (!Array.isArray(labels) || !Array.isArray(listed))
    return new Unsupported("the reply to TS.INFO has no labels or no rules");
  const policy = DUPLICATE_POLICIES.find(
    (each) => each === (word("duplicatePolicy") ?? DEFAULT_SETTINGS.policy),
  );
  if (policy === undefined) return new Unsupported(`Basalt lacks the policy ${word("duplicatePolicy")}`);
  const rules = listed.map(ruleOf);
  if (!rules.every((rule) => rule !== undefined))
    return new Unsupported("Basalt lacks the aggregator of one of its rules, or such long buckets");
  const chunkSize = number("chunkSize") || DEFAULT_SETTINGS.chunkSize;
  const settings = {
    retentionMs: Math.min(number("retentionTime"), Number.MAX_SAFE_INTEGER),
    chunkSize: Math.max(CHUNK_SIZES.least, Math.min(chunkSize, CHUNK_SIZES.most)),
    isCompressed: word("chunkType") !== "uncompressed",
    policy,
    ignoredMs: Math.min(number("ignoreMaxTimeDiff"), Number.MAX_SAFE_INTEGER),
    ignoredDifference: valueOf(fieldOf(reply, "ignoreMaxValDiff") ?? 0),
    source: textOf(fieldOf(reply, "sourceKey")),
    rules,
  };
  const info = { settings, labels: (labels as ByteString[][]).flat(), lastMs: number("lastTimestamp") };
  const reason = whyUnsupported(info);
  return reason === undefined ? info : new Unsupported(reason);
}

function ruleOf(reply: Reply): SeriesRule | undefined {
  const [destination, duration, name, align = 0] = reply as [ByteString, number, string, number?];
  const aggregator = AGGREGATORS.find((each) => each === name.toLowerCase());
  const [durationMs, alignMs] = [Number(duration), Number(align)];
  if (aggregator === undefined || ![durationMs, alignMs].every(Number.isSafeInteger)) return undefined;
  return { destination, aggregator, durationMs, alignMs, sinceMs: 0 };
}

function whyUnsupported({ settings: { rules, source }, labels, lastMs }: SeriesInfo): string | undefined {
  if (!Number.isSafeInteger(lastMs)) return `it has a timestamp after ${Number.MAX_SAFE_INTEGER}`;
  if (rules.length > MAX_RULES) return `it has ${rules.length} rules, and a series may have ${MAX_RULES}`;
  if (rules.length > 0 && source !== undefined)
    return "it is the destination of one rule and the source of another, and Basalt has no such chains";
  if (labels.length > 2 * MAX_LABELS || labels.join("").length > MAX_LABEL_BYTES)
    return `a series may have ${MAX_LABELS} labels, with ${MAX_LABEL_BYTES} bytes in all`;
  return undefined;
}

/** Up to `SAMPLES_A_PAGE` samples from that time on. Undefined if the key is no series. */
export async function samplesFrom(
  connection: RedisConnection,
  name: ByteString,
  fromMs: number,
): Promise<Sample[] | ReplyError | undefined> {
  const reply = await connection.call("TS.RANGE", name, fromMs, "+", "COUNT", SAMPLES_A_PAGE);
  if (reply instanceof ReplyError) return NO_SERIES.test(reply.message) ? undefined : reply;
  const samples = Array.isArray(reply) ? reply.map(sampleOf) : [undefined];
  return samples.every((sample) => sample !== undefined)
    ? samples
    : new Unsupported("the reply to TS.RANGE has a sample that Basalt cannot hold");
}

/** Undefined if the key is no series any more. */
export async function readSeries(
  connection: RedisConnection,
  name: ByteString,
): Promise<(Payload & { readonly lostBuckets: readonly LostBucket[] }) | ReplyError | undefined> {
  const info = await seriesInfo(connection, name);
  if (info === undefined || info instanceof ReplyError) return info;
  const { settings, labels } = info;
  const writer = new SeriesWriter(settings.isCompressed);
  for (let fromMs: number | undefined = 0; fromMs !== undefined;) {
    const page: Awaited<ReturnType<typeof samplesFrom>> = await samplesFrom(connection, name, fromMs);
    if (page === undefined || page instanceof ReplyError) return page;
    // The last sample of a full page may be the newest, which TS.INCRBY still changes. So the next page reads it again.
    fromMs = page.length >= SAMPLES_A_PAGE ? page.pop()!.timeMs : undefined;
    for (const sample of page) writer.add(sample);
  }
  const newestMs = writer.newest?.timeMs;
  const open = await Promise.all(
    settings.rules.map((rule): Promise<ContinuedRule> =>
      newestMs === undefined
        ? Promise.resolve({ rule })
        : continuedRule(connection, name, rule, { newestMs, retentionMs: settings.retentionMs }),
    ),
  );
  return {
    ...writer.finish({ ...settings, rules: open.map(({ rule }) => rule) }, labels),
    lostBuckets: open.flatMap(({ lost }) => lost ?? []),
  };
}

interface ContinuedRule {
  readonly rule: SeriesRule;
  readonly lost?: LostBucket;
}

/**
 * Redis keeps a running total for the open bucket of a rule, while Basalt computes the bucket from its samples. This compares the two.
 *
 * - There is no total if the rule has seen no sample yet. Then Basalt's rule begins after the newest sample, too.
 * - The total may include samples that have expired. No command shows those, so they are lost.
 */
async function continuedRule(
  connection: RedisConnection,
  name: ByteString,
  rule: SeriesRule,
  { newestMs, retentionMs }: { readonly newestMs: number; readonly retentionMs: number },
): Promise<ContinuedRule> {
  const { aggregator, alignMs, destination, durationMs } = rule;
  const replies = await connection.pipeline([
    ["MULTI"],
    ["TS.GET", destination, "LATEST"],
    ["TS.REVRANGE", name, "-", "+", "COUNT", 1, "ALIGN", alignMs, "AGGREGATION", aggregator, durationMs],
    ["EXEC"],
  ]);
  const [latest, buckets] = [replies.at(-1)].flat();
  const startMs = Math.max(0, bucketStart(rule, newestMs));
  const computed = Array.isArray(buckets) ? sampleOf(buckets[0]) : undefined;
  // Old versions lack LATEST and ALIGN.
  if (Array.isArray(latest) && computed !== undefined) {
    const total = sampleOf(latest);
    if (total === undefined || total.timeMs < startMs)
      return { rule: { ...rule, sinceMs: Math.min(newestMs + 1, Number.MAX_SAFE_INTEGER) } };
    if (Math.abs(total.value - computed.value) <= TOLERANCE * Math.abs(total.value)) return { rule };
  }
  if (retentionMs === 0 || startMs >= newestMs - retentionMs) return { rule };
  const error = `the series is copied, but the bucket at ${startMs} of its rule to ${shownName(destination)} will lack the samples that have expired`;
  return { rule, lost: { endMs: bucketStart(rule, newestMs) + durationMs, error } };
}

function sampleOf(reply: Reply | undefined): Sample | undefined {
  if (!Array.isArray(reply) || reply.length !== 2) return undefined;
  const [timeMs, value] = [Number(reply[0]), valueOf(reply[1]!)];
  const isNumber = !Number.isNaN(value) || /nan$/i.test(textOf(reply[1]) ?? "");
  return Number.isSafeInteger(timeMs) && isNumber ? { timeMs, value } : undefined;
}

function valueOf(reply: Reply): number {
  return Number(textOf(reply)?.replace(/inf$/i, "Infinity") ?? reply);
}

function textOf(reply: Reply | undefined): string | undefined {
  return typeof reply === "string" ? reply : undefined;
}
