// Turns a document into the entries of an index: tokens for FTS5, numbers and vectors.
//
// A token is the number of its field (two characters), its kind, and its text. The TEXT field 0 with "Kings sing" gives:
//
//   01 "  wkings"   02 "  sking"   01 "  wsing"        01: the next position; 02: the same position

import { createHash } from "node:crypto";
import { bytesOf } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Definition, Field } from "../language/definition";
import { placeOf } from "../language/places";
import { shapeOf } from "../language/shapes";
import { isLanguage, lowerCase, soundOf, stemOf, toUtf8, unescaped, writtenWords } from "../language/text";
import { vectorOfBlob, vectorOfList } from "../language/vectors";
import { numberOf } from "../language/words";
import { firstText, parseJson } from "./document";
import type { Found } from "./document";

/** A tag counts as a word. */
export const TokenKind = { word: "w", stem: "s", sound: "p", missing: "m" } as const;
const TOKEN_HEAD_BYTES = 3;
export const NEXT = "\x01";
const SAME = "\x02";
/** FTS5 cuts tokens at 32 KiB. So the rest of a long one is replaced by a digest. */
const MAX_TEXT_BYTES = 8192;
const DIGEST_BYTES = 28;
const MAX_KNOWN_WORDS = 100_000;

export function tokenOf(field: Field, kind: string, text: ByteString): ByteString {
  return headOf(field, kind) + tokenText(text);
}

function headOf({ number }: Field, kind: string): ByteString {
  return String.fromCharCode(0x20 + (number >> 6), 0x20 + (number & 63)) + kind;
}

function tokenText(text: ByteString): ByteString {
  const short =
    text.length > MAX_TEXT_BYTES + DIGEST_BYTES ? text.slice(0, MAX_TEXT_BYTES) + digestOf(text) : text;
  return short.replace(/[\0-\x03]/g, (byte) => `\x03${byte.charCodeAt(0)}`);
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

/**
 * `other` is the longitude of a place, whose latitude is the value. For a number, it is its position among those of the field.
 * A shape has an entry for each axis, with its lowest and its highest coordinate.
 */
export type NumberEntry = readonly [field: number, value: number, other: number];

/** The number under which a field has the extents of its shapes on one axis. */
export function axisOf({ number }: Field, axis: number): number {
  return number + 1024 * axis;
}

export class Entries {
  tokens: ByteString = "";
  readonly numbers: NumberEntry[] = [];
  /** By the numbers of their fields. */
  readonly vectors: (Float32Array | undefined)[] = [];
  /** The number of words, and that of the most frequent one. */
  length = 0;
  peak = 1;
  score = 1;
}

/** Everything about a word that does not depend on its field. The texts are those of tokens. */
interface KnownWord {
  readonly isStopword: boolean;
  readonly text: ByteString;
  /** undefined if the word is its own stem. */
  readonly stem: ByteString | undefined;
  /** Found when a field needs it. null if the word has none. */
  sound: ByteString | null | undefined;
  /** The number of the last document with this word, and how often it occurs there. */
  document: number;
  frequency: number;
}

export class EntryMaker {
  private readonly stopwords: ReadonlySet<ByteString>;
  /** By language, and then as they are written, in lower case. */
  private readonly known = new Map<string, Map<ByteString, KnownWord>>();
  /** A long word counts as several. */
  private knownCount = 0;
  private document = 0;

  constructor(private readonly definition: Definition) {
    this.stopwords = new Set(definition.stopwords);
  }

  /** Returns a sentence if a value does not fit its field. */
  entriesOf(found: readonly Found[]): Entries | string {
    const { definition } = this;
    const { languageField, scoreField, sources } = definition;
    const option = (source: ByteString): ByteString =>
      firstText(definition, found[sources.indexOf(source)]) ?? "";
    const given = languageField === undefined ? "" : option(languageField);
    const score = scoreField === undefined ? NaN : numberOf(option(scoreField));
    const language = isLanguage(given) ? given.toLowerCase() : definition.language;
    const entries = new Entries();
    entries.score = Number.isFinite(score) ? score : definition.score;
    this.document++;
    if (this.knownCount > MAX_KNOWN_WORDS) {
      this.known.clear();
      this.knownCount = 0;
    }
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
      if (field.type === "NUMERIC" || field.type === "GEO" || field.type === "GEOSHAPE")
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
      return typeof vector === "string" ? vector : void (entries.vectors[field.number] = vector);
    }
    for (let position = 0; position < values.length; position++) {
      const value = values[position];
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
      else if (field.type === "GEOSHAPE") {
        const shape = shapeOf(text, field.coordinates!);
        if (typeof shape === "string") return shape;
        for (const [axis, extent] of shape.extents.entries())
          entries.numbers.push([axisOf(field, axis), ...extent]);
      } else {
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
    const [wordHead, stemHead] = [NEXT + headOf(field, TokenKind.word), SAME + headOf(field, TokenKind.stem)];
    const hasStems = !flags.includes("NOSTEM");
    const known = this.known.get(language) ?? this.known.set(language, new Map()).get(language)!;
    for (const written of writtenWords(text, language)) {
      const word = known.get(written) ?? this.learn(known, written, language);
      if (word.isStopword) continue;
      entries.tokens += wordHead + word.text;
      if (hasStems && word.stem !== undefined) entries.tokens += stemHead + word.stem;
      if (field.phonetic !== undefined && (word.sound ??= soundOf(unescaped(written)) ?? null) !== null)
        entries.tokens += SAME + tokenOf(field, TokenKind.sound, word.sound);
      word.frequency = word.document === this.document ? word.frequency + 1 : 1;
      word.document = this.document;
      entries.peak = Math.max(entries.peak, word.frequency);
      entries.length++;
    }
  }

  private learn(known: Map<ByteString, KnownWord>, cut: ByteString, language: string): KnownWord {
    // V8 cuts a longer word out of its text without a copy, so the cache would keep the whole text alive.
    const written = cut.length > 12 ? bytesOf(cut).toString("latin1") : cut;
    const plain = unescaped(written);
    const stem = stemOf(plain, language);
    const word = {
      isStopword: this.stopwords.has(plain),
      text: tokenText(plain),
      stem: stem === plain ? undefined : tokenText(stem),
      sound: undefined,
      document: 0,
      frequency: 0,
    };
    this.knownCount += 1 + (written.length >> 5);
    known.set(written, word);
    return word;
  }
}

/** `trim` would also remove the byte a0, which ends some characters of UTF-8. */
function trimmed(tag: ByteString): ByteString {
  let [start, end] = [0, tag.length];
  while (tag[start] === " ") start++;
  while (end > start && tag[end - 1] === " ") end--;
  return tag.slice(start, end);
}
