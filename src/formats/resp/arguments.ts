// One parsed command: a buffer, and the start and end of each argument in it.
//
// Each parser has one `Arguments` object and reuses it, so its offsets are valid until the next call of the parser's
// `next()`. Use `detach` to keep a command for longer. The bytes themselves never change, so a caller may also keep
// `(buffer, start, end)`. That keeps the whole buffer alive, which is usually a socket chunk.
//
// Indices are not checked against `count`. Check the number of arguments first.
import { copyBytes, textOf } from "../../base/primitives/index";
import type { ByteString, RecentTexts } from "../../base/primitives/index";
import { floatOf } from "./float-text";
import { bigIntegerOf, safeIntegerOf } from "./integer-text";

/** Room for 8 arguments. V8 stores a typed array of 64 bytes inside its own heap, without a separate allocation. */
const INITIAL_OFFSETS = 16;
/** An idle connection keeps at most this many offsets: 64 arguments. */
const RETAINED_OFFSETS = 128;

export const NO_BYTES: Buffer = Buffer.alloc(0);

export class Arguments {
  /** The buffer that contains all arguments. Read only. */
  buffer: Buffer = NO_BYTES;
  /** The number of arguments, including the command's name. */
  count = 0;
  /** For a `buffer` that stays, and in which the same words come again and again, as in the calls of scripts. */
  recentTexts: RecentTexts | undefined = undefined;

  constructor(
    /** Start and end of each argument: [start0, end0, start1, end1, …]. Only the parser may use this. */
    public offsets: Int32Array = new Int32Array(INITIAL_OFFSETS),
  ) {}

  start(index: number): number {
    return this.offsets[index << 1]!;
  }

  end(index: number): number {
    return this.offsets[(index << 1) + 1]!;
  }

  length(index: number): number {
    return this.offsets[(index << 1) + 1]! - this.offsets[index << 1]!;
  }

  string(index: number): ByteString {
    const { buffer, offsets, recentTexts } = this;
    const start = offsets[index << 1]!;
    const end = offsets[(index << 1) + 1]!;
    return recentTexts === undefined ? textOf(buffer, start, end) : recentTexts.of(start, end);
  }

  /** Copies an argument to `target` at `at`, where there must be room, and returns the offset after it. */
  copy(index: number, target: Buffer, at: number): number {
    const start = this.offsets[index << 1]!;
    const length = this.offsets[(index << 1) + 1]! - start;
    copyBytes(this.buffer, start, length, target, at);
    return at + length;
  }

  /** Whether an argument has exactly these bytes. Creates no string. */
  is(index: number, text: ByteString): boolean {
    if (this.length(index) !== text.length) return false;
    const { buffer } = this;
    const start = this.start(index);
    for (let i = 0; i < text.length; i++) if (buffer[start + i] !== text.charCodeAt(i)) return false;
    return true;
  }

  /** Whether an argument equals `word`, ignoring the case of ASCII letters. `word` must be in upper case. */
  isWord(index: number, word: ByteString): boolean {
    const start = this.offsets[index << 1]!;
    const length = word.length;
    if (this.offsets[(index << 1) + 1]! - start !== length) return false;
    const source = this.buffer;
    for (let i = 0; i < length; i++) {
      let byte = source[start + i]!;
      if (byte >= 0x61 && byte <= 0x7a) byte -= 0x20;
      if (byte !== word.charCodeAt(i)) return false;
    }
    return true;
  }

  /**
   * Parses an argument as Redis parses 64-bit integers. undefined if it is not an integer, or if it is beyond ±(2^53
   * - 1). `bigInteger` tells the two cases apart.
   */
  safeInteger(index: number): number | undefined {
    return safeIntegerOf(this.buffer, this.offsets[index << 1]!, this.offsets[(index << 1) + 1]!);
  }

  /** Parses an argument as a 64-bit integer. undefined means "value is not an integer or out of range". */
  bigInteger(index: number): bigint | undefined {
    return bigIntegerOf(this.buffer, this.offsets[index << 1]!, this.offsets[(index << 1) + 1]!);
  }

  /** Parses an argument as a double. undefined means "value is not a valid float". */
  float(index: number): number | undefined {
    return floatOf(this.string(index));
  }

  /** Returns a copy that the parser will not change, for a command that has to wait. It shares the bytes. */
  detach(): Arguments {
    const copy = new Arguments(this.offsets.slice(0, this.count << 1));
    copy.buffer = this.buffer;
    copy.count = this.count;
    return copy;
  }

  /**
   * Returns a copy with its own bytes, for a command that is kept for long. Its chunk may be
   * much larger than the command.
   */
  copyOut(): Arguments {
    const copy = this.detach();
    const from = this.start(0);
    copy.buffer = Buffer.from(this.buffer.subarray(from, this.end(this.count - 1)));
    copy.rebase(-from);
    return copy;
  }

  /** Returns a copy with its own bytes, in which other words take the place of the last ones. */
  endingWith(words: readonly ByteString[]): Arguments {
    const kept = this.count - words.length;
    const [from, to] = [this.start(0), this.end(kept - 1)];
    const copy = new Arguments(this.offsets.slice(0, this.count << 1));
    copy.count = kept;
    copy.rebase(-from);
    copy.buffer = Buffer.concat([this.buffer.subarray(from, to), Buffer.from(words.join(""), "latin1")]);
    let end = to - from;
    for (const word of words) {
      copy.add(end, end + word.length);
      end += word.length;
    }
    return copy;
  }

  /** Adds an argument. Only the parser may call this. */
  add(start: number, end: number): void {
    const at = this.count << 1;
    if (at === this.offsets.length) this.grow();
    this.offsets[at] = start;
    this.offsets[at + 1] = end;
    this.count++;
  }

  /** Doubles the room for offsets and returns the new array. Only the parser may call this. */
  grow(): Int32Array {
    const larger = new Int32Array(this.offsets.length * 2);
    larger.set(this.offsets);
    this.offsets = larger;
    return larger;
  }

  /** Adds `distance` to all offsets, because the bytes have moved. Only the parser may call this. */
  rebase(distance: number): void {
    for (let at = (this.count << 1) - 1; at >= 0; at--) this.offsets[at]! += distance;
  }

  /** Frees the buffer and a large array of offsets, because the connection is idle. Only the parser may call this. */
  release(): void {
    this.buffer = NO_BYTES;
    this.count = 0;
    if (this.offsets.length > RETAINED_OFFSETS) this.offsets = new Int32Array(INITIAL_OFFSETS);
  }
}
