// Runs one query on one shard's index, and finds all its matches.

import { Glob } from "../../base/index";
import type { ByteString } from "../../base/index";
import { MAX_BREADTH } from "../language/definition";
import { degreesOf, metersBetween } from "../language/places";
import { ALL, termsOf } from "../language/query";
import type { Condition, Intersection, Nearest, Query, Term, VectorCondition } from "../language/query";
import type { QueryOptions } from "../language/requests";
import { refusal } from "../language/words";
import type { ProfileNode, Profiler } from "../results/profile";
import { TokenKind, tokenOf } from "./entries";
import type { IndexReader, SlotRange } from "./index-reader";
import {
  NO_MATCHES,
  areClose,
  common,
  counted,
  except,
  filtered,
  merged,
  scaled,
  scored,
  union,
} from "./matches";
import type { Matches } from "./matches";
import { rangeMatches } from "./range-search";
import { shapeMatches } from "./shape-search";
import { TermSearch, occurrencesOf } from "./term-search";

/** The documents that a query must not see, although the index has them. */
export interface Visibility {
  /** They are on their way to this shard, or have left it. */
  readonly hiddenSlots: readonly SlotRange[];
  /** The user may read only the keys that match one of these globs. undefined: all keys. */
  readonly readable: readonly ByteString[] | undefined;
}

const AT_ONCE = 4096;
const MAX_PROFILED_WORDS = 10_000;
/** A search of the graph computes about this many distances for each candidate that it keeps. */
const DISTANCES_PER_CANDIDATE = 20;
/** A search of the graph cannot be interrupted. So a query can ask for the dearer way only up to here. */
const MAX_FORCED_DISTANCES = 200_000;

/** The ids in parts, between which the time is checked. */
export function* partsOf(ids: Float64Array, check: () => void): Generator<Float64Array> {
  for (let at = 0; at < ids.length; at += AT_ONCE) {
    check();
    yield ids.subarray(at, at + AT_ONCE);
  }
}

/** Rising. */
export function visibleIds(
  store: IndexReader,
  visibility: Visibility,
  check: () => void,
  condition = ALL,
): Float64Array {
  const query = { condition, nearest: undefined, distances: [] };
  return new QueryRun(store, query, visibility, undefined, check).matches.ids;
}

/** Returns a function that counts the visible documents that a condition matches. */
export function visibleCounter(
  store: IndexReader,
  visibility: Visibility,
  check: () => void,
): (condition: Condition) => number {
  const visible = scored(visibleIds(store, visibility, check));
  const everything = { hiddenSlots: [], readable: undefined };
  return (condition) => common(visible, scored(visibleIds(store, everything, check, condition))).ids.length;
}

export class QueryRun {
  readonly matches: Matches;
  /** By the names of their properties, and then by id. */
  readonly distances = new Map<ByteString, ReadonlyMap<number, number>>();
  private readonly terms: TermSearch;
  /** The visible documents, if a profile must not count the others. */
  private readonly shown: Float64Array | undefined;

