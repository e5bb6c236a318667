// Runs one query on one shard's index. It finds all matches only if it is asked for them: a sorted page may test just a few documents.

import type { ByteString } from "../../../base/primitives/index";
import { ALL, termsOf } from "../language/query";
import type { Condition, Nearest, Query, Term } from "../language/query";
import type { QueryOptions } from "../language/requests";
import { refusal } from "../language/words";
import type { ProfileNode, Profiler } from "../results/profile";
import type { IndexReader } from "../store/index-reader";
import { ConditionSearch } from "./condition-search";
import { among, scaled, scored } from "./matches";
import type { BestMatches, Matches } from "./matches";
import { TermSearch } from "./term-search";
import { VectorSearch } from "./vector-search";
import type { Guard } from "./vector-search";
import { VisibleDocuments } from "./visibility";
import type { Visibility } from "./visibility";

const MAX_PROFILED_WORDS = 10_000;
/** An estimate counts a range only up to here. */
const MAX_COUNTED = 2000;
/** A candidate is looked for in a block of postings, of which about this many come before it. */
const POSTINGS_PER_CANDIDATE = 100;

export function plainRun(
  store: IndexReader,
  visibility: Visibility,
  guard: Guard,
  condition = ALL,
): QueryRun {
  return new QueryRun(store, { condition, nearest: undefined, distances: [] }, visibility, undefined, guard);
}

/** Returns a function that counts the visible documents that a condition matches. */
export function visibleCounter(
  store: IndexReader,
  visibility: Visibility,
  guard: Guard,
): (condition: Condition) => number {
  return (condition) => plainRun(store, visibility, guard, condition).count;
}

export class QueryRun {
  readonly check: () => void;
  /** The query has no condition, and all documents are visible. */
  readonly isEverything: boolean;
  private readonly terms: TermSearch;
  private readonly vectors: VectorSearch;
  private readonly conditions: ConditionSearch;
  private readonly visible: VisibleDocuments;
  /** The visible documents, if a profile must not tell anything about the others. */
  private readonly shown: Float64Array | undefined;
  private found: Matches | undefined;

  /** Without a scorer, the scores mean nothing. */
  constructor(
    readonly store: IndexReader,
    readonly query: Query,
    visibility: Visibility,
    readonly scorer: QueryOptions["scorer"] | undefined,
    guard: Guard,
    private readonly profiler?: Profiler,
  ) {
    const { check } = guard;
    this.check = check;
    this.terms = new TermSearch(store, scorer, check);
    this.vectors = new VectorSearch(store, guard);
    this.visible = new VisibleDocuments(store, visibility, check);
    this.isEverything = query.condition.kind === "all" && this.visible.areAll;
    const shown =
      profiler === undefined || this.visible.areAll
        ? undefined
        : plainRun(store, visibility, guard).matches.ids;
    this.shown = shown;
    const { terms, vectors } = this;
    const rarity =
      shown &&
      ((condition: Condition): number =>
        new ConditionSearch({ store, terms, vectors, check }).find(condition, shown).ids.length);
    this.conditions = new ConditionSearch({ store, terms, vectors, check, profiler, rarity });
    if (profiler !== undefined || query.nearest !== undefined) this.found = this.findAll();
  }

  get matches(): Matches {
    this.found ??= this.findAll();
    return this.found;
  }

  /** The number of matches, if it is known without further work. */
  get knownCount(): number | undefined {
    return this.found?.ids.length ?? (this.isEverything ? this.store.state.documents : undefined);
  }

  get count(): number {
    return this.knownCount ?? this.matches.ids.length;
  }

  /** No more documents than these match. */
  get estimate(): number {
    const { documents } = this.store.state;
    const estimate = this.knownCount ?? this.conditions.estimate(this.query.condition, MAX_COUNTED);
    return this.knownCount ?? (estimate >= MAX_COUNTED ? documents : Math.min(estimate, documents));
  }

  /** By the names of their properties, and then by id. They are known for the matches that were found so far. */
  get distances(): ReadonlyMap<ByteString, ReadonlyMap<number, number>> {
    return this.conditions.distances;
  }

