// Parses Redis's glob patterns, including their quirks: `*`, `?`, `[a-z]`, `[^a]`, backslash escapes, and classes that are never closed.
// Each token but a star matches one byte, and tests it in constant time. Pure.
import type { ByteString } from "../bytes/bytes";

/** A token below 256 is that byte. */
export const STAR = 256;
const ANY = 257;
/** Token `FIRST_CLASS + n` is the class whose 256 bits begin at word `n` of `classes`. */
const FIRST_CLASS = 258;

const [ASTERISK, QUESTION, OPEN, CLOSE, BACKSLASH, CARET, HYPHEN] = [
  0x2a, 0x3f, 0x5b, 0x5d, 0x5c, 0x5e, 0x2d,
];
const CLASS_WORDS = 8;

function lowerCase(char: number): number {
  return char >= 0x41 && char <= 0x5a ? char + 0x20 : char;
}

/** Redis on x86 compares the bytes of a range as signed numbers, so this does, too. */
function signed(char: number): number {
  return char < 0x80 ? char : char - 0x100;
}

export class GlobTokens {
  /** No star follows another. If case is ignored, letters are in lower case. */
  readonly tokens: number[] = [];
  private readonly classes: number[] = [];

  constructor(
    pattern: ByteString,
    readonly ignoresCase: boolean,
  ) {
    const { tokens } = this;
    for (let at = 0; at < pattern.length;) {
      const code = pattern.charCodeAt(at++);
      if (code === ASTERISK) {
        if (tokens.at(-1) !== STAR) tokens.push(STAR);
      } else if (code === QUESTION) tokens.push(ANY);
      else if (code === OPEN) at = this.addClass(pattern, at);
      else
        tokens.push(this.folded(code === BACKSLASH && at < pattern.length ? pattern.charCodeAt(at++) : code));
    }
  }

  /** The token must not be a star. */
  accepts(token: number, char: number): boolean {
    if (token < STAR) return token === this.folded(char);
    return token === ANY || (this.classes[token - FIRST_CLASS + (char >> 5)]! & (1 << (char & 31))) !== 0;
  }

  private folded(char: number): number {
    return this.ignoresCase ? lowerCase(char) : char;
  }

  /** Returns the place after the class. */
  private addClass(pattern: ByteString, at: number): number {
    const { classes } = this;
    const first = classes.length;
    this.tokens.push(FIRST_CLASS + first);
    for (let word = 0; word < CLASS_WORDS; word++) classes.push(0);
    const add = (char: number): void => {
      classes[first + (char >> 5)]! |= 1 << (char & 31);
    };
    const addRange = (from: number, to: number): void => {
      const last = this.folded(Math.max(signed(from), signed(to)));
      for (let char = this.folded(Math.min(signed(from), signed(to))); char <= last; char++) {
        if (this.folded(char) === char) add(char & 0xff);
        if (this.ignoresCase && char >= 0x61 && char <= 0x7a) add(char - 0x20);
      }
    };
    const isNegated = pattern.charCodeAt(at) === CARET;
    if (isNegated) at++;
    while (at < pattern.length) {
      const code = pattern.charCodeAt(at++);
      // Escaped characters are compared exactly, even if case is ignored.
      if (code === BACKSLASH && at < pattern.length) add(pattern.charCodeAt(at++));
      else if (code === CLOSE) break;
      else if (at + 1 < pattern.length && pattern.charCodeAt(at) === HYPHEN) {
        addRange(code, pattern.charCodeAt(at + 1));
        at += 2;
      } else addRange(code, code);
    }
    if (isNegated) for (let word = first; word < classes.length; word++) classes[word] = ~classes[word]!;
    return at;
  }
}
