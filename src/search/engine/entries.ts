// Turns a document into the entries of an index: tokens for FTS5, numbers and vectors.
//
// A token is the number of its field (two characters), its kind, and its text. The TEXT field 0 with "Kings sing" gives:
//
//   01 "  wkings"   02 "  sking"   01 "  wsing"        01: the next position; 02: the same position

import { createHash } from "node:crypto";
import type { ByteString } from "../../base/index";
import type { Definition, Field } from "../language/definition";
import { placeOf } from "../language/places";
import { isLanguage, lowerCase, newStemmer, toUtf8, wordsOf } from "../language/text";
import { vectorOfBlob, vectorOfList } from "../language/vectors";
import { numberOf } from "../language/words";
import { firstText, parseJson } from "./document";
import type { Found } from "./document";

/** A tag counts as a word. */
export const TokenKind = { word: "w", stem: "s", missing: "m" } as const;
const TOKEN_HEAD_BYTES = 3;
const [NEXT, SAME] = ["\x01", "\x02"];
/** FTS5 cuts tokens at 32 KiB. So the rest of a long one is replaced by a digest. */
const MAX_TEXT_BYTES = 8192;
const DIGEST_BYTES = 28;
const MAX_KNOWN_STEMS = 100_000;

export function tokenOf({ number }: Field, kind: string, text: ByteString): ByteString {
  const short =
    text.length > MAX_TEXT_BYTES + DIGEST_BYTES ? text.slice(0, MAX_TEXT_BYTES) + digestOf(text) : text;

  const safe = short.replace(/[\0-\x03]/g, (byte) => `\x03${byte.charCodeAt(0)}`);
  return String.fromCharCode(0x20 + (number >> 6), 0x20 + (number & 63)) + kind + safe;
}

/** The text of a token. */
export function wordOf(token: ByteString): ByteString {
  return token
    .slice(TOKEN_HEAD_BYTES)
    .replace(/\x03(\d)/g, (_, code: string) => String.fromCharCode(Number(code)));
}

export function digestOf(bytes: ByteString): string {
  return createHash("sha1").update(bytes, "latin1").digest("base64");
}

/** `other` is the longitude of a place, whose latitude is the value. For a number, it is its position among those of the field. */
export type NumberEntry = readonly [field: number, value: number, other: number];

export class Entries {
  tokens: ByteString = "";
  readonly numbers: NumberEntry[] = [];
  readonly vectors = new Map<number, Float32Array>();
  /** The number of words, and that of the most frequent one. */
  length = 0;
  peak = 1;
  score = 1;
}

export class EntryMaker {
  private readonly stopwords: ReadonlySet<ByteString>;
  /** Of the index's own language. */
  private readonly stems = new Map<ByteString, ByteString>();
  private readonly stemmer = newStemmer();
  private readonly frequencies = new Map<ByteString, number>();

  constructor(private readonly definition: Definition) {
    this.stopwords = new Set(definition.stopwords);
  }

  /** Returns a sentence if a value does not fit its field. */
  entriesOf(found: readonly Found[]): Entries | string {
    const { definition } = this;
    const option = (source: ByteString | undefined): ByteString =>
      (source === undefined ? undefined : firstText(definition, found[definition.sources.indexOf(source)])) ??
      "";
    const [given, score] = [option(definition.languageField), numberOf(option(definition.scoreField))];
    const language = isLanguage(given) ? given.toLowerCase() : definition.language;
    const entries = new Entries();
    entries.score = Number.isFinite(score) ? score : definition.score;
    this.frequencies.clear();
    for (const field of definition.fields) {
      const problem = this.add(entries, field, found[field.number]!, language);
      if (problem !== undefined) return `field ${field.name}: ${problem}`;
    }
    return entries;
  }

  /** The numbers of a document that has entries. */
  numbersOf(found: readonly Found[]): readonly NumberEntry[] {
    const entries = new Entries();
    for (const field of this.definition.fields)
      if (field.type === "NUMERIC" || field.type === "GEO")
        this.add(entries, field, found[field.number]!, "");
    return entries.numbers;
  }

