// A time series, as its header describes it. The newest samples are its *tail*, and lie in the header. So most additions write one short row.
//
//   sealed chunks, each under its last time      the open chunk, under a fixed key      the tail
//   [ 1,024 samples ] [ 1,024 samples ]          [ up to 1,024 ]                        [ 1 to 32 ]
//
// Only a series without samples has an empty tail. src/storage/engine/README.md, "Time series", has the format.
import {
  AGGREGATORS,
  ByteReader,
  CHUNK_SIZES,
  DUPLICATE_POLICIES,
  MAX_RULES,
  bytesOf,
} from "../../../../base/primitives/index";
import type { Aggregator, ByteString, DuplicatePolicy } from "../../../../base/primitives/index";
import type { Reader, Session } from "../../../../database/kv/index";
import { ValueEncoding, ValueType, corruptRow, packString } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import type { RestoredValue } from "../types/type-definition";
import type { Grid } from "./buckets";
import { MAX_ENCODED_SAMPLES, doubleText, readDouble, varintText } from "./sample-codec";
import type { Sample } from "./sample-codec";
import { Tail } from "./tail";

export interface Rule extends Grid {
  readonly destination: ByteString;
  readonly aggregator: Aggregator;
  /** The series had earlier samples when the rule was created. In the bucket of this time, they are left out. */
  readonly sinceMs: number;
}

export interface Settings {
  /** 0 keeps samples for ever. */
  readonly retentionMs: number;
  readonly chunkSize: number;
  readonly isCompressed: boolean;
  readonly policy: DuplicatePolicy;
  /** With the policy "last", a sample within both distances from the newest one is dropped. */
  readonly ignoredMs: number;
  readonly ignoredDifference: number;
  /** A rule counts only while its two series name each other (rules.ts). */
  readonly source: ByteString | undefined;
  readonly rules: readonly Rule[];
}

/** As in Redis, before the parameters `ts-*` change them. */
export const DEFAULT_SETTINGS: Settings = {
  retentionMs: 0,
  chunkSize: 4096,
  isCompressed: true,
  policy: "block",
  ignoredMs: 0,
  ignoredDifference: 0,
  source: undefined,
  rules: [],
};

const FORMAT = 1;
const Flag = { plain: 1, hasSource: 2, ignores: 4 } as const;
/** A chunk has a sample for each of this many bytes of its size. */
const SAMPLE_BYTES = { compressed: 4, plain: 16 } as const;

type Identity = Pick<ValueHeader, "expiryMs" | "versionMs" | "versionCounter">;

/** The part of a series that lies in its header. */
interface Content {
  readonly settings: Settings;
  readonly tail: Tail;
  /** All stored samples, also those that have expired. */
  readonly count: number;
  readonly chunkCount: number;
  readonly chunkBytes: number;
}

export class Series implements Content {
  count = 0;
  chunkCount = 0;
  chunkBytes = 0;
  private knownPrefix: ByteString | undefined = undefined;

  constructor(
    readonly reader: Reader,
    readonly database: number,
    readonly key: ByteString,
    private readonly identity: Identity,
    public settings: Settings,
    public tail = new Tail(),
  ) {}

  static of(reader: Reader, { database, key, header }: StoredValue): Series {
    const { expiryMs, versionMs, versionCounter } = header;
    const content = contentOf(header);
    const series = new Series(
      reader,
      database,
      key,
      { expiryMs, versionMs, versionCounter },
      content.settings,
      content.tail,
    );
    series.count = content.count;
    series.chunkCount = content.chunkCount;
    series.chunkBytes = content.chunkBytes;
    return series;
  }

  /** Begins the keys of its rows. */
  get prefix(): ByteString {
    this.knownPrefix ??= elementsOf(this.database, this.key, this.identity);
    return this.knownPrefix;
  }

  get newest(): Sample | undefined {
    return this.tail.newest;
  }

  /** Earlier samples have expired. They may still be stored. */
  get oldestLiveMs(): number {
    const { retentionMs } = this.settings;
    return retentionMs === 0 ? 0 : Math.max(0, (this.newest?.timeMs ?? 0) - retentionMs);
  }

