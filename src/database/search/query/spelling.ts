// One shard's part of FT.SPELLCHECK: which words are like those of a query, and how many documents have them.

import type { ByteString } from "../../../base/primitives/index";
import { termsOf } from "../language/query";
import type { Condition, Query, Synonyms } from "../language/query";
import type { SpellRequest } from "../language/requests";
import { isUnspaced, normalText } from "../language/tokenizer";
import { refusal, shown } from "../language/words";
import type { IndexReader } from "../store/index-reader";
import { visibleCounter } from "./query-run";
import { TermSearch, matcherOf } from "./term-search";
import type { Guard } from "./vector-search";
import type { Visibility } from "./visibility";

export interface Spelling {
  readonly documents: number;
  /** A word of a dictionary may have no documents. */
  readonly terms: readonly (readonly [
    term: ByteString,
    similar: readonly (readonly [word: ByteString, documents: number])[],
  ])[];
}

const MAX_SIMILAR_WORDS = 10_000;

export function spellingOf(
  store: IndexReader,
  query: Query,
  request: SpellRequest,
  job: Visibility & { readonly dictionaries: Synonyms },
  guard: Guard,
): Spelling {
  const dictionaries = new Map(job.dictionaries);
  const wordsOf = (name: ByteString): readonly ByteString[] => {
    if (!dictionaries.has(name)) throw refusal(`Dict does not exist: ${shown(name)}`);
    return dictionaries.get(name)!;
  };
  const [included, excluded] = [
    request.included.flatMap(wordsOf).map((word) => [normalText(word), word] as const),
    new Set(request.excluded.flatMap(wordsOf).map(normalText)),
  ];
  const [count, search] = [visibleCounter(store, job, guard), new TermSearch(store, undefined, guard.check)];
  const checked = termsOf(query.condition).filter(
    ({ fields, pattern: { kind, text } }) =>
      fields[0]?.type === "TEXT" && kind === "exact" && !excluded.has(text) && !isUnspaced(text),
  );
  let total = 0;
  const terms = [...new Map(checked.map(({ fields, pattern }) => [pattern.text, fields]))].map(
    ([text, fields]) => {
      const pattern = { kind: "fuzzy", text, distance: request.distance } as const;
      const fits = matcherOf(pattern);
      // A word of a dictionary keeps its spelling.
      const listed = new Map(included.filter(([normal]) => fits(normal)));
      const similar = new Set([
        ...listed.keys(),
        ...fields.flatMap((field) => [...search.words(field, pattern).keys()]),
      ]);
      total += similar.size;
      if (total > MAX_SIMILAR_WORDS)
        throw refusal(`More than ${MAX_SIMILAR_WORDS} words are similar. Lower the DISTANCE`);
      const exactly = (word: ByteString): Condition => ({
        kind: "term",
        fields,
        pattern: { kind: "exact", text: word },
      });
      const counted = [...similar].map((word) => [word, count(exactly(word))] as const);
      const found = counted.filter(([word, documents]) => documents > 0 || listed.has(word));
      return [
        text,
        found.map(
          ([word, documents]) => [word === text ? word : (listed.get(word) ?? word), documents] as const,
        ),
      ] as const;
    },
  );
  return { documents: count({ kind: "all" }), terms };
}

/** The suggestions for each term that no shard has, the most frequent first. A score is the share of the documents that have the word. */
export function suggestionsOf(
  shards: readonly Spelling[],
): (readonly [term: ByteString, suggestions: (readonly [word: ByteString, score: number])[]])[] {
  const all = shards.reduce((sum, { documents }) => sum + documents, 0) || 1;
  return shards[0]!.terms.flatMap(([term], at) => {
    const counts = new Map<ByteString, number>();
    for (const [word, documents] of shards.flatMap(({ terms }) => terms[at]![1]))
      counts.set(word, (counts.get(word) ?? 0) + documents);
    const sorted = [...counts].sort(([a, one], [b, other]) => other - one || (a < b ? -1 : 1));
    return (counts.get(term) ?? 0) > 0
      ? []
      : [[term, sorted.map(([word, documents]) => [word, documents / all] as const)] as const];
  });
}
