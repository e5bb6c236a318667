// Finds the words and tags of a query in the inverted index, and scores them. The statistics are those of this shard.

import { Glob, prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Field } from "../language/definition";
import type { Pattern, Term } from "../language/query";
import type { QueryOptions } from "../language/requests";
import { editDistance } from "../language/text";
import { NO_SCORING } from "../store/index-reader";
import type { IndexReader } from "../store/index-reader";
import { TokenKind, tokenOf, wordOf } from "../store/tokens";
import { NO_MATCHES } from "./matches";
import type { BestMatches, Matches } from "./matches";

/** The usual parameters of Okapi BM25. */
const [K1, B] = [1.2, 0.75];
const WORDS_A_PAGE = 4096;
/** The documents of several tokens are counted up to here. Beyond, tokens are assumed to be independent. */
const MAX_COUNTED_POSTINGS = 500;

/** A token that some document has. */
interface Lookup {
  readonly token: ByteString;
  readonly documents: number;
  readonly weight: number;
  /** A bit for each variant of its term to which it belongs. */
  variants: number;
}

/** The word as it is written, the words of its stem and those of its sound count as separate terms. So the first ranks highest. */
const Variant = { written: 1, stemmed: 2, sounding: 4 } as const;
const VARIANTS = Object.values(Variant);

/** The documents among the candidates that have one of these tokens. */
export function tokenMatches(
  { database }: IndexReader,
  tokens: readonly ByteString[],
  candidates: Float64Array | undefined,
  scoring = NO_SCORING,
): Matches {
  if (tokens.length === 0) return NO_MATCHES;
  const found = database.matches(tokens, scoring, candidates);
  return { ids: found.subarray(0, found.length / 2), scores: found.subarray(found.length / 2) };
}

/** For each token, the number of documents that have it. */
export function documentsWith({ database }: IndexReader, tokens: readonly ByteString[]): readonly number[] {
  return database.rows(
    "SELECT coalesce((SELECT documents FROM terms WHERE token = ?), 0)",
    tokens,
  ) as number[];
}

/** Tells whether a word fits a pattern. */
export function matcherOf(pattern: Pattern): (word: ByteString) => boolean {
  const { kind, text } = pattern;
  if (pattern.kind === "fuzzy")
    return (word) => editDistance(word, text, pattern.distance) <= pattern.distance;
  const glob = kind === "glob" ? new Glob(text) : undefined;
  return (word) => glob?.matches(word) ?? (kind === "prefix" ? word.startsWith(text) : word === text);
}

export class TermSearch {
  private readonly lookups = new Map<Term, readonly Lookup[]>();

  /** Without a scorer, the scores are 0. `check` throws when the time is over. */
  constructor(
    private readonly store: IndexReader,
    private readonly scorer: QueryOptions["scorer"] | undefined,
    private readonly check: () => void,
  ) {}

  /** No more documents than these have the term. */
  estimate(term: Term): number {
    return this.lookupsOf(term).reduce((sum, { documents }) => sum + documents, 0);
  }

  tokensOf(term: Term): readonly ByteString[] {
    return this.lookupsOf(term).map(({ token }) => token);
  }

  /** A score does not depend on the candidates. */
  matches(term: Term, candidates: Float64Array | undefined): Matches {
    const { scorer, store } = this;
    const isScored = scorer !== undefined && term.fields[0]?.type === "TEXT";
    const scoring = isScored ? this.scoringOf(this.lookupsOf(term)) : NO_SCORING;
    const found = tokenMatches(store, this.tokensOf(term), candidates, scoring);
    if (!isScored || scorer !== "TFIDF") return found;
    return {
      ids: found.ids,
      scores: store.columnOf("peak", found.ids).map((peak, at) => found.scores[at]! / peak),
    };
  }

  /** The `wanted` best matches and their ties. undefined if the postings alone do not give the scores. */
  best(term: Term, wanted: number): BestMatches | undefined {
    const { scorer, store } = this;
    if (scorer === undefined || scorer === "TFIDF" || scorer === "DOCSCORE") return undefined;
    const lookups = this.lookupsOf(term);
    if (term.fields[0]?.type !== "TEXT" || lookups.length === 0) return undefined;
    let longest = 0;
    for (let at = 1; at < lookups.length; at++)
      if (lookups[at]!.documents > lookups[longest]!.documents) longest = at;
    const found = store.database.bestMatches(this.tokensOf(term), this.scoringOf(lookups), longest, wanted);
    const count = found.length >> 1;
    return {
      ids: found.subarray(0, count),
      scores: found.subarray(count, 2 * count),
      total: found[2 * count]!,
    };
  }

