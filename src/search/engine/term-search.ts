// Finds the words and tags of a query in FTS5's index, and scores them. The statistics are those of this shard.

import { Glob, prefixEnd } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Field } from "../language/definition";
import type { Pattern, Term } from "../language/query";
import type { QueryOptions } from "../language/requests";
import { editDistance } from "../language/text";
import { NEXT, TokenKind, tokenOf, wordOf } from "./entries";
import type { IndexReader } from "./index-reader";
import { NO_MATCHES, counted, positionOf, scaled, scored, union } from "./matches";
import type { Matches } from "./matches";

/** The usual parameters of Okapi BM25. */
const [K1, B] = [1.2, 0.75];
const WORDS_A_PAGE = 10_000;

/** Some tokens, or all that begin with one. */
type Lookup = readonly [tokens: readonly ByteString[], isPrefix?: boolean];

/** The ids of documents, each as often as it has a token. With `withPositions`, each is followed by the position. */
export function occurrencesOf(
  { database }: IndexReader,
  [tokens, isPrefix]: Lookup,
  withPositions = false,
): Float64Array {
  const phrases = tokens.map(
    (token) => `"${NEXT}${token.replaceAll('"', '""')}"${isPrefix === true ? "*" : ""}`,
  );
  return database.occurrences(phrases, withPositions);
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
  /** Without a scorer, the scores mean nothing. `check` throws when the time is over. */
  constructor(
    private readonly store: IndexReader,
    private readonly scorer: QueryOptions["scorer"] | undefined,
    private readonly check: () => void,
  ) {}

  /** The word as it is written, the words of its stem and those of its sound count as separate terms. So the first ranks highest. */
  matches(term: Term): Matches {
    const { fields, pattern, stem } = term;
    const [written, ...others] = this.variantsOf(term).map((lookups) =>
      lookups
        .map((lookup, at) => counted(occurrencesOf(this.store, lookup), fields[at]!.weight))
        .reduce(union, NO_MATCHES),
    ) as [Matches, ...Matches[]];
    if (fields[0]?.type === "TAG") return scored(written.ids);
    const own = this.withScores(written);
    return others.reduce((all, frequencies, at) => {
      // A word that is its own stem has no second token. It counts in both variants all the same.
      if (at > 0 || stem !== pattern.text) return union(all, this.withScores(frequencies));
      return frequencies.ids.length === 0
        ? scaled(own, 2)
        : union(own, this.withScores(union(written, frequencies)));
    }, own);
  }

  /** The sorted positions of these terms in each of the documents. */
  positions(terms: readonly Term[], ids: Float64Array): number[][] {
    const positions = Array.from(ids, (): number[] => []);
    for (const lookup of terms.flatMap((term) => this.variantsOf(term).flat())) {
      this.check();
      const pairs = occurrencesOf(this.store, lookup, true);
      for (let at = 0; at < pairs.length; at += 2)
        positions[positionOf(ids, pairs[at]!)]?.push(pairs[at + 1]!);
    }
    return positions.map((each) => each.sort((one, other) => one - other));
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
        `SELECT term, doc FROM vocabulary WHERE term >= ? AND term < ? LIMIT ${WORDS_A_PAGE}`,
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

  /** For each variant of the term, one lookup for each field. */
  private variantsOf({ fields, pattern, stem, sound }: Term): readonly (readonly Lookup[])[] {
    const written = fields.map((field): Lookup => {
      const isSingle = pattern.kind === "exact" || pattern.kind === "prefix";
      const words = isSingle ? [pattern.text] : [...this.words(field, pattern).keys()];
      return [words.map((word) => tokenOf(field, TokenKind.word, word)), pattern.kind === "prefix"];
    });
    if (stem === undefined) return [written];
    const kinds = stem === pattern.text ? [TokenKind.stem] : [TokenKind.stem, TokenKind.word];
    const stemmed = fields.map((field): Lookup => [
      field.flags.includes("NOSTEM") ? [] : kinds.map((kind) => tokenOf(field, kind, stem)),
    ]);
    if (sound === undefined) return [written, stemmed];
    return [written, stemmed, fields.map((field) => [[tokenOf(field, TokenKind.sound, sound)]])];
  }

  private withScores(matches: Matches): Matches {
    const { scorer, store } = this;
    const { ids, scores: frequencies } = store.definition.options.includes("NOFREQS")
      ? scored(matches.ids, 1)
      : matches;
    if (scorer === undefined || scorer === "DISMAX" || scorer === "DOCSCORE")
      return { ids, scores: frequencies };
    const { documents, words } = store.state;
    const sizes =
      scorer === "TFIDF"
        ? store.database.numbers("SELECT peak FROM docs WHERE id = ?", ids)
        : store.lengthsOf(ids);
    if (scorer.startsWith("TFIDF")) {
      const rarity = Math.log2(1 + documents / ids.length);
      return { ids, scores: frequencies.map((frequency, at) => (rarity * frequency) / (sizes[at]! || 1)) };
    }
    const rarity = Math.log(1 + (documents - ids.length + 0.5) / (ids.length + 0.5));
    const scores = new Float64Array(ids.length);
    for (let at = 0; at < ids.length; at++) {
      const damping = K1 * (1 - B + (B * sizes[at]! * documents) / (words || 1));
      scores[at] = (rarity * frequencies[at]! * (K1 + 1)) / (frequencies[at]! + damping);
    }
    return { ids, scores };
  }
}
