// Divides text into words. Documents and queries use the same rules, in every language.
//
//   text                     words                     rule
//   "King’s—½ café"          king s 1⁄2 café            punctuation and spaces of any script divide
//   "用Kafka很快"             用 kafka 很 快             in a script without spaces, each character is a word
//   "100€ ＵＳＤ"             100 € usd                 so is a symbol beyond ASCII. Case and width do not count
//   "Straße ΟΔΟΣ Ilık"       strasse οδοσ ilik         letters with the same capital count as one
//   "a\-b"                   a-b                       a backslash joins
//
// A query finds the words of one *piece*, between which nothing stands, as a phrase.

import { isUtf8 } from "node:buffer";
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { isAscii, stemOf, toUtf8, unescaped } from "./text";

/** In the bytes of a query: letters, digits, the underscore, anything beyond ASCII, and any character after a backslash. */
export const WORD = String.raw`(?:[\w\x80-\xff]|\\[^])+`;

/** A longer word is divided, so that the regular expression needs little memory. */
const LENGTH = "{1,4096}";
const ASCII_WORDS = new RegExp(String.raw`(?:\w|\\[^])${LENGTH}`, "g");
const SCRIPTS_WITHOUT_SPACES = ["Han", "Hiragana", "Katakana", "Thai", "Lao", "Khmer", "Myanmar"];
/** The last ones lengthen a Japanese vowel, or end a letter. They belong to no script. */
const UNSPACED = SCRIPTS_WITHOUT_SPACES.map((script) => String.raw`\p{sc=${script}}`).join("") + "ーｰ〆";
const SYMBOL = String.raw`(?![\0-\x7f\uff00-\uff65\p{Sk}])[\p{S}\p{No}]`;
const LETTER = String.raw`[^\p{P}\p{S}\p{Z}\p{Cc}\p{Cf}\p{No}\p{sc=Hangul}${UNSPACED}]|_|\\[^${UNSPACED}]`;
/** Soft hyphens, joiners and marks of direction. Only the space of no width divides. */
const INVISIBLE = String.raw`(?!\u200b)\p{Cf}`;
const WORDS = new RegExp(
  [
    `(?:${LETTER})${LENGTH}(?:(?:${INVISIBLE}){1,8}(?:${LETTER})${LENGTH}){0,16}`,
    String.raw`(?:(?!\p{P})[${UNSPACED}]|${SYMBOL})[\p{M}\uff9e\uff9f]{0,16}`,
    // Korean has spaces, but attaches its particles to foreign words.
    String.raw`\p{sc=Hangul}${LENGTH}`,
  ].join("|"),
  "gu",
);
const PUNCTUATION = String.raw`(?![_\\])\p{P}`;
/** Punctuation within a text without spaces. It takes a position, so that no word is found across it. */
const GAP = String.raw`(?=\p{P})(?<=[${UNSPACED}]\p{M}{0,16}\s{0,8})(?:${PUNCTUATION}|\s){1,16}(?!\p{P})(?=[${UNSPACED}])`;
const WORDS_AND_GAPS = new RegExp(`${WORDS.source}|${GAP}`, "gu");
const STARTS_GAP = new RegExp(`^${PUNCTUATION}`, "u");
const IGNORED = /[\p{Cf}\p{Variation_Selector}]/gu;
/** Lower case gives the dotted capital I a second dot. */
const SECOND_DOT = /(?<=i)\u0307/g;
const HAS_UNSPACED = new RegExp(`[${UNSPACED}]`, "u");

const CHARACTERS_OR_STRAY_BYTE =
  /((?:[\0-\x7f]|[\xc2-\xdf][\x80-\xbf]|(?!\xe0[\x80-\x9f]|\xed[\xa0-\xbf])[\xe0-\xef][\x80-\xbf]{2}|(?!\xf0[\x80-\x8f]|\xf4[\x90-\xbf])[\xf0-\xf4][\x80-\xbf]{3}){1,4096})|[^]/g;
/** A byte that is no part of UTF-8 becomes a lone surrogate, and counts as a letter. */
const STRAY_BYTES = 0xdc00;
const SLICE_BYTES = 64 * 1024;

function decoded(text: ByteString): string {
  if (isAscii(text)) return text;
  const bytes = bytesOf(text);
  if (isUtf8(bytes)) return bytes.toString();
  return text.replace(CHARACTERS_OR_STRAY_BYTE, (found, characters?: string) =>
    characters === undefined
      ? String.fromCharCode(STRAY_BYTES + found.charCodeAt(0))
      : bytesOf(found).toString(),
  );
}

