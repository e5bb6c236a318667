// A parsed query: a tree of conditions, and perhaps a search for the nearest vectors among their matches.

import type { ByteString } from "../../../base/primitives/index";
import type { Field } from "./definition";
import type { GeoPoint } from "./places";
import type { Relation, Shape } from "./shapes";

/** Groups of words that mean the same. */
export type Synonyms = readonly (readonly [group: ByteString, words: readonly ByteString[]])[];

/** Which words or tags match. A glob has `*`, `?` and escapes. */
export type Pattern =
  | { readonly kind: "exact" | "prefix" | "glob"; readonly text: ByteString }
  | { readonly kind: "fuzzy"; readonly text: ByteString; readonly distance: number };

/** A word in any of some TEXT fields, or a tag. */
export interface Term {
  readonly kind: "term";
  readonly fields: readonly Field[];
  readonly pattern: Pattern;
  /** Words with this stem match, too. */
  readonly stem?: ByteString | undefined;
  /** So do words with this sound, in fields with PHONETIC. */
  sound?: ByteString | undefined;
}

export interface Intersection {
  readonly kind: "and";
  readonly children: readonly Condition[];
  /** The most words that may stand between the terms. */
  readonly slop?: number | undefined;
  readonly isInOrder?: boolean | undefined;
}

export interface VectorCondition {
  readonly field: Field;
  readonly vector: Float32Array;
  /** The property that gets the distance. */
  name: ByteString | undefined;
}

export type Condition =
  | Term
  | Intersection
  | { readonly kind: "all" }
  | { readonly kind: "or"; readonly children: readonly Condition[] }
  | { readonly kind: "not" | "optional"; readonly child: Condition }
  | { readonly kind: "weighted"; readonly child: Condition; readonly weight: number }
  | { readonly kind: "missing"; readonly field: Field }
  | { readonly kind: "keys"; readonly keys: readonly ByteString[] }
  | NumberRange
  | Circle
  | ShapeCondition
  | ({ readonly kind: "near"; readonly radius: number } & VectorCondition);

export interface Bound {
  readonly value: number;
  readonly isOpen: boolean;
}

export interface NumberRange {
  readonly kind: "range";
  readonly field: Field;
  readonly min: Bound;
  readonly max: Bound;
}

export interface Circle {
  readonly kind: "circle";
  readonly field: Field;
  readonly center: GeoPoint;
  readonly meters: number;
}

export interface ShapeCondition {
  readonly kind: "shape";
  readonly field: Field;
  readonly relation: Relation;
  readonly shape: Shape;
}

export interface Nearest extends VectorCondition {
  readonly count: number;
  breadth: number;
  /** By default, the number of matches decides whether the graph is used. */
  policy?: "ADHOC_BF" | "BATCHES";
}

export interface Query {
  readonly condition: Condition;
  readonly nearest: Nearest | undefined;
  /** The properties that get distances. */
  readonly distances: readonly ByteString[];
}

export const ALL: Condition = { kind: "all" };
export const NOTHING: Condition = { kind: "or", children: [] };

/** The terms that can contribute to a match. */
export function termsOf(condition: Condition): readonly Term[] {
  if (condition.kind === "term") return [condition];
  if ("children" in condition) return condition.children.flatMap(termsOf);
  return "child" in condition && condition.kind !== "not" ? termsOf(condition.child) : [];
}
