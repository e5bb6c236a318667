// The messages of operations as JSON: their schemas, and the conversion of their values.
import { Type } from "@sinclair/typebox";
import type { TObject, TSchema } from "@sinclair/typebox";
import { assert } from "../../../base/index";
import { emptyOf, snakeCase } from "../../../cluster/index";
import type { Field, Fields, MessageFields, Scalar } from "../../../cluster/index";
import { exactly, orNull } from "../server/index";
import { ID, TIME, flag, integer, list, number, text, timeOf } from "./shapes";

export interface JsonForm<Schema = TSchema> {
  readonly schema: Schema;
  /** From JSON for a request, and to JSON for a reply. */
  readonly convert: (value: unknown) => unknown;
}

const MAX_UINT32 = 2 ** 32 - 1;
const same = (value: unknown): unknown => value;

export function jsonNameOf(name: string, { json }: Field): string {
  return json.name ?? snakeCase(name);
}

export function requestForm(fields: MessageFields): JsonForm<TObject> {
  const all = Object.entries(fields).map(([name, field]) => {
    const element = requestElement(field);
    const { schema, convert } = field.isRepeated ? listOf(element) : element;
    const limited = { ...described(schema, field), ...field.json.required };
    return { name, field, convert, schema: field.json.required ? limited : Type.Optional(limited) };
  });
  const offered = all.filter(({ field }) => field.json.isOmitted !== true);
  return {
    schema: exactly(
      Object.fromEntries(offered.map(({ name, field, schema }) => [jsonNameOf(name, field), schema])),
    ),
    convert: (json) =>
      Object.fromEntries(
        all.map(({ name, field, convert }) => {
          const given = (json as Fields)[jsonNameOf(name, field)];
          return [name, given === undefined ? emptyOf(field) : convert(given)];
        }),
      ),
  };
}

function requestElement({ type, json: { as } }: Field): JsonForm {
  assert(as !== "time", "only replies have times");
  if (typeof type !== "string") return requestForm(type.fields);
  if (as === "id") return { schema: ID, convert: Number };
  const factor = as === "seconds" ? 1000 : 1;
  if (type !== "uint32" && type !== "uint64") return { schema: schemaOf(type), convert: same };
  const maximum = Math.floor((type === "uint32" ? MAX_UINT32 : Number.MAX_SAFE_INTEGER) / factor);
  return { schema: integer({ minimum: 0, maximum }), convert: (value) => Number(value) * factor };
}

export function replyForm(fields: MessageFields, title?: string): JsonForm {
  const shown = Object.entries(fields)
    .filter(([, { json }]) => json.isOmitted !== true)
    .map(([name, field]) => ({ name, jsonName: jsonNameOf(name, field), ...replyField(field) }));
  const properties = Object.fromEntries(shown.map(({ jsonName, schema }) => [jsonName, schema]));
  return {
    schema: Type.Object(properties, title === undefined ? {} : { title }),
    convert: (value) =>
      Object.fromEntries(
        shown.map(({ name, jsonName, convert }) => [jsonName, convert((value as Fields)[name])]),
      ),
  };
}

export function replyField(field: Field): JsonForm {
  const { emptyIsNull, isReversed } = field.json;
  const element = replyElement(field);
  const { schema, convert } = field.isRepeated ? listOf(element, isReversed) : element;
  return {
    schema: described(emptyIsNull ? orNull(schema) : schema, field),
    // The leader may run an earlier release, which lacks the field.
    convert: (value = emptyOf(field)) => (value === null || (emptyIsNull && !value) ? null : convert(value)),
  };
}

function replyElement({ type, json: { as } }: Field): JsonForm {
  if (typeof type !== "string") return replyForm(type.fields, type.title);
  if (as === "id") return { schema: ID, convert: String };
  if (as === "time") return { schema: TIME, convert: (ms) => timeOf(Number(ms)) };
  if (as === "seconds") return { schema: integer(), convert: (ms) => Math.round(Number(ms) / 1000) };
  return { schema: schemaOf(type), convert: same };
}

function schemaOf(type: Scalar): TSchema {
  assert(type !== "bytes", "an operation with a route has no bytes, because nodes exchange it as JSON");
  return { string: text, bool: flag, double: number, uint32: integer, uint64: integer }[type]();
}

function listOf({ schema, convert }: JsonForm, isReversed = false): JsonForm {
  const convertAll = (values: unknown): unknown[] => (values as unknown[]).map((each) => convert(each));
  return {
    schema: list(schema),
    convert: isReversed ? (values) => convertAll(values).reverse() : convertAll,
  };
}

/** An id keeps its own description, which is a part of an error message. */
function described(schema: TSchema, { description }: Field): TSchema {
  return description === undefined ? schema : { description, ...schema };
}
