// Finds the words and tags of a query in FTS5's index, and scores them. The statistics are those of this shard.

import { Glob, prefixEnd } from "../../base/index";
import type { ByteString } from "../../base/index";
import type { Field } from "../language/definition";
import type { Pattern, Term } from "../language/query";
import type { QueryOptions } from "../language/requests";
import { editDistance } from "../language/text";
import { TokenKind, tokenOf, wordOf } from "./entries";
import type { IndexReader } from "./index-reader";
import { NO_MATCHES, counted, positionOf, scored, union } from "./matches";
import type { Matches } from "./matches";

/** The usual parameters of Okapi BM25. */
const [K1, B] = [1.2, 0.75];
const WORDS_A_PAGE = 10_000;

/** A condition on the table `occurrences`, and its parameters. */
type Lookup = readonly [where: string, parameters: readonly ByteString[]];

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

  /** The word as it is written and the words of its stem count as two terms, so the former ranks higher. */
  matches(term: Term): Matches {
    const { fields } = term;
    const ofVariant = (lookups: readonly Lookup[]): Matches => {
      const found = lookups.map(([where, parameters], at) =>
        counted(
          this.store.database.numbers(`SELECT doc FROM occurrences WHERE ${where}`, parameters),
          fields[at]!.weight,
        ),
      );
      const frequencies = found.reduce(union, NO_MATCHES);
      return fields[0]?.type === "TAG" ? scored(frequencies.ids) : this.withScores(frequencies);
    };
    return this.variantsOf(term).map(ofVariant).reduce(union);
  }

  /** The sorted positions of these terms in each of the documents. */
  positions(terms: readonly Term[], ids: Float64Array): number[][] {
    const positions = Array.from(ids, (): number[] => []);
    for (const [where, parameters] of terms.flatMap((term) => this.variantsOf(term).flat())) {
      this.check();
      const pairs = this.store.database.numbers(
        `SELECT doc, offset FROM occurrences WHERE ${where}`,
        parameters,
      );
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
      const token = tokenOf(field, TokenKind.word, pattern.text);
      if (pattern.kind === "exact") return ["term = ?", [token]];
      if (pattern.kind === "prefix") return ["term >= ? AND term < ?", [token, prefixEnd(token)!]];
      return [
        "term = ?",
        Array.from(this.words(field, pattern).keys(), (word) => tokenOf(field, TokenKind.word, word)),
      ];
    });
    if (stem === undefined) return [written];
    const stemmed = fields.map((field): Lookup => {
      const kinds = stem === pattern.text ? [TokenKind.stem] : [TokenKind.stem, TokenKind.word];
      return [
        "term = ?",
        field.flags.includes("NOSTEM") ? [] : kinds.map((kind) => tokenOf(field, kind, stem)),
      ];
    });
    // A word that is its own stem has no second token. It counts in both variants all the same.
    const withOwn = stemmed.map(([where, tokens], at): Lookup => [where, [...tokens, ...written[at]![1]]]);
    const variants = [written, stem === pattern.text ? withOwn : stemmed];
    if (sound === undefined) return variants;
    return [...variants, fields.map((field) => ["term = ?", [tokenOf(field, TokenKind.sound, sound)]])];
  }

  private withScores({ ids, scores: frequencies }: Matches): Matches {
    const { scorer, store } = this;
    if (store.definition.options.includes("NOFREQS")) frequencies.fill(1);
    if (scorer === undefined || scorer === "DISMAX" || scorer === "DOCSCORE")
      return { ids, scores: frequencies };
    const { documents, words } = store.state;
    const sizes = store.database.numbers(
      `SELECT ${scorer === "TFIDF" ? "peak" : "length"} FROM docs WHERE id = ?`,
      ids,
    );
    if (scorer.startsWith("TFIDF")) {
      const rarity = Math.log2(1 + documents / ids.length);
      return { ids, scores: frequencies.map((frequency, at) => (rarity * frequency) / (sizes[at]! || 1)) };
    }
    const rarity = Math.log(1 + (documents - ids.length + 0.5) / (ids.length + 0.5));
    const damping = (at: number): number => K1 * (1 - B + (B * sizes[at]! * documents) / (words || 1));
    return {
      ids,
      scores: frequencies.map((frequency, at) => (rarity * frequency * (K1 + 1)) / (frequency + damping(at))),
    };
  }
}
