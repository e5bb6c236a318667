// MEMORY USAGE: the approximate size of a value's rows in storage, before compression. It counts the header and the
// elements, each with its whole key. Of a large value, the rows of SAMPLES elements are measured (default 5, 0 for all), and their
// average stands for the others. The hot rows and RocksDB's own overhead are not counted.
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { eachPage, loaded } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  HEADER_KEY_PREFIX_BYTES,
  companionOf,
  fieldTimesOf,
  hasElementRows,
  hasFieldTimes,
  valueHeaderLength,
} from "../../../../storage/engine/index";
import { ERR_NOT_INTEGER, ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { placeOfKey } from "../lookup";
import { elementsOf } from "../strings/string-values";
import type { RowKind } from "../types/stored-value";
import { definitionOf } from "../types/value-types";

const DEFAULT_SAMPLES = 5;
/** More samples are scanned in pages, because each may have 16 MiB. */
const FEW_SAMPLES = 16;
const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024 } as const;

/** The number of rows to measure, or the error to reply with. */
function samplesOf(args: Arguments): number | string {
  let samples = DEFAULT_SAMPLES;
  for (let i = 3; i < args.count; i += 2) {
    if (!args.isWord(i, "SAMPLES") || i + 1 === args.count) return ERR_SYNTAX;
    const wanted = args.safeInteger(i + 1) ?? args.bigInteger(i + 1);
    if (wanted === undefined) return ERR_NOT_INTEGER;
    if (wanted < 0) return ERR_SYNTAX;
    samples = wanted === 0 ? Infinity : Number(wanted);
  }
  return samples;
}

/** The bytes of all rows of a kind. If there are more than `samples`, they are estimated. `elements` begins all keys. */
function* bytesOfRows(
  reader: Reader,
  elements: ByteString,
  { prefix: kind, count, estimate }: RowKind,
  samples: number,
): Steps<number> {
  if (estimate !== undefined && samples <= FEW_SAMPLES) {
    const estimated = yield* loaded(() => estimate(samples));
    if (estimated !== undefined) return Math.round(estimated);
  }
  const prefix = elements + kind;
  const limits = { ...PAGE, maxRows: Math.min(PAGE.maxRows, samples) };
  let [seen, bytes, sawAll] = [0, 0, false];
  yield* eachPage(reader, prefix, prefixEnd(prefix)!, limits, ({ keys, values, next }) => {
    seen += keys.length;
    for (const key of keys) bytes += key.length;
    for (const value of values) bytes += value.length;
    sawAll = next === undefined;
    return seen < samples;
  });
  return sawAll || seen === 0 ? bytes : Math.round((bytes / seen) * count);
}

export function* usage(context: DataContext): Steps {
  const { args, reader, reply } = context;
  const samples = samplesOf(args);
  if (typeof samples === "string") return reply.error(samples);
  const { database, key, header } = yield* loaded(() => placeOfKey(context, 2));
  if (header === null) return reply.null();
  const { expiryMs, length, rest } = header;
  let total = HEADER_KEY_PREFIX_BYTES + key.length + valueHeaderLength(expiryMs, length) + rest.length;
  const kinds = hasElementRows(header)
    ? definitionOf(header).rowKinds(reader, { database, key, header })
    : [];
  if (kinds.some(({ count }) => Math.min(count, samples) > PAGE.maxRows)) yield "long";
  const elements = elementsOf(database, key, header);
  for (const kind of kinds) total += yield* bytesOfRows(reader, elements, kind, samples);
  if (hasElementRows(header) && hasFieldTimes(header)) {
    const times = { prefix: "", count: 2 * fieldTimesOf(header).count };
    total += yield* bytesOfRows(reader, companionOf(elements), times, samples);
  }
  reply.integer(total);
}
