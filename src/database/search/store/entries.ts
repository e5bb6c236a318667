// Checks the values of a document, and turns them into the entries of an index other than tokens: numbers, sort values and vectors.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition, Field } from "../language/definition";
import { placeOf } from "../language/places";
import { shapeOf } from "../language/shapes";
import { toUtf8 } from "../language/text";
import { characterStart, foldedCase } from "../language/tokenizer";
import type { Value } from "../language/values";
import { storedVectorOf } from "../language/vectors";
import { numberOf } from "../language/words";
import { firstValue, itemsOf, optionOf, parseJson, valuesOf } from "./document";
import type { Document, Found } from "./document";

/** The table `sorts` has only the beginnings of texts and keys. */
const SORTED_BYTES = { text: 48, key: 128 };

/**
 * `other` is the longitude of a place, whose latitude is the value. For a number, it is its position among those of the field.
 * A shape has an entry for each axis, with its lowest and its highest coordinate.
 */
export type NumberEntry = readonly [field: number, value: number, other: number];

/** The key is empty if the text is cut off, because the rest of the text decides then. */
export type SortEntry = readonly [field: number, value: number | ByteString, key: ByteString];

export interface Entries {
  readonly numbers: NumberEntry[];
  readonly sorts: SortEntry[];
  /** By the numbers of their fields. */
  readonly vectors: Map<number, readonly Uint8Array[]>;
  readonly score: number;
  /** The numeric fields whose first value is an array, or null. Aggregations do not sort those by their first number. */
  readonly listFields: number[];
}

/** The number under which a field has the extents of its shapes on one axis. */
export function axisOf({ number }: Field, axis: number): number {
  return number + 1024 * axis;
}

export function hasSortEntries({ type }: Field): boolean {
  return type === "NUMERIC" || type === "TEXT" || type === "TAG";
}

export function sortedKey(key: ByteString): ByteString {
  return key.slice(0, SORTED_BYTES.key);
}

/** The value by which FT.SEARCH sorts. With `bytes`, only that much of a text is needed. */
export function sortValueOf(definition: Definition, field: Field, found: Found, bytes = Infinity): Value {
  const value = firstValue(definition, field, itemsOf(definition, found));
  if (typeof value !== "string") return value;
  // Lower case may be shorter.
  const start = value.length > 4 * bytes ? value.slice(0, characterStart(value, 4 * bytes)) : value;
  return (field.flags.includes("UNF") ? start : foldedCase(start)).slice(0, bytes);
}

/** Returns a sentence if a value does not fit its field. A stored document has only digests of its vectors. */
export function entriesOf(
  definition: Definition,
  key: ByteString,
  found: readonly Found[],
  hasVectors: boolean,
): Entries | string {
  const given = numberOf(optionOf(definition, found, definition.scoreField));
  const score = Number.isFinite(given) ? given : definition.score;
  const entries: Entries = { numbers: [], sorts: [], vectors: new Map(), score, listFields: [] };
  for (const field of definition.fields) {
    const own = found[field.number]!;
    if (own.length === 0 || (field.type === "VECTOR" && !hasVectors)) continue;
    const problem = (field.type === "VECTOR" ? addVectors : addValues)(entries, definition, field, own);
    if (problem !== undefined) return `field ${field.name}: ${problem}`;
    if (field.type === "NUMERIC" && definition.on === "JSON" && !/^[-\d]/.test(own[0]!))
      entries.listFields.push(field.number);
    const value = hasSortEntries(field) ? sortValueOf(definition, field, own, SORTED_BYTES.text) : null;
    if (typeof value === "number" || typeof value === "string")
      entries.sorts.push([
        field.number,
        value,
        typeof value === "string" && value.length === SORTED_BYTES.text ? "" : sortedKey(key),
      ]);
  }
  return entries;
}

/** Whether any value can keep a document out of the index. */
export function mayNotFit({ on, fields }: Definition): boolean {
  return on === "JSON" || fields.some(({ type }) => type !== "TEXT" && type !== "TAG");
}

export function fitsFields(definition: Definition, { key, found }: Document): boolean {
  return found !== undefined && typeof entriesOf(definition, key, found, true) !== "string";
}

/** In JSON, each match is a vector or an array of vectors. Or all matches are the numbers of one vector. */
function addVectors(entries: Entries, { on }: Definition, field: Field, found: Found): string | undefined {
  const listsIn = (value: unknown): unknown[][] => {
    if (value === null) return [];
    if (!Array.isArray(value)) return [[value]];
    return value.every((item) => item === null || Array.isArray(item)) ? value.flatMap(listsIn) : [value];
  };
  const vectors: Uint8Array[] = [];
  for (const given of on === "JSON" ? listsIn(found.map(parseJson)) : found) {
    const vector = storedVectorOf(field.vector!, given);
    if (typeof vector === "string") return vector;
    vectors.push(vector);
  }
  entries.vectors.set(field.number, vectors);
  return undefined;
}

function addValues(
  { numbers }: Entries,
  definition: Definition,
  field: Field,
  found: Found,
): string | undefined {
  const isJson = definition.on === "JSON";
  for (const [position, value] of valuesOf(definition, found).entries()) {
    if (field.type === "NUMERIC") {
      const number = isJson ? value : numberOf(value as ByteString);
      if (typeof number !== "number" || Number.isNaN(number)) return "a value is no number";
      numbers.push([field.number, number, position]);
    } else if (typeof value !== "string") {
      if (field.type !== "TAG" || typeof value !== "boolean") return "a value is no string";
    } else if (field.type === "GEOSHAPE") {
      const shape = shapeOf(isJson ? toUtf8(value) : value, field.coordinates!);
      if (typeof shape === "string") return shape;
      for (const [axis, extent] of shape.extents.entries()) numbers.push([axisOf(field, axis), ...extent]);
    } else if (field.type === "GEO") {
      const place = placeOf(value);
      if (place === undefined) return "a value is no longitude and latitude";
      numbers.push([field.number, place[1], place[0]]);
    }
  }
  return undefined;
}
