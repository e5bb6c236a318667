// The tree of an expression. Expression strings and the legacy parameters all compile to it. Placeholders are resolved, and the tree is
// plain JSON, so it can travel to another node. Its shape is part of the messages between nodes: add to it, but change nothing.
import type { AttributeValue } from "../values/attribute-values";

/** `a.b[2]` is ["a", "b", 2]. */
export type Path = readonly [string, ...(string | number)[]];

export interface PathOperand {
  readonly kind: "path";
  readonly path: Path;
}

export interface ValueOperand {
  readonly kind: "value";
  readonly value: AttributeValue;
}

export type Operand = PathOperand | ValueOperand | { readonly kind: "size"; readonly of: Operand };

export type Comparator = "=" | "<>" | "<" | "<=" | ">" | ">=";

/**
 * The first operand is the subject. `BETWEEN` has two more, `IN` has one or more, `attribute_exists` and `attribute_not_exists` have
 * none, and all others have one.
 */
export interface Test {
  readonly kind:
    | Comparator
    | "BETWEEN"
    | "IN"
    | "attribute_exists"
    | "attribute_not_exists"
    | "attribute_type"
    | "begins_with"
    | "contains";
  readonly operands: readonly [Operand, ...Operand[]];
}

export type Condition =
  | Test
  | { readonly kind: "AND" | "OR"; readonly conditions: readonly Condition[] }
  | { readonly kind: "NOT"; readonly condition: Condition };

/** The right side of a SET. */
export type Term =
  | PathOperand
  | ValueOperand
  | { readonly kind: "+" | "-" | "list_append" | "if_not_exists"; readonly left: Term; readonly right: Term };

export type UpdateAction =
  | { readonly kind: "SET"; readonly path: Path; readonly term: Term }
  | { readonly kind: "REMOVE"; readonly path: Path }
  | { readonly kind: "ADD" | "DELETE"; readonly path: Path; readonly value: AttributeValue };

/** No path of an action begins with that of another. */
export type Update = readonly UpdateAction[];

/** All paths that a condition reads. */
export function pathsOf(condition: Condition): readonly Path[] {
  if (condition.kind === "NOT") return pathsOf(condition.condition);
  if ("conditions" in condition) return condition.conditions.flatMap(pathsOf);
  const pathsIn = (operand: Operand): Path[] =>
    operand.kind === "size" ? pathsIn(operand.of) : operand.kind === "path" ? [operand.path] : [];
  return condition.operands.flatMap(pathsIn);
}