  /** The words of a field that fit a pattern, each with the number of its documents. */
  words(field: Field, pattern: Pattern): Map<ByteString, number> {
    const [fits, found] = [matcherOf(pattern), new Map<ByteString, number>()];
    const start =
      pattern.kind === "fuzzy"
        ? ""
        : pattern.kind === "glob"
          ? /^[^*?\\]*/.exec(pattern.text)![0]
          : pattern.text;
    const first = tokenOf(field, TokenKind.word, start);
    for (let from = first; ;) {
      const page = this.store.database.rows(
        `SELECT token, documents FROM terms WHERE token >= ? AND token < ? ORDER BY token LIMIT ${WORDS_A_PAGE}`,
        [from, prefixEnd(first)!],
      );
      for (let at = 0; at < page.length; at += 2) {
        this.check();
        const word = wordOf(page[at] as ByteString);
        if (fits(word)) found.set(word, page[at + 1] as number);
      }
      if (page.length < 2 * WORDS_A_PAGE) return found;
      // No token has this byte.
      from = `${page.at(-2) as ByteString}\x01`;
    }
  }

  private lookupsOf(term: Term): readonly Lookup[] {
    const known = this.lookups.get(term);
    if (known !== undefined) return known;
    const found = term.pattern.kind === "exact" ? this.variantsOf(term) : this.expansionOf(term);
    this.lookups.set(term, found);
    return found;
  }

  private expansionOf({ fields, pattern }: Term): readonly Lookup[] {
    return fields.flatMap((field) =>
      Array.from(this.words(field, pattern), ([word, documents]) => ({
        token: tokenOf(field, TokenKind.word, word),
        documents,
        weight: field.weight,
        variants: Variant.written,
      })),
    );
  }

  private variantsOf({ fields, pattern: { text }, stem, sound }: Term): readonly Lookup[] {
    const wanted: Omit<Lookup, "documents">[] = [];
    for (const field of fields) {
      const add = (kind: string, word: ByteString, variants: number): number =>
        wanted.push({ token: tokenOf(field, kind, word), weight: field.weight, variants });
      // A word that is its own stem has no second token. It counts in both variants all the same.
      add(TokenKind.word, text, stem === text ? Variant.written | Variant.stemmed : Variant.written);
      if (stem !== undefined && !field.flags.includes("NOSTEM")) {
        add(TokenKind.stem, stem, Variant.stemmed);
        if (stem !== text) add(TokenKind.word, stem, Variant.stemmed);
      }
      if (sound !== undefined) add(TokenKind.sound, sound, Variant.sounding);
    }
    const counts = documentsWith(
      this.store,
      wanted.map(({ token }) => token),
    );
    return wanted
      .map(({ token, weight, variants }, at) => ({ token, documents: counts[at]!, weight, variants }))
      .filter(({ documents }) => documents > 0);
  }

  /** In the form of `NativeDatabase.matches`. */
  private scoringOf(lookups: readonly Lookup[]): Float64Array {
    const { scorer, store } = this;
    const { documents, words } = store.state;
    const variants = VARIANTS.filter((variant) => lookups.some((each) => each.variants & variant));
    const isOkapi = scorer === "BM25" || scorer === "BM25STD";
    // A word without other forms has the same tokens in all variants.
    const areAlike = lookups.every((each) => each.variants === lookups[0]!.variants);
    let count: number | undefined;
    const rarityOf = (variant: number): number => {
      if (scorer === "DISMAX" || scorer === "DOCSCORE") return 1;
      if (count === undefined || !areAlike)
        count = this.documentsOf(lookups.filter((each) => each.variants & variant));
      return isOkapi
        ? (K1 + 1) * Math.log(1 + (documents - count + 0.5) / (count + 0.5))
        : Math.log2(1 + documents / count);
    };
    const damping = isOkapi
      ? [1, K1 * (1 - B), (K1 * B * documents) / (words || 1)]
      : scorer === "TFIDF.DOCNORM"
        ? [0, 0, 1]
        : [0, 1, 0];
    const scoring = [
      variants.length,
      ...damping,
      Number(store.definition.options.includes("NOFREQS")),
      ...variants.map(rarityOf),
    ];
    for (const each of lookups)
      for (const variant of variants) scoring.push(each.variants & variant ? each.weight : -1);
    return new Float64Array(scoring);
  }

  /** How many documents have one of these tokens. */
  private documentsOf(lookups: readonly Lookup[]): number {
    if (lookups.length === 1) return lookups[0]!.documents;
    if (lookups.reduce((sum, { documents }) => sum + documents, 0) <= MAX_COUNTED_POSTINGS)
      return tokenMatches(
        this.store,
        lookups.map(({ token }) => token),
        undefined,
      ).ids.length;
    const all = this.store.state.documents;
    return all * (1 - lookups.reduce((share, { documents }) => share * (1 - documents / all), 1));
  }
}
