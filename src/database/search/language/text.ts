// Languages, cases, stems and sounds. All text is UTF-8 in ByteStrings.

import { searchAddon } from "../../../storage/addon/index";
import { bytesOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { refusal, shown } from "./words";

const LANGUAGES = new Set(
  (
    "arabic armenian basque catalan chinese danish dutch english finnish french german greek hindi hungarian indonesian irish " +
    "italian lithuanian nepali norwegian portuguese romanian russian serbian spanish swedish tamil turkish yiddish"
  ).split(" "),
);

export const DEFAULT_STOPWORDS: readonly ByteString[] = (
  "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to " +
  "was will with"
).split(" ");

const SOUNDING_BYTES = { least: 3, most: 100 };

export function isLanguage(name: ByteString): boolean {
  return LANGUAGES.has(name.toLowerCase());
}

export function languageOf(name: ByteString): string {
  if (!isLanguage(name)) throw refusal(`Unsupported language ${shown(name)}`);
  return name.toLowerCase();
}

export function fromUtf8(bytes: ByteString): string {
  return isAscii(bytes) ? bytes : bytesOf(bytes).toString();
}

export function toUtf8(text: string): ByteString {
  return isAscii(text) ? text : Buffer.from(text).toString("latin1");
}

export function isAscii(text: string): boolean {
  return !/[\x80-\uffff]/.test(text);
}

/** Bytes that are not UTF-8 stay as they are. */
export function lowerCase(bytes: ByteString): ByteString {
  if (isAscii(bytes)) return bytes.toLowerCase();
  const text = fromUtf8(bytes);
  return text.includes("\ufffd")
    ? bytes.replace(/[A-Z]+/g, (run) => run.toLowerCase())
    : toUtf8(text.toLowerCase());
}

export function unescaped(text: ByteString): ByteString {
  return text.includes("\\") ? text.replace(/\\([^])/g, "$1") : text;
}

export function stemOf(word: ByteString, language: string): ByteString {
  return language === "chinese" ? word : searchAddon().stem(language, word);
}

/** The first code of Double Metaphone. undefined for a word that is too short or too long to be mistaken by its sound. */
export function soundOf(word: ByteString): ByteString | undefined {
  if (word.length < SOUNDING_BYTES.least || word.length > SOUNDING_BYTES.most) return undefined;
  // oxlint-disable-next-line typescript/no-require-imports -- Most indexes never need it, and a job cannot wait for `import()`.
  const metaphone = require("double-metaphone") as (word: string) => [string, string];
  return metaphone(fromUtf8(word))[0] || undefined;
}

/** The Levenshtein distance in characters, or more than `most` if it exceeds that. */
export function editDistance(oneWord: ByteString, otherWord: ByteString, most: number): number {
  const [one, other] = [fromUtf8(oneWord), fromUtf8(otherWord)];
  if (Math.abs(one.length - other.length) > most) return most + 1;
  let row = Array.from({ length: other.length + 1 }, (_, column) => column);
  for (let line = 0; line < one.length; line++) {
    const next = [line + 1];
    for (let at = 0; at < other.length; at++)
      next.push(Math.min(row[at]! + (one[line] === other[at] ? 0 : 1), row[at + 1]! + 1, next[at]! + 1));
    if (next.every((distance) => distance > most)) return most + 1;
    row = next;
  }
  return row[other.length]!;
}