  /** undefined without a profiler. */
  get profile(): ProfileNode | undefined {
    const { profiler, query } = this;
    const { condition, nearest } = query;
    const root = profiler?.nodeOf(condition, (term) => this.wordsOf(term));
    if (root === undefined || nearest === undefined) return root;
    const { ms, count } = profiler!.figuresOf(nearest);
    return {
      type: "VECTOR",
      title: undefined,
      ms,
      count,
      most: nearest.count,
      children: condition.kind === "all" ? [] : [root],
    };
  }

  /** Whether finding all matches is likely to decode more postings than these. */
  decodesMoreThan(postings: number): boolean {
    const counts = termsOf(this.query.condition).map((term) => this.terms.estimate(term));
    const sumUpTo = (most: number): number => counts.reduce((sum, count) => sum + Math.min(count, most), 0);
    return sumUpTo(Infinity) > postings && sumUpTo(POSTINGS_PER_CANDIDATE * this.estimate) > postings;
  }

  /** The `wanted` best matches and their ties, if they can be found without a list of all matches. */
  best(wanted: number): BestMatches | undefined {
    const { condition } = this.query;
    const { score, scoreField } = this.store.definition;
    const isPlain =
      this.found === undefined && this.visible.areAll && scoreField === undefined && score === 1;
    return isPlain && condition.kind === "term" ? this.terms.best(condition, wanted) : undefined;
  }

  /** The matches among these documents, whose ids are rising. */
  among(ids: Float64Array): Matches {
    return this.found === undefined ? this.withDocumentScores(this.passing(ids)) : among(this.found, ids);
  }

  private findAll(): Matches {
    const { nearest } = this.query;
    return this.withDocumentScores(
      nearest === undefined ? this.passing() : this.conditions.measured(nearest, () => this.nearest(nearest)),
    );
  }

  /** The visible matches of the condition. */
  private passing(ids?: Float64Array): Matches {
    const { conditions, query, shown, visible } = this;
    if (shown !== undefined)
      return conditions.find(query.condition, ids === undefined ? shown : among(scored(shown), ids).ids);
    return visible.among(
      conditions.find(
        query.condition,
        ids ?? (visible.areAll ? undefined : visible.candidates(this.estimate)),
      ),
    );
  }

  private nearest(nearest: Nearest): Matches {
    let all: Matches | undefined;
    const filter = {
      estimate: this.estimate,
      all: (): Float64Array => {
        all = this.passing();
        return all.ids;
      },
      among: (ids: Float64Array): Float64Array => this.passing(ids).ids,
    };
    // A profile shows all matches of the filter.
    const profiled = this.profiler === undefined || this.isEverything ? undefined : filter.all();
    const known = profiled && {
      estimate: profiled.length,
      all: () => profiled,
      among: (ids: Float64Array) => among(all!, ids).ids,
    };
    const best = new Map(this.vectors.nearest(nearest, this.isEverything ? undefined : (known ?? filter)));
    this.conditions.distances.set(nearest.name!, best);
    const ids = Float64Array.from(best.keys()).sort();
    if (all !== undefined) return among(all, ids);
    return this.isEverything || this.scorer === undefined ? scored(ids, 1) : this.passing(ids);
  }

  /** The words that a pattern stands for, each with the number of its documents. */
  private wordsOf({ fields, pattern }: Term): (readonly [word: ByteString, documents: number])[] {
    const { shown, terms } = this;
    const found = fields.flatMap((field) =>
      [...terms.words(field, pattern)].flatMap(([text, all]) => {
        this.check();
        const word: Term = { kind: "term", fields: [field], pattern: { kind: "exact", text } };
        const documents = shown === undefined ? all : terms.matches(word, shown).ids.length;
        return documents === 0 ? [] : [[text, documents] as const];
      }),
    );
    if (found.length > MAX_PROFILED_WORDS)
      throw refusal(`A profile has at most ${MAX_PROFILED_WORDS} words for a pattern`);
    return found;
  }

  private withDocumentScores(matches: Matches): Matches {
    const { scorer, store } = this;
    const { score, scoreField } = store.definition;
    if (scorer === undefined) return matches;
    const { ids, scores } = scorer === "DOCSCORE" ? scored(matches.ids, 1) : matches;
    if (scoreField === undefined) return scaled({ ids, scores }, score);
    return { ids, scores: store.columnOf("score", ids).map((own, at) => own * scores[at]!) };
  }
}