  /** Without a scorer, the scores mean nothing. `check` throws when the time is over. */
  constructor(
    readonly store: IndexReader,
    readonly query: Query,
    visibility: Visibility,
    private readonly scorer: QueryOptions["scorer"] | undefined,
    readonly check: () => void,
    private readonly profiler?: Profiler,
  ) {
    this.terms = new TermSearch(store, scorer, check);
    const { condition, nearest } = query;
    const hidesSome = visibility.readable !== undefined || visibility.hiddenSlots.length > 0;
    this.shown = profiler !== undefined && hidesSome ? visibleIds(store, visibility, check) : undefined;
    const isFiltered = condition.kind !== "all" || hidesSome;
    const found =
      isFiltered || nearest === undefined ? this.visible(this.find(condition), visibility) : undefined;
    this.matches = this.withDocumentScores(
      nearest === undefined ? found! : this.measured(nearest, () => this.nearest(nearest, found)),
    );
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
      ms: ms + root.ms,
      count,
      most: nearest.count,
      children: condition.kind === "all" ? [] : [root],
    };
  }

  /** The words that a pattern stands for, each with the number of its documents. */
  private wordsOf({ fields, pattern }: Term): (readonly [word: ByteString, documents: number])[] {
    const found = fields.flatMap((field) =>
      [...this.terms.words(field, pattern)].flatMap(([text, all]) => {
        this.check();
        const word: Term = { kind: "term", fields: [field], pattern: { kind: "exact", text } };
        const documents = this.shown === undefined ? all : this.onlyShown(this.evaluate(word)).ids.length;
        return documents === 0 ? [] : [[text, documents] as const];
      }),
    );
    if (found.length > MAX_PROFILED_WORDS)
      throw refusal(`A profile has at most ${MAX_PROFILED_WORDS} words for a pattern`);
    return found;
  }

  private onlyShown(matches: Matches): Matches {
    const { shown } = this;
    return shown === undefined ? matches : common(matches, scored(shown));
  }

  private measured(part: object, run: () => Matches): Matches {
    return this.profiler?.measure(part, () => this.onlyShown(run())) ?? run();
  }

  /** Matches outside `within` may be left out. */
  private find(condition: Condition, within?: Float64Array): Matches {
    return this.measured(condition, () => this.evaluate(condition, within));
  }

  private evaluate(condition: Condition, within?: Float64Array): Matches {
    const { store } = this;
    this.check();
    switch (condition.kind) {
      case "all":
        return scored(store.ids, 1);
      case "term":
        return this.terms.matches(condition);
      case "and":
        return this.intersection(condition);
      case "or":
        return condition.children.reduce((all, child) => union(all, this.find(child)), NO_MATCHES);
      case "not":
      case "optional":
        return this.intersection({ kind: "and", children: [condition] });
      case "weighted":
        return scaled(this.find(condition.child), condition.weight);
      case "missing":
        return counted(occurrencesOf(store, [[tokenOf(condition.field, TokenKind.missing, "")]]), 0);
      case "keys":
        return counted(store.database.numbers("SELECT id FROM docs WHERE key = ?", condition.keys), 0);
      case "range":
        return rangeMatches(store, condition, within);
      case "circle": {
        const { field, center, meters } = condition;
        const band = [field.number, center[1] - degreesOf(meters), center[1] + degreesOf(meters)];
        const rows = store.database.numbers(
          "SELECT id, other, value FROM numbers WHERE field = ? AND value BETWEEN ? AND ?",
          band,
        );
        return counted(
          rows.filter(
            (_, at) => at % 3 === 0 && metersBetween(center, [rows[at + 1]!, rows[at + 2]!]) <= meters,
          ),
          0,
        );
      }
      case "shape":
        return shapeMatches(store, condition, this.check);
      case "near": {
        const near = new Map<number, number>();
        this.eachDistance(
          condition,
          undefined,
          (id, distance) => distance <= condition.radius && near.set(id, distance),
        );
        if (condition.name !== undefined) this.distances.set(condition.name, near);
        return scored(Float64Array.from(near.keys()).sort());
      }
    }
  }

  private intersection({ children, slop, isInOrder = false }: Intersection): Matches {
    const required = children.filter(({ kind }) => kind !== "not" && kind !== "optional");
    // A range is cheaper when there are few candidates.
    const [first, ...rest] = required.toSorted(
      (one, other) => Number(one.kind === "range") - Number(other.kind === "range"),
    );
    let all = first === undefined ? scored(this.store.ids) : this.find(first);
    for (const child of rest) if (all.ids.length > 0) all = common(all, this.find(child, all.ids));
    for (const child of children) {
      const before = all;
      if (child.kind === "optional")
        all = this.measured(child, () => merged(before, this.find(child.child), true, false));
      if (child.kind === "not")
        all = this.measured(child, () => except(before, this.find(child.child, before.ids).ids));
    }
    if ((slop === undefined && !isInOrder) || all.ids.length === 0) return all;
    const texts = required.map((child) => termsOf(child).filter(({ fields }) => fields[0]?.type === "TEXT"));
    const positions = texts.map((terms) => this.terms.positions(terms, all.ids));
    return filtered(all, (_, at) => {
      this.check();
      const lists = positions.map((ofChild) => ofChild[at]!).filter(({ length }) => length > 0);
      return lists.length < 2 || areClose(lists, slop ?? Infinity, isInOrder);
    });
  }

  private visible(matches: Matches, { hiddenSlots, readable }: Visibility): Matches {
    const hidden = hiddenSlots.length > 0 ? this.store.idsInSlots(hiddenSlots) : undefined;
    const owned = hidden === undefined ? matches : except(matches, hidden);
    if (readable === undefined) return owned;
    const globs = readable.map((pattern) => new Glob(pattern));
    const areReadable = [...partsOf(owned.ids, this.check)].flatMap((ids) => {
      this.check();
      return this.store.keysOf(ids).map((key) => globs.some((glob) => glob.matches(key)));
    });
    return filtered(owned, (_, at) => areReadable[at]!);
  }

  /**
   * A selective filter is searched exactly, and a wide one within the graph. The graph passes all vectors that the filter refuses, so its
   * cost grows as the filter narrows, while that of the exact search falls.
   */
  private nearest(nearest: Nearest, allowed: Matches | undefined): Matches {
    const { field, vector, count, policy } = nearest;
    const { documents } = this.store.state;
    const breadth = Math.max(nearest.breadth, count);
    const candidates = allowed?.ids.length ?? documents;
    const cost = (breadth * DISTANCES_PER_CANDIDATE * documents) / candidates;
    const usesGraph =
      field.vector!.algorithm === "HNSW" &&
      policy !== "ADHOC_BF" &&
      count > 0 &&
      breadth <= MAX_BREADTH &&
      cost < Math.max(candidates, policy === "BATCHES" ? MAX_FORCED_DISTANCES : 0);
    const own = this.store.vectors.get(field.number)!;
    const pairs = (usesGraph ? own.nearest?.(vector, count, breadth, allowed?.ids) : undefined) ?? [];
    let best: [id: number, distance: number][] = [];
    for (let at = 0; at < pairs.length; at += 2) best.push([pairs[at]!, pairs[at + 1]!]);
    // A graph may have parts that no search reaches.
    if (best.length < count) best = this.exactlyNearest(nearest, allowed?.ids);
    this.distances.set(nearest.name!, new Map(best));
    const found = scored(Float64Array.from(best, ([id]) => id).sort());
    return allowed === undefined ? scored(found.ids, 1) : common(found, allowed);
  }

  /** Keeps all vectors that are as near as the last one. Their keys decide later, so the result does not depend on the shards. */
  private exactlyNearest(
    nearest: Nearest,
    allowed: Float64Array | undefined,
  ): [id: number, distance: number][] {
    let best: [id: number, distance: number][] = [];
    let [limit, room] = [Infinity, 2 * nearest.count + 100];
    const trim = (): void => {
      limit = Float64Array.from(best, ([, distance]) => distance).sort()[nearest.count - 1] ?? Infinity;
      best = best.filter(([, distance]) => distance <= limit);
      room = Math.max(room, 2 * best.length);
    };
    this.eachDistance(
      nearest,
      allowed,
      (id, distance) => distance <= limit && best.push([id, distance]) >= room && trim(),
    );
    trim();
    return best;
  }

  private eachDistance(
    { field, vector }: VectorCondition,
    allowed: Float64Array | undefined,
    visit: (id: number, distance: number) => unknown,
  ): void {
    const own = this.store.vectors.get(field.number)!;
    for (const ids of partsOf(allowed ?? this.store.ids, this.check)) {
      const pairs = own.distances(vector, ids);
      for (let at = 0; at < pairs.length; at += 2) visit(pairs[at]!, pairs[at + 1]!);
    }
  }

  private withDocumentScores(matches: Matches): Matches {
    const { scorer, store } = this;
    const { score, scoreField } = store.definition;
    if (scorer === undefined) return matches;
    const { ids, scores } = scorer === "DOCSCORE" ? scored(matches.ids, 1) : matches;
    if (scoreField === undefined) return scaled({ ids, scores }, score);
    return {
      ids,
      scores: store.database
        .numbers("SELECT score FROM docs WHERE id = ?", ids)
        .map((own, at) => own * scores[at]!),
    };
  }
}
