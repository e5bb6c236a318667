// Copies short runs of bytes between Buffers and ByteStrings, faster than Buffer's own methods.
//
// Buffer's methods cost about 40 ns per call, whatever the length. A loop costs 1–2 ns per byte, and one
// `String.fromCharCode` with all bytes as arguments about 1 ns per byte. So short runs avoid the call, and long ones
// use it. Most command names, options and keys are short. Each threshold below was measured
// (perf-reports/sockets.md).
import type { ByteString } from "./bytes";

/** Up to this length, `textOf` builds the string from single bytes. */
const BUILT_TEXT_BYTES = 16;
/** Up to this length, `writeText` uses a loop. */
const LOOP_TEXT_BYTES = 16;
/** Up to this length, `copyBytes` uses a loop. */
const LOOP_COPY_BYTES = 40;
/** Up to this length, `copyWords` uses a loop. */
const WORD_COPY_BYTES = 256;
const VIEWED_MAX_BYTES = 64 * 1024;

/**
 * Buffer's latin1 methods. They skip the choice of an encoding that `toString` makes. Node has
 * them, but its types omit them.
 */
interface Latin1 {
  latin1Slice(start: number, end: number): string;
  latin1Write(text: string, at: number, length: number): number;
}

const charOf = String.fromCharCode;

/** Copies `length` bytes from `source` at `start` to `target` at `at`. Does not check bounds. */
export function copyBytes(source: Buffer, start: number, length: number, target: Buffer, at: number): void {
  if (length > LOOP_COPY_BYTES) {
    setBytes(source, start, length, target, at);
  } else {
    for (let i = 0; i < length; i++) target[at + i] = source[start + i]!;
  }
}

/** `Buffer.copy` does the same, after many checks of its arguments. */
function setBytes(source: Buffer, start: number, length: number, target: Buffer, at: number): void {
  target.set(new Uint8Array(source.buffer, source.byteOffset + start, length), at);
}

/** A Buffer and a DataView of the same bytes, for `copyWords`. */
export interface ViewedBytes {
  readonly bytes: Buffer;
  readonly view: DataView;
}

/**
 * Does the same as `copyBytes`, but for buffers with a DataView. It copies four bytes per step. Unlike `Buffer.copy`,
 * it allocates nothing, and it is as fast up to about 150 bytes (perf-reports/sockets.md).
 */
export function copyWords(
  source: ViewedBytes,
  start: number,
  length: number,
  target: ViewedBytes,
  at: number,
): void {
  if (length > WORD_COPY_BYTES) {
    setBytes(source.bytes, start, length, target.bytes, at);
    return;
  }
  const from = source.view;
  const to = target.view;
  let done = 0;
  for (; done + 4 <= length; done += 4) to.setInt32(at + done, from.getInt32(start + done, true), true);
  for (; done < length; done++) to.setUint8(at + done, from.getUint8(start + done));
}

/** `copyWords` for buffers without a DataView. It pays if many calls in a row read one buffer, as the commands of a turn do. */
export class WordCopier {
  /** The last buffer that was read. It is kept alive, so it must be small. */
  private viewed: ViewedBytes | undefined;

  copy(source: Buffer, start: number, length: number, target: ViewedBytes, at: number): void {
    if (source !== this.viewed?.bytes) {
      if (length <= LOOP_COPY_BYTES || length > WORD_COPY_BYTES || source.length > VIEWED_MAX_BYTES) {
        return copyBytes(source, start, length, target.bytes, at);
      }
      this.viewed = { bytes: source, view: new DataView(source.buffer, source.byteOffset, source.length) };
    }
    copyWords(this.viewed, start, length, target, at);
  }
}

/** Writes the bytes of `text` to `target` at `at`, as far as they fit. */
export function writeText(text: ByteString, target: Buffer, at: number): void {
  const length = text.length;
  if (length > LOOP_TEXT_BYTES) {
    // Too great a length would throw.
    (target as Buffer & Latin1).latin1Write(text, at, Math.min(length, target.length - at));
  } else {
    for (let i = 0; i < length; i++) target[at + i] = text.charCodeAt(i);
  }
}

/** The bytes [start, end) of `buffer` as a ByteString. Does not check bounds. */
export function textOf(buffer: Buffer, start: number, end: number): ByteString {
  const length = end - start;
  return length > BUILT_TEXT_BYTES
    ? (buffer as Buffer & Latin1).latin1Slice(start, end)
    : length > 8
      ? mediumText(buffer, start, length)
      : shortText(buffer, start, length);
}

function shortText(b: Buffer, s: number, length: number): ByteString {
  switch (length) {
    case 0:
      return "";
    case 1:
      return charOf(b[s]!);
    case 2:
      return charOf(b[s]!, b[s + 1]!);
    case 3:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!);
    case 4:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!);
    case 5:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!);
    case 6:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!);
    case 7:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!);
    default:
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!);
  }
}

function mediumText(b: Buffer, s: number, length: number): ByteString {
  switch (length) {
    case 9:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!);
    case 10:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!);
    case 11:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!);
    case 12:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!, b[s + 11]!);
    case 13:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!, b[s + 11]!, b[s + 12]!);
    case 14:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!, b[s + 11]!, b[s + 12]!, b[s + 13]!);
    case 15:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!, b[s + 11]!, b[s + 12]!, b[s + 13]!, b[s + 14]!);
    default:
      // prettier-ignore
      return charOf(b[s]!, b[s + 1]!, b[s + 2]!, b[s + 3]!, b[s + 4]!, b[s + 5]!, b[s + 6]!, b[s + 7]!,
        b[s + 8]!, b[s + 9]!, b[s + 10]!, b[s + 11]!, b[s + 12]!, b[s + 13]!, b[s + 14]!, b[s + 15]!);
  }
}
