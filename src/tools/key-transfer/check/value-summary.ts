// Condenses a serialized value, so that two servers' encodings of it can be compared. Sets, hashes and sorted sets have no order
// in a dump, so the hashes of their elements are combined with XOR. That is safe, because their elements are distinct.
import { createHash } from "node:crypto";
import type { Hash } from "node:crypto";
import { seriesIn } from "../../../protocols/redis/index";
import type { SerializedSeries } from "../../../protocols/redis/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  JsonError,
  MAX_DOCUMENT_BYTES,
  Work,
  isContainer,
  openText,
  parseJson,
  withoutPauses,
} from "../../../database/json/index";
import type { Json } from "../../../database/json/index";
import {
  JSON_MODULE,
  PAYLOAD_END_BYTES,
  RdbInput,
  RdbType,
  StreamReader,
  elementPages,
  jsonModuleText,
  kindOf,
  moduleNameAt,
  moduleParts,
  readModuleType,
} from "../../../formats/rdb/index";
import type { KeyRecord } from "../../../formats/rdb/index";
import { deferredField, realField } from "../changes/deferred-expiry";
import { bytesOfString } from "../large-value";
import { isReadableModule } from "../module-types";

const DIGEST_BYTES = 32;
/** A HyperLogLog caches its last count in these bytes, so reading it changes them. */
const HYPERLOGLOG = { magic: "HYLL", cacheStart: 8, cacheEnd: 16 } as const;

export interface ValueSummary {
  /** For the value of a module, the name of its type. */
  readonly kind: string;
  /** Bytes of a string, or elements. */
  readonly size: number;
  readonly content: string;
  /** The times of a hash's fields, the groups of a stream, or the definition of a time series. */
  readonly details: string;
}

/** Fields that have expired by `nowMs` do not count. Undefined for a type that Basalt lacks. Throws the errors of rdb/. */
export function summaryOf(
  { type, payload }: KeyRecord,
  nowMs: number,
  mayBeDeferred: boolean,
): ValueSummary | undefined {
  const input = new RdbInput(payload, 1, payload.length - PAYLOAD_END_BYTES);
  const [kind, series] = [kindOf(type), seriesIn({ type, payload })];
  if (series !== undefined) return seriesSummary(series);
  if (kind === undefined)
    return type === RdbType.module ? moduleSummary(input, moduleNameAt(payload)) : undefined;
  if (kind === "string") return stringSummary(input);
  if (kind === "stream") return streamSummary(input, type);
  if (kind === "list") return listSummary(input, type);
  const [content, details] = [new UnorderedHash(), new UnorderedHash()];
  const width = kind === "hash" ? 2 : 1;
  for (const { strings, scores, expiries } of elementPages(input, type)) {
    for (let at = 0; at * width < strings.length; at++) {
      const name = strings[at * width]!;
      const storedMs = expiries[at] ?? 0;
      const expiryMs = realField(mayBeDeferred ? storedMs : deferredField(storedMs));
      if (expiryMs !== 0 && expiryMs <= nowMs) continue;
      content.add(name, kind === "hash" ? strings[at * width + 1]! : String(scores[at] ?? ""));
      if (expiryMs !== 0) details.add(name, String(expiryMs));
    }
  }
  return { kind, size: content.count, content: content.text, details: details.text };
}

function stringSummary(input: RdbInput): ValueSummary {
  const bytes = bytesOfString(input.blob());
  const { magic, cacheStart, cacheEnd } = HYPERLOGLOG;
  const hash = createHash("sha256");
  if (bytes.toString("latin1", 0, magic.length) !== magic) hash.update(bytes);
  else hash.update(bytes.subarray(0, cacheStart)).update(bytes.subarray(cacheEnd));
  return { kind: "string", size: bytes.length, content: hash.digest("hex"), details: "" };
}

