// Writes samples and labels in the forms of RESP2 and RESP3.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { formatFloat } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { isPauseDue } from "../many-arguments";
import type { RowVisitor } from "./range-reads";
import type { Sample } from "./sample-codec";

/** Up to this many numbers wait in memory until their rows are counted. */
const MAX_KEPT_NUMBERS = 128 * 1024;

export function writeRow(reply: ReplyWriter, timeMs: number, values: readonly number[]): void {
  reply.array(1 + values.length);
  reply.integer(timeMs);
  for (const value of values) {
    if (reply.protocol === 3) reply.double(value);
    else reply.simple(Number.isNaN(value) ? "NaN" : formatFloat(value));
  }
}

export function writeSampleOrNothing(reply: ReplyWriter, sample: Sample | undefined): void {
  if (sample === undefined) reply.array(0);
  else writeRow(reply, sample.timeMs, [sample.value]);
}

/** The reply begins with the number of rows. If they are too many to keep, they are counted first, and then read again. Returns that number. */
export function* writeRows(reply: ReplyWriter, read: (visit: RowVisitor) => Steps): Steps<number> {
  const kept: number[] = [];
  let count = 0;
  yield* read((timeMs, values) => {
    count++;
    if (kept.length >= MAX_KEPT_NUMBERS) return;
    kept.push(timeMs);
    for (const value of values) kept.push(value);
  });
  reply.array(count);
  if (kept.length >= MAX_KEPT_NUMBERS) {
    yield* read((timeMs, values) => writeRow(reply, timeMs, values));
    return count;
  }
  for (let row = 0, width = kept.length / count; row < count; row++) {
    writeRow(reply, kept[row * width]!, kept.slice(row * width + 1, (row + 1) * width));
    if (isPauseDue(row)) yield "pause";
  }
  return count;
}

/** A map in RESP3, and an array of pairs in RESP2. */
export function writeLabels(
  reply: ReplyWriter,
  labels: readonly (readonly [ByteString, ByteString | undefined])[],
): void {
  if (reply.protocol === 3) reply.map(labels.length);
  else reply.array(labels.length);
  for (const [name, value] of labels) {
    if (reply.protocol === 2) reply.array(2);
    reply.bulk(name);
    if (value === undefined) reply.null();
    else reply.bulk(value);
  }
}