function encoded(text: string): ByteString {
  if (!/\p{Cs}/u.test(text)) return toUtf8(text);
  return text.replace(/(\p{Cs})|\P{Cs}+/gu, (found, stray?: string) =>
    stray === undefined ? toUtf8(found) : String.fromCharCode(found.charCodeAt(0) - STRAY_BYTES),
  );
}

/** Capitals join ß with ss, and ı with i. Lower case chooses its sigma by the place in the word, which a prefix does not know. */
function folded(text: string): string {
  return text
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replaceAll("ς", "σ")
    .replace(SECOND_DOT, "")
    .normalize("NFC");
}

/** The same for all cases of a text, and however its accents are encoded. Stray bytes stay as they are. */
export function foldedCase(text: ByteString): ByteString {
  return isAscii(text) ? text.toLowerCase() : encoded(folded(decoded(text)));
}

function plain(text: string): string {
  return text.normalize("NFKC").replace(IGNORED, "");
}

function normal(text: string): ByteString {
  return isAscii(text) ? text.toLowerCase() : encoded(folded(plain(text)));
}

/** The stem of a result of `writtenWords`. It is folded afterwards, because Turkish endings depend on the difference of ı and i. */
export function normalStem(written: string, language: string): ByteString {
  const word = unescaped(written);
  if (isAscii(word)) return foldedCase(stemOf(word.toLowerCase(), language));
  return foldedCase(stemOf(encoded(plain(word).toLowerCase().replace(SECOND_DOT, "")), language));
}

/** The form in which the index has a word, or a part of one. */
export function normalText(text: ByteString): ByteString {
  return normal(decoded(text));
}

/** The same for a result of `writtenWords`. It may be empty. */
export function normalWord(written: string): ByteString {
  return normal(unescaped(written));
}

export function isUnspaced(text: ByteString): boolean {
  return !isAscii(text) && HAS_UNSPACED.test(decoded(text));
}

export function isGap(written: string): boolean {
  return STARTS_GAP.test(written);
}

/** The characters of each word, with its escapes, and of each gap. These are no ByteStrings. */
export function writtenWords(text: ByteString): readonly string[] {
  return (isAscii(text) ? text.toLowerCase().match(ASCII_WORDS) : decoded(text).match(WORDS_AND_GAPS)) ?? [];
}

/** The first character of the text that begins at this byte or after it. */
export function characterStart(text: ByteString, at: number): number {
  let start = at;
  while (start < at + 3 && (text.charCodeAt(start) & 0xc0) === 0x80) start++;
  return start;
}

/** Parts of a long text, so that its words need not be in memory together. They end between words, if there is such a place nearby. */
export function* slicesOf(text: ByteString): Generator<ByteString> {
  let start = 0;
  while (text.length - start > 2 * SLICE_BYTES) {
    const least = characterStart(text, start + SLICE_BYTES);
    // A separator of ASCII, or the start of a Chinese or Japanese character.
    const gap = text
      .slice(least, least + SLICE_BYTES)
      .search(/(?<=[^\\])(?:[^\w\\\x80-\xff]|[\xe4-\xe9]|\xe3\x80)/);
    const end = least + Math.max(0, gap);
    yield text.slice(start, end);
    start = end;
  }
  yield text.slice(start);
}

export interface PlacedWord {
  readonly word: ByteString;
  readonly written: string;
  /** In bytes. */
  readonly start: number;
  readonly end: number;
}

export function* placedWords(text: ByteString): Generator<PlacedWord> {
  const characters = decoded(text);
  let [passed, end] = [0, 0];
  for (const { 0: written, index } of characters.matchAll(isAscii(text) ? ASCII_WORDS : WORDS)) {
    const start = end + encoded(characters.slice(passed, index)).length;
    end = start + encoded(written).length;
    passed = index + written.length;
    const word = normalWord(written);
    if (word !== "") yield { word, written, start, end };
  }
}

/** The words of each piece. */
export function piecesOf(text: ByteString): PlacedWord[][] {
  if (/^\w{1,4096}$/.test(text))
    return [[{ word: text.toLowerCase(), written: text, start: 0, end: text.length }]];
  const pieces: PlacedWord[][] = [];
  let previousEnd = -1;
  for (const placed of placedWords(text)) {
    if (placed.start !== previousEnd) pieces.push([]);
    pieces.at(-1)!.push(placed);
    previousEnd = placed.end;
  }
  return pieces;
}

/** The most gaps that a document may have between these words. */
export function gapsAmong(words: readonly PlacedWord[]): number {
  return words.filter(({ word, start }, at) => {
    const before = words[at - 1];
    return before !== undefined && before.end !== start && isUnspaced(before.word) && isUnspaced(word);
  }).length;
}
