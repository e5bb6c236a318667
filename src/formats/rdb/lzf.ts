// LZF, the compression of strings in RDB. The compressed bytes are a row of two kinds of pieces:
//
//   000nnnnn                                n + 1 bytes follow and are copied
//   lllooooo oooooooo                       copy l + 2 bytes that begin o + 1 bytes before the end of the output
//   111ooooo llllllll oooooooo              the same for l + 9 bytes
//
// Example: "abcabcabcabc" is `02 616263  e0 00 02`: three literal bytes, then 9 bytes from 3 bytes back.

const MAX_LITERALS = 32;
const MAX_DISTANCE = 8192;
const MAX_MATCH = 264;
/** A piece of three bytes gives at most 264, so a longer output has been invented. */
export const LZF_MAX_RATIO = MAX_MATCH / 3;
/** The size of the compressor's table of places, as a power of two. A short string gets a small one. */
const [FEWEST_HASH_BITS, MOST_HASH_BITS] = [6, 14];

/** Decompresses in steps, so that a string of 500 MB does not delay other work. */
export class LzfDecoder {
  private written = 0;

  /** Reads the bytes [at, end) of `source`. `target` has the length that the output must have. */
  constructor(
    private readonly source: Buffer,
    private at: number,
    private readonly end: number,
    readonly target: Buffer,
  ) {}

  get isComplete(): boolean {
    return this.at === this.end && this.written === this.target.length;
  }

  /** Writes at least `bytes` more bytes, or up to the end. Returns false if the compressed bytes are damaged. */
  decode(bytes: number): boolean {
    const { source, end, target } = this;
    const stop = Math.min(target.length, this.written + bytes);
    let { at, written } = this;
    while (at < end && (written < stop || stop === target.length)) {
      const control = source[at++]!;
      if (control < MAX_LITERALS) {
        const length = control + 1;
        if (at + length > end || written + length > target.length) return false;
        for (let i = 0; i < length; i++) target[written++] = source[at++]!;
        continue;
      }
      let length = (control >> 5) + 2;
      if (length === 9) length += at < end ? source[at++]! : 0;
      if (at >= end) return false;
      let from = written - (((control & 0x1f) << 8) | source[at++]!) - 1;
      if (from < 0 || written + length > target.length) return false;
      // Source and target may overlap: then the copied bytes repeat.
      for (let i = 0; i < length; i++) target[written++] = target[from++]!;
    }
    this.at = at;
    this.written = written;
    return at < end || written === target.length;
  }
}

/** The compressed bytes, or undefined if they would not be shorter by at least four bytes, as in Redis. */
export function compressLzf(source: Buffer): Buffer | undefined {
  const { length } = source;
  const limit = length - 4;
  if (limit <= 0) return undefined;
  const target = Buffer.allocUnsafe(limit);
  const hashBits = Math.min(MOST_HASH_BITS, Math.max(FEWEST_HASH_BITS, 32 - Math.clz32(length)));
  /** Where three bytes with this hash were last seen, plus one. */
  const seen = new Int32Array(1 << hashBits);
  let written = 0;
  let literals = 0;
  /** Writes the bytes before `to` that no match covers. Returns false if there is no room. */
  const flush = (to: number): boolean => {
    while (literals > 0) {
      const count = Math.min(literals, MAX_LITERALS);
      if (written + 1 + count > limit) return false;
      target[written++] = count - 1;
      for (let i = to - literals; i < to - literals + count; i++) target[written++] = source[i]!;
      literals -= count;
    }
    return true;
  };

  let at = 0;
  while (at + 2 < length) {
    const three = (source[at]! << 16) | (source[at + 1]! << 8) | source[at + 2]!;
    const hash = Math.imul(three, 0x9e3779b1) >>> (32 - hashBits);
    const from = seen[hash]! - 1;
    seen[hash] = at + 1;
    const isMatch =
      from >= 0 &&
      at - from <= MAX_DISTANCE &&
      source[from] === source[at] &&
      source[from + 1] === source[at + 1] &&
      source[from + 2] === source[at + 2];
    if (!isMatch) {
      at++;
      literals++;
      continue;
    }
    const longest = Math.min(MAX_MATCH, length - at);
    let matched = 3;
    while (matched < longest && source[from + matched] === source[at + matched]) matched++;
    if (!flush(at) || written + 3 > limit) return undefined;
    const distance = at - from - 1;
    const coded = matched - 2;
    if (coded < 7) target[written++] = (coded << 5) | (distance >> 8);
    else {
      target[written++] = 0xe0 | (distance >> 8);
      target[written++] = coded - 7;
    }
    target[written++] = distance & 0xff;
    at += matched;
  }
  literals += length - at;
  return flush(length) ? target.subarray(0, written) : undefined;
}