  get samplesPerChunk(): number {
    const { chunkSize, isCompressed } = this.settings;
    const sampleBytes = isCompressed ? SAMPLE_BYTES.compressed : SAMPLE_BYTES.plain;
    return Math.min(MAX_ENCODED_SAMPLES, Math.floor(chunkSize / sampleBytes));
  }

  save(session: Session): void {
    const { type, encoding, length, rest } = headOfSeries(this);
    const { expiryMs, versionMs, versionCounter } = this.identity;
    session.putHeader(this.database, this.key, {
      type,
      encoding,
      expiryMs,
      versionMs,
      versionCounter,
      length,
      rest,
    });
  }
}

export function headOfSeries({ chunkBytes, chunkCount, count, settings, tail }: Content): RestoredValue {
  const counts = varintText(chunkCount) + varintText(chunkBytes);
  const rest = encodeSettings(settings) + counts + tail.encoded;
  return { type: ValueType.timeSeries, encoding: ValueEncoding.elements, length: count, rest };
}

/** Throws BasaltError CORRUPT_ROW. */
export function contentOf({ length, rest }: ValueHeader): Content {
  const input = new ByteReader(bytesOf(rest));
  const settings = readSettings(input, rest);
  const chunkCount = input.varint();
  const chunkBytes = input.varint();
  const tail = Tail.read(input, rest);
  if (input.failed) throw corruptRow("the header of a time series");
  return { settings, tail, count: length, chunkCount, chunkBytes };
}

export function encodeSettings(settings: Settings): ByteString {
  const { chunkSize, ignoredDifference, ignoredMs, isCompressed, policy, retentionMs, rules, source } =
    settings;
  const ignores = ignoredMs !== 0 || ignoredDifference !== 0;
  const flags =
    (isCompressed ? 0 : Flag.plain) |
    (source === undefined ? 0 : Flag.hasSource) |
    (ignores ? Flag.ignores : 0);
  let text = String.fromCharCode(FORMAT, flags, DUPLICATE_POLICIES.indexOf(policy), rules.length);
  text += varintText(retentionMs) + varintText(chunkSize);
  if (ignores) text += varintText(ignoredMs) + doubleText(ignoredDifference);
  if (source !== undefined) text += packString(source);
  for (const { aggregator, alignMs, destination, durationMs, sinceMs } of rules) {
    const numbers = [AGGREGATORS.indexOf(aggregator), durationMs, alignMs, sinceMs];
    text += packString(destination) + numbers.map(varintText).join("");
  }
  return text;
}

/** `input` reads the bytes of `text`. Settings that no command could have made set `input.failed`. */
export function readSettings(input: ByteReader, text: ByteString): Settings {
  const isKnown = input.u8() === FORMAT;
  const flags = input.varint(Flag.plain | Flag.hasSource | Flag.ignores);
  const policy = DUPLICATE_POLICIES[input.varint(DUPLICATE_POLICIES.length - 1)]!;
  const ruleCount = input.varint(MAX_RULES);
  const retentionMs = input.varint();
  const chunkSize = input.varint(CHUNK_SIZES.most);
  const ignoredMs = flags & Flag.ignores ? input.varint() : 0;
  const ignoredDifference = flags & Flag.ignores ? readDouble(input) : 0;
  const source = flags & Flag.hasSource ? readName(input, text) : undefined;
  const rules: Rule[] = [];
  while (rules.length < ruleCount) {
    const destination = readName(input, text);
    const aggregator = AGGREGATORS[input.varint(AGGREGATORS.length - 1)]!;
    const durationMs = input.varint();
    rules.push({ destination, aggregator, durationMs, alignMs: input.varint(), sinceMs: input.varint() });
    input.failed ||= durationMs === 0;
  }
  input.failed ||= !isKnown || chunkSize < CHUNK_SIZES.least;
  const isCompressed = (flags & Flag.plain) === 0;
  return { retentionMs, chunkSize, isCompressed, policy, ignoredMs, ignoredDifference, source, rules };
}

function readName(input: ByteReader, text: ByteString): ByteString {
  return text.slice(input.skip(input.varint()), input.at);
}
