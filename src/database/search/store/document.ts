// A document, as its node has read it for an index.

import { errorText } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { coversKey, fieldNamed } from "../language/definition";
import type { Definition, Field } from "../language/definition";
import { parseExpression } from "../language/expression";
import { fromUtf8, toUtf8 } from "../language/text";
import type { Row, Value } from "../language/values";
import { numberOf } from "../language/words";

/** The value of a hash's field, or the JSON texts of all matches of a path. Empty if there is none. */
export type Found = readonly ByteString[];

export type Pairs = (readonly [name: ByteString, value: ByteString])[];

export interface Document {
  readonly key: ByteString;
  /** For each source of the definition. Absent if the key does not exist, or has another type. */
  readonly found?: readonly Found[];
  /** Why `found` is absent although the key exists. */
  readonly problem?: string;
  /** When the key or one of its fields expires next. 0: never. */
  readonly dueMs: number;
  /** Orders keys by their creation. */
  readonly birth?: number;
}

export function parseJson(text: ByteString): unknown {
  return JSON.parse(fromUtf8(text));
}

/** As the index sees them: an array of JSON stands for its items, and null for nothing. */
export function itemsOf({ on }: Definition, found: Found): Found {
  if (on === "HASH" || !found.some((text) => text === "null" || text.startsWith("["))) return found;
  return found.flatMap(parseJson).flatMap((item) => (item === null ? [] : toUtf8(JSON.stringify(item))));
}

/** The same, parsed if they are JSON. */
export function valuesOf({ on }: Definition, found: Found): readonly unknown[] {
  return on === "JSON" ? found.flatMap(parseJson).filter((each) => each !== null) : found;
}

/** The value of a source that an option names, such as LANGUAGE_FIELD. "" if there is none. */
export function optionOf(
  definition: Definition,
  found: readonly Found[],
  source: ByteString | undefined,
): ByteString {
  return source === undefined ? "" : (firstText(definition, found[definition.sources.indexOf(source)]) ?? "");
}

/** The first value as a reply shows it: a JSON string has no quotes, and a null is left out. */
export function firstText({ on }: Definition, found: Found = []): ByteString | undefined {
  const first = found[0];
  if (on === "JSON" && first === "null") return undefined;
  return on === "JSON" && first?.startsWith('"') === true ? toUtf8(parseJson(first) as string) : first;
}

/** The same for expressions and sorting. */
export function firstValue(definition: Definition, field: Field | undefined, found: Found = []): Value {
  const text = firstText(definition, found);
  if (text === undefined) return null;
  const isNumber = definition.on === "JSON" ? /^[-\d]/.test(found[0]!) : field?.type === "NUMERIC";
  return isNumber ? numberOf(text) : text;
}

/** Returns a function that tells whether a document belongs to the index, by its prefixes and its FILTER. If that fails, it does not. */
export function membership(
  definition: Definition,
  failed?: (key: ByteString, problem: string) => void,
): (document: Document) => boolean {
  const { filter, sources } = definition;
  const expression = filter === undefined ? undefined : parseExpression(filter);
  return ({ key, found }) => {
    if (found === undefined || !coversKey(definition, key)) return false;
    if (expression === undefined) return true;
    const row: Row = new Map();
    for (const name of expression.names) {
      const field = fieldNamed(definition, name);
      row.set(
        name,
        name === "__key" ? key : firstValue(definition, field, found[field?.number ?? sources.indexOf(name)]),
      );
    }
    try {
      return Boolean(expression.evaluate(row));
    } catch (error) {
      failed?.(key, `FILTER: ${errorText(error)}`);
      return false;
    }
  };
}
