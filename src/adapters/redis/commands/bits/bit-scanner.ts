// Counts and finds bits in parts of strings, word by word. Bit 0 is the highest bit of the first byte. A scanner keeps
// one buffer for all parts of a long string, so it does not allocate one for each.
import type { ByteString } from "../../../../base/index";

/** Parts with fewer bytes are read char by char. */
const WORDS_FROM = 16;

export class BitScanner {
  private bytes = Buffer.alloc(0);
  private words = new Int32Array(0);

  /** Counts the set bits among the bits [from, to) of `text`. The range must lie within it. */
  count(text: ByteString, from: number, to: number): number {
    if (from >= to) return 0;
    const first = Math.floor(from / 8);
    const last = Math.floor((to - 1) / 8);
    const firstMask = 0xff >> (from % 8);
    const lastMask = (0xff << (7 - ((to - 1) % 8))) & 0xff;
    if (first === last) return onesOf(text.charCodeAt(first) & firstMask & lastMask);
    return (
      onesOf(text.charCodeAt(first) & firstMask) +
      this.countBytes(text, first + 1, last) +
      onesOf(text.charCodeAt(last) & lastMask)
    );
  }

  /** Finds the first bit with the value `bit` among the bits [from, to) of `text`, which zeros follow. Returns -1 if there is none. */
  find(text: ByteString, bit: 0 | 1, from: number, to: number): number {
    const found = this.findWithin(text, bit, from, Math.min(to, text.length * 8));
    return found >= 0 || bit === 1 ? found : inside(Math.max(from, text.length * 8), to);
  }

  private findWithin(text: ByteString, bit: 0 | 1, from: number, to: number): number {
    if (from >= to) return -1;
    const first = Math.floor(from / 8);
    const last = Math.floor((to - 1) / 8);
    // Mask out the bits before the range.
    const skipped = 0xff >> (from % 8);
    const inFirst = leading(soughtIn(text.charCodeAt(first), bit) & skipped);
    if (inFirst >= 0) return inside(first * 8 + inFirst, to);
    const byte = this.findByte(text, bit === 1 ? 0 : 0xff, first + 1, last + 1);
    return byte < 0 ? -1 : inside(byte * 8 + leading(soughtIn(text.charCodeAt(byte), bit)), to);
  }

  private countBytes(text: ByteString, from: number, to: number): number {
    let count = 0;
    if (to - from < WORDS_FROM) {
      for (let at = from; at < to; at++) count += onesOf(text.charCodeAt(at));
      return count;
    }
    const wordCount = this.load(text, from, to, 0);
    for (let i = 0; i < wordCount; i++) count += onesOf(this.words[i]!);
    return count;
  }

  /** Finds the first byte in [from, to) that differs from `other`. Returns -1 if there is none. */
  private findByte(text: ByteString, other: number, from: number, to: number): number {
    let at = from;
    if (to - from >= WORDS_FROM) {
      const wordCount = this.load(text, from, to, other);
      const whole = other === 0 ? 0 : -1;
      let word = 0;
      while (word < wordCount && this.words[word] === whole) word++;
      if (word === wordCount) return -1;
      at = from + word * 4;
    }
    while (at < to && text.charCodeAt(at) === other) at++;
    return at < to ? at : -1;
  }

  /** Copies bytes to the buffer and fills the last word with `filler`. Returns the number of words. */
  private load(text: ByteString, from: number, to: number, filler: number): number {
    const length = to - from;
    const wordCount = Math.ceil(length / 4);
    if (this.words.length < wordCount) {
      this.words = new Int32Array(wordCount);
      this.bytes = Buffer.from(this.words.buffer);
    }
    this.bytes.write(length === text.length ? text : text.slice(from, to), 0, length, "latin1");
    this.bytes.fill(filler, length, wordCount * 4);
    return wordCount;
  }
}

/** Set bits of a 32-bit word (Hacker's Delight, 5-1). */
function onesOf(word: number): number {
  word -= (word >>> 1) & 0x55555555;
  word = (word & 0x33333333) + ((word >>> 2) & 0x33333333);
  word = (word + (word >>> 4)) & 0x0f0f0f0f;
  return Math.imul(word, 0x01010101) >>> 24;
}

/** Inverts the byte when searching for a 0, so that the wanted bits are 1. */
function soughtIn(byte: number, bit: 0 | 1): number {
  return bit === 1 ? byte : byte ^ 0xff;
}

/** The position of the first set bit in a byte; -1 if there is none. */
function leading(byte: number): number {
  return byte === 0 ? -1 : Math.clz32(byte) - 24;
}

function inside(bit: number, to: number): number {
  return bit < to ? bit : -1;
}
