// Parses times and values, and the options with which a series is created or changed. Bad input throws a `refusal`.
import { AGGREGATORS, CHUNK_SIZES, DUPLICATE_POLICIES } from "../../../../base/primitives/index";
import type { Aggregator, ByteString, DuplicatePolicy } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import { packStrings } from "../../../../storage/engine/index";
import { MAX_TIME_MS } from "./chunk-cursor";
import { seriesError } from "./lookups";
import type { Settings } from "./series";

/** Each label has a row in the index, whose key holds its name, its value and the key of the series. */
export const MAX_LABELS = 1000;
export const MAX_LABEL_BYTES = 64 * 1024;
/** No word of an option is longer. */
const MAX_WORD_BYTES = 32;
const MAX_LONG = 2n ** 63n - 1n;

export interface Options {
  readonly settings: { -readonly [Name in keyof Settings]?: Settings[Name] };
  /** Names and values as packed strings. */
  labels?: ByteString;
  onDuplicate?: DuplicatePolicy;
  /** The position of the argument of TIMESTAMP. */
  timeAt?: number;
}

export const ALTER_OPTIONS = ["RETENTION", "CHUNK_SIZE", "DUPLICATE_POLICY", "IGNORE", "LABELS"];
export const CREATE_OPTIONS = [...ALTER_OPTIONS, "ENCODING", "COMPRESSED", "UNCOMPRESSED"];

/** In upper case. Empty after the last argument, and for one that is too long to be a word. */
export function wordAt(args: Arguments, at: number): string {
  return at < args.count && args.length(at) <= MAX_WORD_BYTES ? args.string(at).toUpperCase() : "";
}

/** A 64-bit integer of at least `least`. `name` is how an error calls it. */
export function longAt(args: Arguments, at: number, name: string, least = 0): bigint {
  const integer = at < args.count ? args.bigInteger(at) : undefined;
  if (integer === undefined || integer < least)
    throw seriesError(`invalid ${name}, must be an integer from ${least} to ${MAX_LONG}`);
  return integer;
}

/** A duration beyond the last timestamp has the same effect as that one. */
function durationAt(args: Arguments, at: number, name: string): number {
  return Math.min(MAX_TIME_MS, Number(longAt(args, at, name)));
}

/** The time of a new sample. */
export function timeAt(args: Arguments, at: number, nowMs: number): number {
  const timeMs = args.is(at, "*") ? nowMs : args.safeInteger(at);
  if (timeMs === undefined || timeMs < 0)
    throw seriesError(`invalid timestamp, must be an integer from 0 to ${MAX_TIME_MS}`);
  return timeMs;
}

/** The range in the arguments `at` and the next one. Clients send the highest integer of 64 bits for "no end". */
export function rangeAt(args: Arguments, at: number): readonly [fromMs: number, toMs: number] {
  const boundAt = (position: number): number =>
    args.is(position, "-")
      ? 0
      : args.is(position, "+")
        ? MAX_TIME_MS
        : Number(longAt(args, position, "timestamp"));
  return [Math.min(MAX_TIME_MS + 1, boundAt(at)), Math.min(MAX_TIME_MS, boundAt(at + 1))];
}

/** The value of a sample: a finite number, or NaN. */
export function valueAt(args: Arguments, at: number): number {
  const value = args.safeInteger(at) ?? args.float(at);
  if (value !== undefined && Number.isFinite(value)) return value;
  if (/^[+-]?NAN$/.test(wordAt(args, at))) return NaN;
  throw seriesError("invalid value");
}

export function aggregatorOf(name: string): Aggregator {
  const aggregator = AGGREGATORS.find((each) => each === name.toLowerCase());
  if (aggregator === undefined) throw seriesError("Unknown aggregation type");
  return aggregator;
}

export function unknownOption(args: Arguments, at: number): Error {
  return seriesError(
    `unknown option '${args.buffer.toString("latin1", args.start(at), Math.min(args.end(at), args.start(at) + MAX_WORD_BYTES))}'`,
  );
}

/** The options from argument `first` on. Each must be one of the `known` words. */
export function optionsOf(args: Arguments, first: number, known: readonly string[]): Options {
  const options: Options = { settings: {} };
  const { settings } = options;
  for (let at = first; at < args.count; at++) {
    const word = wordAt(args, at);
    if (!known.includes(word)) throw unknownOption(args, at);
    if (word === "RETENTION") settings.retentionMs = durationAt(args, ++at, word);
    else if (word === "CHUNK_SIZE") settings.chunkSize = chunkSizeAt(args, ++at);
    else if (word === "DUPLICATE_POLICY") settings.policy = policyAt(args, ++at);
    else if (word === "ON_DUPLICATE") options.onDuplicate = policyAt(args, ++at);
    else if (word === "TIMESTAMP") options.timeAt = ++at;
    else if (word === "LABELS") at = readLabels(args, at + 1, known, options) - 1;
    else if (word === "IGNORE") {
      settings.ignoredMs = durationAt(args, ++at, word);
      settings.ignoredDifference = (++at < args.count ? args.float(at) : undefined) ?? -1;
      if (settings.ignoredDifference < 0) throw seriesError("IGNORE needs two numbers that are not negative");
    } else {
      const encoding = word === "ENCODING" ? wordAt(args, ++at) : word;
      if (encoding !== "COMPRESSED" && encoding !== "UNCOMPRESSED")
        throw seriesError("unknown ENCODING parameter");
      settings.isCompressed = encoding === "COMPRESSED";
    }
  }
  if (options.timeAt === args.count) throw seriesError("invalid timestamp");
  return options;
}

function chunkSizeAt(args: Arguments, at: number): number {
  const { least, most, step } = CHUNK_SIZES;
  const size = (at < args.count ? args.safeInteger(at) : undefined) ?? 0;
  if (size < least || size > most || size % step !== 0)
    throw seriesError(`CHUNK_SIZE value must be a multiple of ${step} in the range [${least} .. ${most}]`);
  return size;
}

function policyAt(args: Arguments, at: number): DuplicatePolicy {
  const word = wordAt(args, at).toLowerCase();
  const policy = DUPLICATE_POLICIES.find((each) => each === word);
  if (policy === undefined) throw seriesError("Unknown DUPLICATE_POLICY");
  return policy;
}

/** Returns the position after the labels. Some clients send further options there, always in upper case. */
function readLabels(args: Arguments, first: number, known: readonly string[], options: Options): number {
  const labels = new Map<ByteString, ByteString>();
  let at = first;
  for (let bytes = 0; at < args.count && !known.some((word) => args.is(at, word)); at += 2) {
    if (at + 1 === args.count || args.length(at) === 0 || args.length(at + 1) === 0)
      throw seriesError("Couldn't parse LABELS: each needs a name and a value");
    bytes += args.length(at) + args.length(at + 1);
    if (bytes > MAX_LABEL_BYTES || at - first >= 2 * MAX_LABELS)
      throw seriesError(`a series may have ${MAX_LABELS} labels, with ${MAX_LABEL_BYTES} bytes in all`);
    labels.set(args.string(at), args.string(at + 1));
  }
  options.labels = packStrings([...labels].flat());
  return at;
}
