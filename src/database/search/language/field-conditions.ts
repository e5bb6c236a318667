// Parses the conditions on fields other than TEXT. The options of FT.SEARCH share them with queries.

import type { ByteString } from "../../../base/primitives/index";
import { MAX_BREADTH, fieldNamed } from "./definition";
import type { Definition, Field, FieldType } from "./definition";
import { METERS_OF_UNITS, placeOf } from "./places";
import { NOTHING } from "./query";
import type { Bound, Condition, Nearest, Pattern } from "./query";
import type { QueryScanner } from "./query-scanner";
import { RELATIONS, shapeOf } from "./shapes";
import { unescaped } from "./text";
import { foldedCase } from "./tokenizer";
import { vectorOfBlob } from "./vectors";
import { Words, refusal, shown } from "./words";

export const MAX_RESULTS = 1_000_000;

export const QUOTED = /"((?:[^"\\]|\\[^])*)"|'((?:[^'\\]|\\[^])*)'/y;
export const WILDCARD = /w'((?:[^'\\]|\\[^])*)'/y;
const TAG = /(\*?)((?:[^\\|{}*]|\\[^])+)(\*?)/y;

export function knownField(definition: Definition, name: ByteString, type?: FieldType): Field {
  const field = fieldNamed(definition, name);
  if (field === undefined) throw refusal(`Unknown field ${shown(name)}`);
  if (type !== undefined && field.type !== type)
    throw refusal(`Syntax error: ${shown(name)} is no ${type} field`);
  return field;
}

/** A field with NOINDEX matches nothing. */
function ifIndexed(field: Field, condition: Condition): Condition {
  return field.flags.includes("NOINDEX") ? NOTHING : condition;
}

