// Evaluates the tree of a query. An intersection begins with its rarest condition, and looks only at its matches for the others.
//
// Example: in `@user:{u7} @state:{active}`, ten documents have the first tag and a million the second. Of that million, only the
// blocks of postings around those ten are read.

import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { termsOf } from "../language/query";
import type { Condition, Intersection } from "../language/query";
import type { Profiler } from "../results/profile";
import type { IndexReader } from "../store/index-reader";
import { TokenKind, tokenOf } from "../store/tokens";
import {
  NO_MATCHES,
  among,
  common,
  distinct,
  except,
  filtered,
  merged,
  partsOf,
  scaled,
  scored,
  union,
} from "./matches";
import type { Matches } from "./matches";
import { numberEstimate, numberMatches } from "./number-search";
import { documentsWith, tokenMatches } from "./term-search";
import type { TermSearch } from "./term-search";
import type { VectorSearch } from "./vector-search";

/** Ranges are first counted up to here, and further only if no condition is rarer. */
const FIRST_COUNT = 64;

export interface Searches {
  readonly store: IndexReader;
  readonly terms: TermSearch;
  readonly vectors: VectorSearch;
  readonly check: () => void;
  readonly profiler?: Profiler | undefined;
  /** Replaces the estimates by which the conditions of an intersection are ordered. */
  readonly rarity?: ((condition: Condition) => number) | undefined;
}

export class ConditionSearch {
  /** By the names of their properties, and then by id. */
  readonly distances = new Map<ByteString, Map<number, number>>();
  private readonly orders = new Map<Intersection, readonly Condition[]>();

  constructor(private readonly searches: Searches) {}

  /** No more documents than these match. It may stop counting at `most`. */
  estimate(condition: Condition, most: number): number {
    const { store, terms, check } = this.searches;
    check();
    switch (condition.kind) {
      case "term":
        return terms.estimate(condition);
      case "and":
        return condition.children.reduce(
          (least, child) => Math.min(least, this.estimate(child, least)),
          Math.min(most, store.state.documents),
        );
      case "or":
        return condition.children.reduce(
          (sum, child) => (sum >= most ? sum : sum + this.estimate(child, most - sum)),
          0,
        );
      case "weighted":
        return this.estimate(condition.child, most);
      case "missing":
        return documentsWith(store, [tokenOf(condition.field, TokenKind.missing, "")])[0]!;
      case "keys":
        return condition.keys.length;
      case "range":
      case "circle":
      case "shape":
        return numberEstimate(store, condition, most);
      case "all":
      case "not":
      case "optional":
      case "near":
        return store.state.documents;
    }
  }

  /** The matches among the candidates, or all of them. */
  find(condition: Condition, candidates: Float64Array | undefined): Matches {
    const found = this.measured(condition, () => this.evaluate(condition, candidates));
    assert(found.ids.length <= (candidates?.length ?? Infinity), "a condition matches only its candidates");
    return found;
  }

  measured(part: object, run: () => Matches): Matches {
    return this.searches.profiler?.measure(part, run) ?? run();
  }

  private evaluate(condition: Condition, candidates: Float64Array | undefined): Matches {
    const { store, terms, vectors, check } = this.searches;
    check();
    if (candidates?.length === 0) return NO_MATCHES;
    switch (condition.kind) {
      case "all":
        return scored(candidates ?? store.allIds(), 1);
      case "term":
        return terms.matches(condition, candidates);
      case "and":
        return this.intersection(condition, candidates);
      case "or":
        return union(this.findEach(condition.children, candidates));
      case "not":
      case "optional":
        return this.intersection({ kind: "and", children: [condition] }, candidates);
      case "weighted":
        return scaled(this.find(condition.child, candidates), condition.weight);
      case "missing":
        return tokenMatches(store, [tokenOf(condition.field, TokenKind.missing, "")], candidates);
      case "keys":
        return among(
          distinct(store.database.numbers("SELECT id FROM docs WHERE key = ?", condition.keys)),
          candidates,
        );
      case "range":
      case "circle":
      case "shape":
        return numberMatches(store, condition, candidates, check);
      case "near": {
        const { name, radius } = condition;
        if (name !== undefined && !this.distances.has(name)) this.distances.set(name, new Map());
        const [ids, distances] = [[] as number[], this.distances.get(name ?? "")];
        vectors.eachWithin(
          condition,
          candidates,
          () => radius,
          ([id, distance]) => {
            ids.push(id);
            distances?.set(id, distance);
          },
        );
        return scored(new Float64Array(ids));
      }
    }
  }

  private *findEach(
    conditions: readonly Condition[],
    candidates: Float64Array | undefined,
  ): Generator<Matches> {
    for (const condition of conditions) yield this.find(condition, candidates);
  }

  /** The conditions that must hold, the rarest first. Comparing vectors is the dearest, so it comes last. */
  private ordered(intersection: Intersection): readonly Condition[] {
    const { store, rarity } = this.searches;
    const required = requiredOf(intersection);
    const known = required.length < 2 ? required : this.orders.get(intersection);
    if (known !== undefined) return known;
    for (let most = FIRST_COUNT; ; most *= 8) {
      const counts = required.map((child) =>
        child.kind === "near" ? Number.MAX_VALUE : (rarity?.(child) ?? this.estimate(child, most)),
      );
      if (rarity === undefined && most < store.state.documents && counts.every((count) => count >= most))
        continue;
      const order = [...required.keys()]
        .sort((one, other) => counts[one]! - counts[other]!)
        .map((at) => required[at]!);
      this.orders.set(intersection, order);
      return order;
    }
  }

  private intersection(intersection: Intersection, candidates: Float64Array | undefined): Matches {
    const { children, slop, isInOrder = false } = intersection;
    const [first, ...rest] = this.ordered(intersection);
    let all =
      first === undefined ? scored(candidates ?? this.searches.store.allIds()) : this.find(first, candidates);
    for (const child of rest) if (all.ids.length > 0) all = common(all, this.find(child, all.ids));
    for (const child of children) {
      const before = all;
      if (child.kind === "optional")
        all = this.measured(child, () => merged(before, this.find(child.child, before.ids), true, false));
      if (child.kind === "not")
        all = this.measured(child, () => except(before, this.find(child.child, before.ids).ids));
    }
    return (slop === undefined && !isInOrder) || all.ids.length === 0 ? all : this.close(intersection, all);
  }

  /** Those matches in which the words stand close enough. */
  private close(intersection: Intersection, matches: Matches): Matches {
    const { store, terms, check } = this.searches;
    const { slop = Infinity, isInOrder = false } = intersection;
    const groups = requiredOf(intersection).map((child) =>
      termsOf(child).flatMap((term) => (term.fields[0]?.type === "TEXT" ? terms.tokensOf(term) : [])),
    );
    const marks = Buffer.concat(
      Array.from(partsOf(matches.ids, check), (ids) => store.database.areClose(groups, ids, slop, isInOrder)),
    );
    return filtered(matches, (_, at) => marks[at] === 1);
  }
}

function requiredOf({ children }: Intersection): readonly Condition[] {
  return children.filter(({ kind }) => kind !== "not" && kind !== "optional");
}
