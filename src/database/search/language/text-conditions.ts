// Makes the conditions for the words, phrases and patterns of a query. A text that has only stop words gives undefined.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition, Field } from "./definition";
import { affixPattern, checkEmptyIsIndexed, wildcardPattern } from "./field-conditions";
import { NOTHING } from "./query";
import type { Condition, Intersection, Pattern, Synonyms, Term } from "./query";
import type { QueryOptions } from "./requests";
import { isAscii, soundOf, unescaped } from "./text";
import { gapsAmong, isUnspaced, normalStem, normalText, piecesOf } from "./tokenizer";
import type { PlacedWord } from "./tokenizer";
import { refusal } from "./words";

type Fields = readonly Field[];

/** A word counts once for each field in which it is searched. */
const MAX_LOOKUPS = 250_000;

function exact(text: ByteString): Pattern {
  return { kind: "exact", text };
}

/** The words of a pattern or a synonym. Only characters beyond ASCII divide it. */
function divided(text: ByteString): readonly [words: ByteString[], gaps: number] {
  if (isAscii(text)) return [[normalText(unescaped(text))], 0];
  const placed = piecesOf(text).flat();
  return [placed.map(({ word }) => word), gapsAmong(placed)];
}

function joined(kind: "and" | "or", parts: readonly (Condition | undefined)[]): Condition | undefined {
  const children = parts.filter((part) => part !== undefined);
  return children.length > 1 ? { kind, children } : children[0];
}

export class TextConditions {
  /** All terms with a sound. */
  readonly sounding: Term[] = [];
  private readonly stopwords: readonly ByteString[];
  private lookups = 0;
  private normalSynonyms: readonly (readonly ByteString[])[] | undefined;

  /** `check` throws when the time is over. */
  constructor(
    private readonly definition: Definition,
    private readonly options: QueryOptions,
    private readonly synonyms: Synonyms,
    private readonly check: () => void,
  ) {
    this.stopwords = options.keepsStopwords ? [] : definition.stopwords;
  }

  intersection(made: Intersection): Intersection {
    if ((made.slop !== undefined || made.isInOrder === true) && this.definition.options.includes("NOOFFSETS"))
      throw refusal("An index with NOOFFSETS has no phrases, SLOP or INORDER");
    return made;
  }

  /** Punctuation beyond ASCII may divide the text. Then all its pieces must occur, in any order. */
  unquoted(fields: Fields, text: ByteString): Condition | undefined {
    const expands = !this.options.isVerbatim;
    return joined(
      "and",
      piecesOf(text).map((words) => this.words(fields, words, expands)),
    );
  }

  phrase(fields: Fields, text: ByteString, expands: boolean): Condition | undefined {
    if (text === "") {
      checkEmptyIsIndexed(fields);
      return this.term(fields, exact(""));
    }
    const pieces = piecesOf(text);
    const found = this.words(fields, pieces.flat(), expands);
    if (pieces.length > 1 && found?.kind === "or") this.intersection({ kind: "and", children: [], slop: 0 });
    return found;
  }

  /** The text has a star before it, after it, or both. Of several words, they concern the first and the last. */
  affixed(fields: Fields, before: string, text: ByteString, after: string): Condition {
    const [words, gaps] = divided(text);
    const patterns = words.map((word, at) =>
      isUnspaced(word)
        ? exact(word)
        : affixPattern(at === 0 ? before : "", word, at === words.length - 1 ? after : ""),
    );
    return this.sequence(
      fields,
      patterns.filter(({ kind, text: word }) => kind !== "exact" || !this.stopwords.includes(word)),
      gaps,
    );
  }

  /** Without spaces, a pattern spans several words. Its literal parts must then occur in their order. */
  wildcard(fields: Fields, text: ByteString): Condition {
    if (!isUnspaced(text)) return this.term(fields, wildcardPattern(normalText(text)));
    const parts = text.split(/[*?]+/).filter((part) => part !== "");
    return {
      kind: "and",
      children: parts.map((part) => this.affixed(fields, "*", part, "*")),
      isInOrder: true,
    };
  }

  /** Any character is one mistake away from any other. So text without spaces must occur as it is. */
  fuzzy(fields: Fields, text: ByteString, distance: number): Condition | undefined {
    const [words, gaps] = divided(text);
    return this.sequence(
      fields,
      words.map((word) => (isUnspaced(word) ? exact(word) : { kind: "fuzzy", text: word, distance })),
      gaps,
    );
  }

  private term(fields: Fields, pattern: Pattern): Term {
    this.check();
    this.lookups += fields.length;
    if (this.lookups > MAX_LOOKUPS)
      throw refusal(`The query has too many words: at most ${MAX_LOOKUPS}, counted once for each field`);
    return { kind: "term", fields, pattern };
  }

  /** Words that follow one another in one field. */
  private sequence(fields: Fields, patterns: readonly Pattern[], gaps: number): Condition {
    if (patterns.length < 2) return patterns.length === 0 ? NOTHING : this.term(fields, patterns[0]!);
    const inField = (field: Field): Condition => ({
      kind: "and",
      children: patterns.map((pattern) => this.term([field], pattern)),
      slop: gaps,
      isInOrder: true,
    });
    return { kind: "or", children: fields.map(inField) };
  }

  /** `expands` adds synonyms, and the stem and the sound of a single word. */
  private words(fields: Fields, all: readonly PlacedWord[], expands: boolean): Condition | undefined {
    const kept = all.filter(({ word }) => !this.stopwords.includes(word));
    if (kept.length === 0) return undefined;
    const words = kept.map(({ word }) => word);
    const text = words.join("");
    const verbatim = (): Condition => this.sequence(fields, words.map(exact), gapsAmong(all));
    if (!expands || (words.length > 1 && !isUnspaced(text))) return verbatim();
    this.normalSynonyms ??= this.synonyms.map(([, group]) =>
      group.map((word) => (isAscii(word) ? word : normalText(word))),
    );
    const others = new Set(this.normalSynonyms.flatMap((group) => (group.includes(text) ? group : [])));
    others.delete(text);
    return joined("or", [
      words.length > 1 ? verbatim() : this.stemmed(fields, kept[0]!),
      ...[...others].map((other) => {
        const [parts, gaps] = isAscii(other) ? [[other], 0] : divided(other);
        return this.sequence(fields, parts.map(exact), gaps);
      }),
    ]);
  }

  private stemmed(fields: Fields, { word, written }: PlacedWord): Term {
    const { kind, pattern } = this.term(fields, exact(word));
    const term: Term = {
      kind,
      fields,
      pattern,
      stem: normalStem(written, this.options.language ?? this.definition.language),
      sound: fields.some(({ phonetic }) => phonetic !== undefined) ? soundOf(word) : undefined,
    };
    if (term.sound !== undefined) this.sounding.push(term);
    return term;
  }
}