export function checkEmptyIsIndexed(fields: readonly Field[]): void {
  if (!fields.some(({ flags }) => flags.includes("INDEXEMPTY")))
    throw refusal("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
}

/** `text` has a star before it, after it, both or neither. */
export function affixPattern(before: string, text: ByteString, after: string): Pattern {
  if (before === "") return { kind: after === "" ? "exact" : "prefix", text };
  return { kind: "glob", text: before + text.replace(/[*?[\\]/g, "\\$&") + after };
}

/** Only `*` and `?` are special in `w'…'`. */
export function wildcardPattern(text: ByteString): Pattern {
  return { kind: "glob", text: text.replace(/\\[^]|\[/g, (found) => (found === "[" ? "\\[" : found)) };
}

/** The tags between `{` and `}`. The first brace is read. */
export function tagCondition(field: Field, scanner: QueryScanner): Condition {
  const children: Condition[] = [];
  do {
    const { text, ...given } = tagPattern(scanner);
    if (text === "") checkEmptyIsIndexed([field]);
    const pattern = { ...given, text: field.flags.includes("CASESENSITIVE") ? text : foldedCase(text) };
    children.push({ kind: "term", fields: [field], pattern });
  } while (scanner.skip("|"));
  if (!scanner.skip("}")) throw scanner.mistake();
  return ifIndexed(field, { kind: "or", children });
}

function tagPattern(scanner: QueryScanner): Pattern {
  const wildcard = scanner.take(WILDCARD);
  if (wildcard !== undefined) return wildcardPattern(scanner.filled(wildcard[1]!));
  const quoted = scanner.take(QUOTED);
  if (quoted !== undefined) return { kind: "exact", text: unescaped(quoted[1] ?? quoted[2]!) };
  const [, before, written, after] = scanner.expect(TAG);
  // Blanks at the end do not count, unless they are escaped.
  const text = (written!.match(/\\[^]|[^]/g) ?? []).reduceRight(
    (rest, each) => (rest === "" && each === " " ? "" : each + rest),
    "",
  );
  return affixPattern(before!, text.startsWith("$") ? scanner.filled(text) : unescaped(text), after!);
}

function boundOf(words: Words): Bound {
  const word = words.next("a range");
  const isOpen = word.startsWith("(");
  return { isOpen, value: new Words([word.slice(Number(isOpen)).replace(/^--/, "")]).number("a range") };
}

/** Reads two bounds, or one value. */
export function rangeCondition(field: Field, words: Words): Condition {
  const min = boundOf(words);
  return ifIndexed(field, { kind: "range", field, min, max: words.isOver ? min : boundOf(words) });
}

/** `@field >= value` and its like. */
export function comparisonCondition(field: Field, operator: string, value: ByteString): Condition {
  const bound = operator.endsWith("=") ? value : `(${value}`;
  const bounds = operator.startsWith("<")
    ? ["-inf", bound]
    : operator.startsWith(">")
      ? [bound, "inf"]
      : [bound];
  const range = rangeCondition(field, new Words(bounds));
  return operator === "!=" ? { kind: "not", child: range } : range;
}

export function circleCondition(field: Field, words: Words): Condition {
  const center = placeOf(`${words.next("a place")},${words.next("a place")}`);
  if (center === undefined) throw refusal("Invalid longitude or latitude");
  const radius = words.number("a radius", 0);
  const meters = radius * METERS_OF_UNITS[words.choice("a unit", ["M", "KM", "MI", "FT"])];
  return ifIndexed(field, { kind: "circle", field, center, meters });
}

/** `[WITHIN $shape]` and its like. */
export function shapeCondition(field: Field, words: Words): Condition {
  const relation = words.choice("a shape", RELATIONS);
  const shape = shapeOf(words.next(relation), field.coordinates!);
  if (typeof shape === "string") throw refusal(`Invalid shape: ${shape}`);
  return ifIndexed(field, { kind: "shape", field, relation, shape });
}

function queryVector(field: Field, words: Words): Float32Array {
  const vector = vectorOfBlob(field.vector!, words.next("a vector"));
  if (typeof vector === "string") throw refusal(`Error parsing vector similarity query: ${vector}`);
  return vector;
}

/** `[VECTOR_RANGE radius $vector]` */
export function nearCondition(field: Field, words: Words, attributes: Words): Condition & { kind: "near" } {
  words.choice("a vector field", ["VECTOR_RANGE"]);
  const [radius, vector] = [words.number("VECTOR_RANGE"), queryVector(field, words)];
  let name: ByteString | undefined;
  attributes.options({
    YIELD_DISTANCE_AS: (option) => {
      name = attributes.next(option);
    },
    // A range is searched exactly, which satisfies every tolerance.
    EPSILON: (option) => attributes.number(option, 0),
  });
  return { kind: "near", field, radius, vector, name };
}

/** `[KNN count @field $vector …]`. Its options may be attributes, too. */
export function nearestOf(definition: Definition, given: Words, attributes: Words): Nearest {
  const words = new Words([...given.rest(), ...attributes.rest()]);
  words.choice("a vector query", ["KNN"]);
  const count = words.integer("KNN", 0, MAX_RESULTS);
  const field = knownField(definition, unescaped(words.next("KNN").replace(/^@/, "")), "VECTOR");
  const vector = queryVector(field, words);
  const nearest: Nearest = {
    field,
    vector,
    count,
    name: `__${field.name}_score`,
    breadth: field.vector!.searchBreadth,
  };
  const rename = (option: string): void => {
    nearest.name = words.next(option);
  };
  const hasGraph = field.vector!.algorithm === "HNSW";
  words.options({
    AS: rename,
    YIELD_DISTANCE_AS: rename,
    ...(hasGraph && {
      EF_RUNTIME: (option) => {
        nearest.breadth = words.integer(option, 1, MAX_BREADTH);
      },
    }),
    HYBRID_POLICY: (option) => {
      nearest.policy = words.choice(option, hasGraph ? ["ADHOC_BF", "BATCHES"] : ["ADHOC_BF"]);
    },
  });
  return nearest;
}
