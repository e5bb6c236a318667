// Rows travel as lines of JSON, so that only threads parse many of them.

import { BasaltError, bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { decodeJson, encodeJson } from "../language/values";
import type { Row, Value } from "../language/values";
import { refusal, tooMuchMemory } from "../language/words";

/** For the rows that are sorted, and for groups. */
export const MAX_ROWS = 1_000_000;
export const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
const PART_BYTES = 64 * 1024;

export function tooLarge(): BasaltError {
  return refusal(
    `The result exceeds ${MAX_ROWS} rows or ${MAX_ANSWER_BYTES} bytes. Narrow the query, or add LIMIT`,
  );
}

/** Whether a query has failed for its size. It may succeed in smaller parts. */
export function isTooLarge(error: unknown): boolean {
  return (
    error instanceof BasaltError && [tooLarge().message, tooMuchMemory().message].includes(error.message)
  );
}

export function toLines(items: Iterable<unknown>): Buffer {
  const parts: Buffer[] = [];
  let [text, bytes] = ["", 0];
  for (const item of items) {
    text += `${encodeJson(item instanceof Map ? [...item] : item)}\n`;
    if (bytes + text.length > MAX_ANSWER_BYTES) throw tooLarge();
    // A string of many pieces takes several times their memory.
    if (text.length < PART_BYTES) continue;
    parts.push(bytesOf(text));
    bytes += text.length;
    text = "";
  }
  return parts.length === 0 ? bytesOf(text) : Buffer.concat([...parts, bytesOf(text)]);
}

export function* linesIn(bytes: Uint8Array): Generator {
  const lines = bufferOf(bytes);
  for (let start = 0, end = lines.indexOf(10); end >= 0; start = end + 1, end = lines.indexOf(10, start))
    yield decodeJson(lines.toString("latin1", start, end));
}

export function* rowsIn(parts: readonly Uint8Array[]): Generator<Row> {
  for (const part of parts)
    for (const entries of linesIn(part)) yield new Map(entries as [ByteString, Value][]);
}

export function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** The offset after this many lines from `from` on, or after all of them. */
export function endOfLines(lines: Uint8Array, from: number, count: number): number {
  let end = from;
  for (let passed = 0; passed < count && end < lines.length; passed++) end = lines.indexOf(10, end) + 1;
  return end;
}

/** It stops counting at `most`. */
export function countOfLines(lines: Uint8Array, most = Infinity): number {
  let count = 0;
  for (let end = 0; count < most && end < lines.length; count++) end = lines.indexOf(10, end) + 1;
  return count;
}
