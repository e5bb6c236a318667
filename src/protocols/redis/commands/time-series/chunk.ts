// A chunk is a row with consecutive samples of a series. It begins with their summary, so that an aggregation decodes only the chunks that
// the edge of a bucket cuts.
import { ByteReader, bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { corruptRow } from "../../../../storage/engine/index";
import {
  MAX_ENCODED_SAMPLES,
  doubleText,
  encodeSamples,
  readDouble,
  readSamples,
  varintText,
} from "./sample-codec";
import type { Samples } from "./sample-codec";

/** Three varints and five doubles. */
const MAX_SUMMARY_BYTES = 64;

/** If a value is NaN, so are the sum, the minimum and the maximum. */
export interface Summary {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly sum: number;
  readonly min: number;
  readonly max: number;
  readonly first: number;
  readonly last: number;
}

export interface Chunk extends Summary {
  /** Undefined for the samples in the header. */
  readonly row: { readonly key: ByteString; readonly value: ByteString } | undefined;
  /** The caller may change the result. */
  decode(): Samples;
}

/** There is at least one sample. */
function summaryOf({ times, values }: Samples): Summary {
  let [sum, min, max] = [0, Infinity, -Infinity];
  for (const value of values) {
    sum += value;
    min = Math.min(min, value);
    max = Math.max(max, value);
  }
  const last = times.length - 1;
  return {
    count: last + 1,
    firstMs: times[0]!,
    lastMs: times[last]!,
    sum,
    min,
    max,
    first: values[0]!,
    last: values[last]!,
  };
}

export function encodeChunk(samples: Samples, isCompressed: boolean): ByteString {
  const { count, firstMs, lastMs, sum, min, max, first, last } = summaryOf(samples);
  const head = [count, firstMs, lastMs - firstMs].map(varintText).join("");
  return head + [sum, min, max, first, last].map(doubleText).join("") + encodeSamples(samples, isCompressed);
}

/** It and its `decode` throw BasaltError CORRUPT_ROW. */
export function chunkOfRow(key: ByteString, value: ByteString): Chunk {
  const input = new ByteReader(bytesOf(value.slice(0, MAX_SUMMARY_BYTES)));
  const count = input.varint(MAX_ENCODED_SAMPLES);
  const firstMs = input.varint();
  const lastMs = firstMs + input.varint();
  const [sum, min, max] = [readDouble(input), readDouble(input), readDouble(input)];
  const [first, last] = [readDouble(input), readDouble(input)];
  const { at } = input;
  if (input.failed || count === 0) throw corruptRow("the summary of a chunk");
  const decode = (): Samples => {
    const rest = new ByteReader(bytesOf(value.slice(at)));
    const samples = readSamples(rest, count);
    if (rest.failed || rest.remaining > 0 || samples.times[count - 1] !== lastMs)
      throw corruptRow("the samples of a chunk");
    return samples;
  };
  return { count, firstMs, lastMs, sum, min, max, first, last, row: { key, value }, decode };
}

export function chunkOfTail(tail: Samples): Chunk {
  const { count, firstMs, lastMs, sum, min, max, first, last } = summaryOf(tail);
  const decode = (): Samples => sliceOf(tail, 0, count);
  return { count, firstMs, lastMs, sum, min, max, first, last, row: undefined, decode };
}

export function sliceOf({ times, values }: Samples, from: number, to: number): Samples {
  return { times: times.slice(from, to), values: values.slice(from, to) };
}

/** The position of the first sample at or after this time. */
export function positionOf({ times }: Samples, timeMs: number): number {
  let from = 0;
  for (let to = times.length; from < to;) {
    const middle = (from + to) >>> 1;
    if (times[middle]! < timeMs) from = middle + 1;
    else to = middle;
  }
  return from;
}

/** For samples that come from outside. */
export function areInOrder({ times }: Samples, afterMs = -1): boolean {
  return times.every((timeMs, at) => Number.isSafeInteger(timeMs) && timeMs > (times[at - 1] ?? afterMs));
}
