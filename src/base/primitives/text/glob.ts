// Matches Redis's glob patterns in linear time. The stars divide a pattern into parts of fixed lengths:
//
//   user:  *  :[0-9]?:  *  cart  *  .json
//   head      searched     searched  tail
//
// The head and the tail have only one place in a text. Each part between them is searched after the one before, and its first match is as
// good as any later one. So no search is ever repeated. Pure.
import type { ByteString } from "../bytes/bytes";
import { GlobTokens, STAR } from "./glob-tokens";
import { textOf } from "../bytes/short-bytes";
import { indexOfText } from "./text-search";

/** The tokens [from, to) between two stars. */
interface Part {
  readonly from: number;
  readonly to: number;
  /** Absent if the part has a `?` or a class, or if case is ignored. */
  readonly literal: ByteString | undefined;
}

const NO_PARTS: readonly Part[] = [];
const PROBED_TOKENS = 8;

export class Glob {
  /** The pattern is "*", which matches every text. */
  readonly matchesAll: boolean;
  /** The most tokens of a searched part with a `?` or a class. For each 32 of them, a search takes one more step for each byte. */
  readonly longestWildPart: number = 0;
  private readonly parsed: GlobTokens;
  private readonly headLength: number;
  /** -1 if the pattern has no star. */
  private readonly tailLength: number;
  private readonly parts: readonly Part[];

  constructor(pattern: ByteString, ignoresCase = false) {
    this.matchesAll = pattern === "*";
    this.parsed = new GlobTokens(pattern, ignoresCase);
    const { tokens } = this.parsed;
    const [firstStar, lastStar] = [tokens.indexOf(STAR), tokens.lastIndexOf(STAR)];
    this.headLength = firstStar < 0 ? tokens.length : firstStar;
    this.tailLength = firstStar < 0 ? -1 : tokens.length - lastStar - 1;
    const parts: Part[] = [];
    for (let from = firstStar + 1; from < lastStar;) {
      const to = tokens.indexOf(STAR, from);
      const own = tokens.slice(from, to);
      const isWild = own.some((token) => token > STAR);
      if (isWild) this.longestWildPart = Math.max(this.longestWildPart, own.length);
      parts.push({
        from,
        to,
        literal: isWild || ignoresCase ? undefined : textOf(Buffer.from(own), 0, own.length),
      });
      from = to + 1;
    }
    this.parts = parts.length === 0 ? NO_PARTS : parts;
  }

  /** Whether a match may read the whole text, however short the pattern is. */
  get searches(): boolean {
    return this.parts.length > 0;
  }

  matches(text: ByteString): boolean {
    if (this.matchesAll) return true;
    const { headLength, tailLength } = this;
    const { length } = this.parsed.tokens;
    // Redis does not look at the pattern if the text is empty, so even "**" does not match an empty text.
    if (text.length === 0) return length === 0;
    if (tailLength < 0) return text.length === length && this.matchedAt(0, length, text, 0) === length;
    const end = text.length - tailLength;
    if (text.length < length - this.parts.length - 1) return false;
    if (this.matchedAt(0, headLength, text, 0) < headLength) return false;
    if (this.matchedAt(length - tailLength, length, text, end) < tailLength) return false;
    let place = headLength;
    for (const part of this.parts) {
      const found =
        part.literal === undefined ? this.find(part, text, place) : indexOfText(text, part.literal, place);
      place = found + part.to - part.from;
      if (found < 0 || place > end) return false;
    }
    return true;
  }

  /** False if the bytes [start, end) certainly do not match. Looks at the head, the tail, and the first tokens between stars. */
  mayMatch(bytes: Uint8Array, start: number, end: number): boolean {
    const { headLength, tailLength, parts } = this;
    const { length } = this.parsed.tokens;
    if (end - start < (tailLength < 0 ? length : length - parts.length - 1)) return false;
    if (!this.standAt(0, headLength, bytes, start)) return false;
    if (!this.standAt(length - tailLength, length, bytes, end - tailLength)) return false;
    if (parts.length === 0) return true;
    const { from, to } = parts[0]!;
    const tokens = Math.min(to - from, PROBED_TOKENS);
    for (let place = start + headLength; place + tokens <= end; place++)
      if (this.standAt(from, from + tokens, bytes, place)) return true;
    return false;
  }

  /** Whether the tokens [from, to) match the bytes from `place` on. */
  private standAt(from: number, to: number, bytes: Uint8Array, place: number): boolean {
    const { parsed } = this;
    for (let at = from; at < to; at++) if (!parsed.accepts(parsed.tokens[at]!, bytes[place++]!)) return false;
    return true;
  }

  /** How many of the tokens [from, to) match in a row. The text must be long enough. */
  private matchedAt(from: number, to: number, text: ByteString, place: number): number {
    const { parsed } = this;
    let at = from;
    while (at < to && parsed.accepts(parsed.tokens[at]!, text.charCodeAt(place++))) at++;
    return at - from;
  }

  /** Tries one place after another, until near misses have cost too much. Returns -1 if the part is absent. */
  private find(part: Part, text: ByteString, start: number): number {
    const length = part.to - part.from;
    let wasted = 0;
    for (let place = start; place + length <= text.length; place++) {
      const matched = this.matchedAt(part.from, part.to, text, place);
      if (matched === length) return place;
      wasted += matched;
      if (wasted > 256 + 2 * (place - start)) return this.findByBits(part, text, place);
    }
    return -1;
  }

  /** The algorithm "shift-and": bit n of the state says that the text so far ends with the first n + 1 tokens. */
  private findByBits({ from, to }: Part, text: ByteString, start: number): number {
    const { parsed } = this;
    const length = to - from;
    const words = Math.ceil(length / 32);
    const state = new Int32Array(words);
    /** For each byte that has occurred: the tokens that accept it. */
    const masks = new Array<Int32Array | undefined>(256);
    const maskOf = (char: number): Int32Array => {
      const mask = new Int32Array(words);
      for (let at = 0; at < length; at++)
        if (parsed.accepts(parsed.tokens[from + at]!, char)) mask[at >> 5]! |= 1 << (at & 31);
      return mask;
    };
    for (let place = start; place < text.length; place++) {
      const char = text.charCodeAt(place);
      masks[char] ??= maskOf(char);
      const mask = masks[char];
      for (let word = 0, carry = 1; word < words; word++) {
        const before = state[word]!;
        state[word] = ((before << 1) | carry) & mask[word]!;
        carry = before >>> 31;
      }
      if ((state[words - 1]! & (1 << ((length - 1) & 31))) !== 0) return place + 1 - length;
    }
    return -1;
  }
}