/** Servers write the numbers and escapes of a document in different ways, so its canonical text is compared. */
function moduleSummary(input: RdbInput, kind: string): ValueSummary | undefined {
  const hash = createHash("sha256");
  if (kind === JSON_MODULE.name) {
    const text = bytesOfString(withoutPauses(jsonModuleText(input, MAX_DOCUMENT_BYTES)));
    try {
      hash.update(withSortedMembers(withoutPauses(parseJson(text)).text), "latin1");
    } catch (error) {
      // Basalt has refused this document, so it is reported as missing.
      if (!(error instanceof JsonError)) throw error;
    }
  } else if (isReadableModule(kind)) {
    readModuleType(input);
    for (const [partKind, part] of moduleParts(input)) feed(hash, [String(partKind), part]);
  } else return undefined;
  return { kind, size: 0, content: hash.digest("hex"), details: "" };
}

/** Leaves out the division into chunks, expired samples, and where each rule began, which TS.INFO does not show. */
function seriesSummary(series: SerializedSeries): ValueSummary {
  const [chunks, { rules, ...settings }] = [series.chunks(), series.settings];
  const oldestMs = settings.retentionMs === 0 ? 0 : (chunks.at(-1)?.lastMs ?? 0) - settings.retentionMs;
  const hash = createHash("sha256");
  let size = 0;
  for (const chunk of chunks) {
    const { times, values } = chunk.decode();
    const live = times.flatMap((timeMs, at) => (timeMs < oldestMs ? [] : [`${timeMs} ${values[at]}`]));
    feed(hash, live);
    size += live.length;
  }
  const shownRules = rules.map((rule) => JSON.stringify({ ...rule, sinceMs: 0 })).sort();
  const details = JSON.stringify([settings, series.labels, shownRules]);
  return { kind: "time series", size, content: hash.digest("hex"), details };
}

/** When Redis deletes a member, it moves the last one into the gap. */
function withSortedMembers(value: Json): string {
  if (!isContainer(value)) return value;
  const container = withoutPauses(openText(value, new Work()));
  const members = withoutPauses(container.slice(0, container.length)).map(
    (member) => member.name + withSortedMembers(member.value),
  );
  return `${value[0]}${(container.isObject ? members.sort() : members).join()}${value.at(-1)}`;
}

function listSummary(input: RdbInput, type: number): ValueSummary {
  const hash = createHash("sha256");
  let size = 0;
  for (const { strings } of elementPages(input, type)) {
    feed(hash, strings);
    size += strings.length;
  }
  return { kind: "list", size, content: hash.digest("hex"), details: "" };
}

/**
 * Leaves out what even a replica of Redis need not share with its master: idle consumers, the times and counts of deliveries, and
 * pending entries that were deleted. Redis 8.8 does not pass XDELEX … DELREF on for those, and nobody can claim them.
 */
function streamSummary(input: RdbInput, type: number): ValueSummary {
  const again = new StreamReader(new RdbInput(input.bytes, input.at, input.end), type);
  const reader = new StreamReader(input, type);
  const [hash, details] = [createHash("sha256"), new UnorderedHash()];
  for (const entries of reader.entries()) {
    for (const { id, fields } of entries) feed(hash, [id, String(fields.length), ...fields]);
  }
  const { length, lastId } = reader.state();
  /** For each pending entry, its groups and consumers. */
  const owners = new Map<ByteString, ByteString[][]>();
  for (const group of reader.groups(Infinity)) {
    if (group === undefined) continue;
    details.add(group.name, group.lastId);
    for (const { id, consumer } of group.pending) {
      owners.set(id, [...(owners.get(id) ?? []), [group.name, group.consumers[consumer]!.name]]);
    }
  }
  for (const entries of owners.size === 0 ? [] : again.entries()) {
    for (const { id } of entries) owners.get(id)?.forEach((owner) => details.add(id, ...owner));
  }
  return { kind: "stream", size: length, content: feed(hash, [lastId]).digest("hex"), details: details.text };
}

function feed(hash: Hash, texts: readonly ByteString[]): Hash {
  return hash.update(texts.map((text) => `${text.length}:${text}`).join(""), "latin1");
}

class UnorderedHash {
  private readonly sum = Buffer.alloc(DIGEST_BYTES);
  count = 0;

  add(...texts: readonly ByteString[]): void {
    const digest = feed(createHash("sha256"), texts).digest();
    for (let at = 0; at < DIGEST_BYTES; at++) this.sum[at]! ^= digest[at]!;
    this.count++;
  }

  get text(): string {
    return this.sum.toString("hex");
  }
}
