// Scores as 8 bytes that sort like numbers, and elements of a sorted set: score ‖ member. So the elements of a sorted set
// sort as strings, first by score and then by member.
//
// The bytes are those of a big-endian double. A positive number gets its first bit set, and all bits of a negative one are
// inverted:
//
//   -2  3fffffffffffffff      0  8000000000000000      1  bff0000000000000      inf  fff0000000000000
//
// -0 and 0 are equal numbers, so they must not sort apart. A sorted set therefore stores 0 for both. Results that are only
// sent keep the sign.
import type { ByteString } from "../../../../base/primitives/index";
import { getU32String } from "../../../../storage/engine/index";

export const SCORE_BYTES = 8;
const ZERO: ByteString = "\x80\0\0\0\0\0\0\0";

const DOUBLE = new Float64Array(1);
/** Low word first: Basalt runs on little-endian machines only. */
const WORDS = new Uint32Array(DOUBLE.buffer);

/** The score as bytes, with the sign of a zero. */
export function scoreBytes(score: number): ByteString {
  DOUBLE[0] = score;
  let high = WORDS[1]!;
  let low = WORDS[0]!;
  if (high >= 0x8000_0000) {
    high = ~high;
    low = ~low;
  } else {
    high |= 0x8000_0000;
  }
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

/** The score as a sorted set stores it. */
export function storedScore(score: number): ByteString {
  return score === 0 ? ZERO : scoreBytes(score);
}

/** The score in the first 8 bytes of an element. */
export function scoreOf(element: ByteString): number {
  return scoreFrom(element, 0);
}

export function scoreFrom(text: ByteString, at: number): number {
  return scoreOfWords(getU32String(text, at) | 0, getU32String(text, at + 4));
}

export function scoreAt(view: DataView, at: number): number {
  return scoreOfWords(view.getInt32(at), view.getInt32(at + 4));
}

function scoreOfWords(high: number, low: number): number {
  const isPositive = high < 0;
  WORDS[1] = isPositive ? high & 0x7fff_ffff : ~high;
  WORDS[0] = isPositive ? low : ~low;
  return DOUBLE[0]!;
}

export function memberOf(element: ByteString): ByteString {
  return element.slice(SCORE_BYTES);
}

/** The smallest bytes that are greater than a score, with any member behind it. */
export function bytesAfter(score: ByteString): ByteString {
  let last = SCORE_BYTES - 1;
  while (score.charCodeAt(last) === 0xff) last--;
  return score.slice(0, last) + String.fromCharCode(score.charCodeAt(last) + 1) + "\0".repeat(7 - last);
}
