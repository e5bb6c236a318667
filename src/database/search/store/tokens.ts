// Turns the texts and tags of a document into the tokens of the inverted index.
//
// A token is the number of its field (two characters), its kind, and its text. The TEXT field 0 with "Kings sing" gives:
//
//   01 "  wkings"   02 "  sking"   01 "  wsing"        01: the next position; 02: the same position; 00: no position

import { createHash } from "node:crypto";
import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition, Field } from "../language/definition";
import { isLanguage, soundOf, toUtf8 } from "../language/text";
import { foldedCase, isGap, normalStem, normalWord, slicesOf, writtenWords } from "../language/tokenizer";
import { optionOf, valuesOf } from "./document";
import type { Found } from "./document";

/** A tag counts as a word. */
export const TokenKind = { word: "w", stem: "s", sound: "p", missing: "m" } as const;
/** Every document has this token. */
export const EVERY_DOCUMENT = "\x7f";
const TOKEN_HEAD_BYTES = 3;
const [NOWHERE, NEXT, SAME] = ["\0", "\x01", "\x02"];
/** The rest of a longer text is replaced by a digest. */
const MAX_TEXT_BYTES = 8192;
const DIGEST_BYTES = 28;
const PART_BYTES = 1024 * 1024;
const MAX_KNOWN_WORDS = 40_000;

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
  const hash = createHash("sha1");
  for (let at = 0; at < bytes.length; at += PART_BYTES)
    hash.update(bytes.slice(at, at + PART_BYTES), "latin1");
  return hash.digest("base64");
}

/** Everything about a word that does not depend on its index. */
interface KnownWord {
  /** Empty for a gap. */
  readonly plain: ByteString;
  readonly isGap: boolean;
  // These are texts of tokens. `stem` is undefined if the word is its own stem.
  readonly text: ByteString;
  readonly stem: ByteString | undefined;
  /** Found when a field needs it. null if the word has none. */
  sound: ByteString | null | undefined;
  /** The number of the last document with this word, and how often it occurs there. */
  document: number;
  frequency: number;
}

/** Remembers the words that the indexes of a thread have met. */
export class Lexicon {
  /** Numbers the documents. */
  documents = 0;
  /** By language, and then as they are written. */
  private readonly known = new Map<string, Map<string, KnownWord>>();
  /** A long word counts as several. */
  private count = 0;

  wordsOf(language: string): ReadonlyMap<string, KnownWord> {
    if (this.count > MAX_KNOWN_WORDS) {
      this.known.clear();
      this.count = 0;
    }
    return this.known.get(language) ?? this.known.set(language, new Map()).get(language)!;
  }

  learn(cut: string, language: string): KnownWord {
    // V8 cuts a longer word out of its text without a copy, so the cache would keep the whole text alive.
    const written = cut.length > 12 ? structuredClone(cut) : cut;
    const plain = isGap(written) ? "" : normalWord(written);
    const stem = normalStem(written, language);
    const word = {
      plain,
      isGap: isGap(written),
      text: tokenText(plain),
      stem: stem === plain ? undefined : tokenText(stem),
      sound: undefined,
      document: 0,
      frequency: 0,
    };
    this.count += 1 + (written.length >> 5);
    this.known.get(language)!.set(written, word);
    return word;
  }
}

/** The tokens of one document. */
export class Tokens {
  /** Those after the last part. */
  rest: ByteString = NOWHERE + EVERY_DOCUMENT;
  hasParts = false;
  /** The number of words, and that of the most frequent one. */
  length = 0;
  peak = 1;
  /** Of all tokens. */
  checksum = 0;
  private readonly language: string;
  private readonly number: number;

  /** The values must fit their fields. `takePart` gets the first tokens of a long document. */
  constructor(
    definition: Definition,
    private readonly stopwords: ReadonlySet<ByteString>,
    private readonly lexicon: Lexicon,
    found: readonly Found[],
    private readonly takePart: (tokens: ByteString) => void,
  ) {
    const given = optionOf(definition, found, definition.languageField);
    this.language = isLanguage(given) ? given.toLowerCase() : definition.language;
    this.number = ++lexicon.documents;
    for (const field of definition.fields) {
      const { flags, number, type } = field;
      if (found[number]!.length === 0 && flags.includes("INDEXMISSING"))
        this.rest += NOWHERE + tokenOf(field, TokenKind.missing, "");
      if ((type !== "TEXT" && type !== "TAG") || flags.includes("NOINDEX")) continue;
      for (const [at, value] of valuesOf(definition, found[number]!).entries()) {
        const text = definition.on === "JSON" ? toUtf8(String(value)) : (value as ByteString);
        // This takes a position, so that no phrase spans two values of an array.
        if (type === "TEXT" && at > 0) this.rest += NEXT;
        if (type === "TEXT") this.addText(field, text);
        else this.addTags(field, text);
      }
    }
    this.addToChecksum();
  }

  private addToChecksum(): void {
    this.checksum = (31 * this.checksum + keyHashOfString(this.rest)) % 2 ** 32;
  }

  private endPartIfFull(): void {
    if (this.rest.length < PART_BYTES) return;
    this.addToChecksum();
    this.takePart(this.rest);
    this.rest = "";
    this.hasParts = true;
  }

  private addTags(field: Field, text: ByteString): void {
    const { flags, separator } = field;
    for (let start = 0; start <= text.length;) {
      const next = separator === "" ? -1 : text.indexOf(separator, start);
      const end = next < 0 ? text.length : next;
      const tag = separator === "" ? text : trimmed(text.slice(start, end));
      if (tag !== "" || flags.includes("INDEXEMPTY"))
        this.rest +=
          NOWHERE + tokenOf(field, TokenKind.word, flags.includes("CASESENSITIVE") ? tag : foldedCase(tag));
      this.endPartIfFull();
      start = end + 1;
    }
  }

  private addText(field: Field, text: ByteString): void {
    const { language, lexicon, number, stopwords } = this;
    if (text === "" && field.flags.includes("INDEXEMPTY"))
      this.rest += NOWHERE + tokenOf(field, TokenKind.word, "");
    const [wordHead, stemHead] = [NEXT + headOf(field, TokenKind.word), SAME + headOf(field, TokenKind.stem)];
    const hasStems = !field.flags.includes("NOSTEM");
    for (const slice of slicesOf(text)) {
      const known = lexicon.wordsOf(language);
      for (const written of writtenWords(slice)) {
        const word = known.get(written) ?? lexicon.learn(written, language);
        if (word.isGap) this.rest += NEXT;
        if (word.plain === "" || stopwords.has(word.plain)) continue;
        this.rest += wordHead + word.text;
        if (hasStems && word.stem !== undefined) this.rest += stemHead + word.stem;
        if (field.phonetic !== undefined) {
          word.sound ??= soundOf(word.plain) ?? null;
          if (word.sound !== null) this.rest += SAME + tokenOf(field, TokenKind.sound, word.sound);
        }
        word.frequency = word.document === number ? word.frequency + 1 : 1;
        word.document = number;
        this.peak = Math.max(this.peak, word.frequency);
        this.length++;
      }
      this.endPartIfFull();
    }
  }
}

/** `trim` would also remove the byte a0, which ends some characters of UTF-8. */
function trimmed(tag: ByteString): ByteString {
  let [start, end] = [0, tag.length];
  while (tag[start] === " ") start++;
  while (end > start && tag[end - 1] === " ") end--;
  return tag.slice(start, end);
}