  private add(entries: Entries, field: Field, found: Found, language: string): string | undefined {
    const isJson = this.definition.on === "JSON";
    if (found.length === 0 && field.flags.includes("INDEXMISSING"))
      entries.tokens += NEXT + tokenOf(field, TokenKind.missing, "");
    const values = isJson ? found.flatMap(parseJson).filter((each) => each !== null) : found;
    if (field.vector !== undefined && values.length > 0) {
      const vector = isJson ? vectorOfList(field.vector, values) : vectorOfBlob(field.vector, found[0]!);
      return typeof vector === "string" ? vector : void entries.vectors.set(field.number, vector);
    }
    for (const [position, value] of values.entries()) {
      const text = typeof value === "string" ? (isJson ? toUtf8(value) : value) : undefined;
      if (field.type === "NUMERIC") {
        const number = isJson ? value : numberOf(text!);
        if (typeof number !== "number" || Number.isNaN(number)) return "a value is no number";
        entries.numbers.push([field.number, number, position]);
      } else if (field.type === "TAG" && typeof value === "boolean")
        this.addTags(entries, field, String(value));
      else if (text === undefined) return "a value is no string";
      else if (field.type === "TAG") this.addTags(entries, field, text);
      else if (field.type === "TEXT") this.addText(entries, field, text, language, position);
      else {
        const place = placeOf(text);
        if (place === undefined) return "a value is no longitude and latitude";
        entries.numbers.push([field.number, place[1], place[0]]);
      }
    }
    return undefined;
  }

  private addTags(entries: Entries, field: Field, text: ByteString): void {
    const { flags, separator } = field;
    if (flags.includes("NOINDEX")) return;
    const cased = flags.includes("CASESENSITIVE") ? text : lowerCase(text);
    for (const tag of separator === "" ? [cased] : cased.split(separator).map(trimmed))
      if (tag !== "" || flags.includes("INDEXEMPTY"))
        entries.tokens += NEXT + tokenOf(field, TokenKind.word, tag);
  }

  private addText(
    entries: Entries,
    field: Field,
    text: ByteString,
    language: string,
    position: number,
  ): void {
    const { flags } = field;
    if (flags.includes("NOINDEX")) return;
    // This takes a position, so that no phrase spans two values of an array.
    if (position > 0) entries.tokens += `${NEXT}-`;
    if (text === "" && flags.includes("INDEXEMPTY"))
      entries.tokens += NEXT + tokenOf(field, TokenKind.word, "");
    for (const word of wordsOf(text, language, this.stopwords)) {
      const stem = flags.includes("NOSTEM") ? word : this.stemOf(word, language);
      entries.tokens += NEXT + tokenOf(field, TokenKind.word, word);
      if (stem !== word) entries.tokens += SAME + tokenOf(field, TokenKind.stem, stem);
      const frequency = (this.frequencies.get(word) ?? 0) + 1;
      this.frequencies.set(word, frequency);
      entries.peak = Math.max(entries.peak, frequency);
      entries.length++;
    }
  }

  private stemOf(word: ByteString, language: string): ByteString {
    // V8 cuts a longer word out of its text without a copy, so the cache would keep the whole text alive.
    if (language !== this.definition.language || word.length > 12) return this.stemmer(word, language);
    const { stems } = this;
    let stem = stems.get(word);
    if (stem === undefined) {
      if (stems.size === MAX_KNOWN_STEMS) stems.clear();
      stems.set(word, (stem = this.stemmer(word, language)));
    }
    return stem;
  }
}

/** `trim` would also remove the byte a0, which ends some characters of UTF-8. */
function trimmed(tag: ByteString): ByteString {
  let [start, end] = [0, tag.length];
  while (tag[start] === " ") start++;
  while (end > start && tag[end - 1] === " ") end--;
  return tag.slice(start, end);
}
