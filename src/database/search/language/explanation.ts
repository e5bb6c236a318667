// The reply of FT.EXPLAIN: the tree of a query as indented text.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "./definition";
import type { Condition, Query, Term } from "./query";
import { numberText } from "./values";

type Lines = readonly string[];

export function explanationOf(
  definition: Definition,
  { condition, nearest }: Query,
  check: () => void,
): ByteString {
  const tree = linesOf(definition, condition, check);
  const lines =
    nearest === undefined ? tree : block(`VECTOR ${nearest.count} nearest in @${nearest.field.name}`, tree);
  return lines.map((line) => `${line}\n`).join("");
}

function block(title: string, lines: Lines): Lines {
  return [`${title} {`, ...lines.map((line) => `  ${line}`), "}"];
}

/** The fields are named unless they are all that have text. */
function termLines(definition: Definition, { fields, pattern, stem, sound }: Term): Lines {
  const isEverywhere = definition.fields.every((field) => (field.type === "TEXT") === fields.includes(field));
  const place = isEverywhere ? "" : `@${fields.map(({ name }) => name).join("|")}:`;
  const word = pattern.kind === "exact" ? pattern.text : `${pattern.kind.toUpperCase()}{${pattern.text}}`;
  const variants = [
    word,
    ...(stem === undefined ? [] : [`+${stem}(expanded)`]),
    ...(sound === undefined ? [] : [`<${sound}(expanded)`]),
  ];
  const lines = variants.map((variant) => place + variant);
  return lines.length === 1 ? lines : block(`${place}UNION`, lines);
}

function linesOf(definition: Definition, condition: Condition, check: () => void): Lines {
  check();
  const inner = (child: Condition): Lines => linesOf(definition, child, check);
  switch (condition.kind) {
    case "all":
      return ["<WILDCARD>"];
    case "term":
      return termLines(definition, condition);
    case "and": {
      const { slop, isInOrder, children } = condition;
      const title = `INTERSECT${slop === undefined ? "" : ` slop ${slop}`}${isInOrder === true ? " in order" : ""}`;
      return block(title, children.flatMap(inner));
    }
    case "or":
      return block("UNION", condition.children.flatMap(inner));
    case "not":
    case "optional":
      return block(condition.kind.toUpperCase(), inner(condition.child));
    case "weighted":
      return block(`WEIGHT ${condition.weight}`, inner(condition.child));
    case "missing":
      return [`ISMISSING {@${condition.field.name}}`];
    case "keys":
      return block("KEYS", condition.keys);
    case "range": {
      const { min, max, field } = condition;
      const [low, high] = [min, max].map(({ value }) =>
        Number.isFinite(value) ? value.toFixed(6) : numberText(value),
      );
      return [
        `NUMERIC {${low!} ${min.isOpen ? "<" : "<="} @${field.name} ${max.isOpen ? "<" : "<="} ${high!}}`,
      ];
    }
    case "circle":
      return [`GEO {@${condition.field.name} within ${condition.meters} m of ${condition.center.join()}}`];
    case "shape":
      return [`GEOSHAPE {@${condition.field.name} ${condition.relation}}`];
    case "near":
      return [`VECTOR {@${condition.field.name} within ${condition.radius}}`];
  }
}
