// A parsed query: a tree of conditions, and perhaps a search for the nearest vectors among their matches.

import type { ByteString } from "../../base/index";
import type { Field } from "./definition";
import type { Place } from "./places";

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
  | { readonly kind: "circle"; readonly field: Field; readonly center: Place; readonly meters: number }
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

/** The tree as indented text, for FT.EXPLAIN. */
export function explanationOf({ condition, nearest }: Query): ByteString {
  const tree = linesOf(condition);
  const lines =
    nearest === undefined ? tree : block(`VECTOR ${nearest.count} nearest in @${nearest.field.name}`, tree);
  return lines.map((line) => `${line}\n`).join("");
}

function block(title: string, lines: readonly string[]): readonly string[] {
  return [`${title} {`, ...lines.map((line) => `  ${line}`), "}"];
}

function linesOf(condition: Condition): readonly string[] {
  switch (condition.kind) {
    case "all":
      return ["<WILDCARD>"];
    case "term": {
      const { fields, pattern, stem } = condition;
      const word = pattern.kind === "exact" ? pattern.text : `${pattern.kind.toUpperCase()}{${pattern.text}}`;
      return [
        `@${fields.map(({ name }) => name).join("|")}:${word}${stem === undefined ? "" : ` +${stem}(expanded)`}`,
      ];
    }
    case "and": {
      const { slop, isInOrder, children } = condition;
      const title = `INTERSECT${slop === undefined ? "" : ` slop ${slop}`}${isInOrder === true ? " in order" : ""}`;
      return block(title, children.flatMap(linesOf));
    }
    case "or":
      return block("UNION", condition.children.flatMap(linesOf));
    case "not":
    case "optional":
      return block(condition.kind.toUpperCase(), linesOf(condition.child));
    case "weighted":
      return block(`WEIGHT ${condition.weight}`, linesOf(condition.child));
    case "missing":
      return [`ISMISSING {@${condition.field.name}}`];
    case "keys":
      return block("KEYS", condition.keys);
    case "range": {
      const { min, max, field } = condition;
      return [
        `NUMERIC {${min.value} ${min.isOpen ? "<" : "<="} @${field.name} ${max.isOpen ? "<" : "<="} ${max.value}}`,
      ];
    }
    case "circle":
      return [`GEO {@${condition.field.name} within ${condition.meters} m of ${condition.center.join()}}`];
    case "near":
      return [`VECTOR {@${condition.field.name} within ${condition.radius}}`];
  }
}
