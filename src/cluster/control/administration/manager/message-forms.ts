// The forms that follow from the messages of an operation, for routes that declare none.
import { assert } from "../../../../base/primitives/index";
import { emptyOf, emptyValue, snakeCase } from "../message";
import type { Field, Message } from "../message";
import { ID, TIME, exactly, flag, integer, list, number, object } from "./forms";
import { optional, orNull, shown, text } from "./forms";
import type { AnyForm, Fields, Form, JsonSchema } from "./forms";
import type { OperationRoute } from "./route";

const MAXIMA = { uint32: 2 ** 32 - 1, uint64: Number.MAX_SAFE_INTEGER };

/** The fields in the path, and the others that are not fixed. */
export function requestOf({ fields }: Message, { line, fixed = {} }: OperationRoute) {
  const [inPath, rest]: [Record<string, Field>, Record<string, Field>] = [{}, {}];
  for (const [key, field] of Object.entries(fields)) {
    if (line.includes(`{${field.json.name ?? snakeCase(key)}}`))
      inPath[key] = field.inJson({ required: {}, ...field.json });
    else if (!(key in fixed)) rest[key] = field;
  }
  return [requestForm({ fields: inPath }), requestForm({ fields: rest })] as const;
}

export function replyOf(message: Message, only: string | undefined): OperationRoute["reply"] {
  if (only !== undefined) return shown(replyField(message.fields[only]!), (output: Fields) => output[only]);
  return Object.keys(message.fields).length === 0 ? undefined : replyForm(message);
}

/** Fields that the request leaves out are empty, as in protobuf. */
export function requestForm(message: Pick<Message, "fields">): Form<Fields> {
  const form = exactly(formsOf(message, requestField));
  return { ...form, read: (json) => ({ ...emptyValue(message), ...form.read(json) }) };
}

export function replyForm(message: Message): Form<Fields> {
  return object(formsOf(message, replyField), message.title === undefined ? {} : { title: message.title });
}

function formsOf({ fields }: Pick<Message, "fields">, formOf: (field: Field) => AnyForm) {
  const offered = Object.entries(fields).filter(([, { json }]) => json.isOmitted !== true);
  return Object.fromEntries(offered.map(([key, each]) => [key, { ...formOf(each), name: each.json.name }]));
}

function requestField(field: Field): AnyForm {
  const { type, json } = field;
  const largest = MAXIMA[type === "uint32" ? type : "uint64"];
  const limits = { minimum: 0, maximum: json.as === "seconds" ? Math.floor(largest / 1000) : largest };
  const form = repeatedIn(field, typeof type === "string" ? scalarOf(field, limits) : requestForm(type));
  return json.required ? annotated(form, field, json.required) : optional(annotated(form, field));
}

function replyField(field: Field): Form<unknown> {
  const { type, json } = field;
  const form = repeatedIn(field, typeof type === "string" ? scalarOf(field) : replyForm(type));
  // The leader may run an earlier release, which lacks the field.
  const write = (value = emptyOf(field)): unknown => {
    if (value === null || (json.emptyIsNull && !value)) return null;
    return form.write(json.isReversed ? (value as unknown[]).toReversed() : value);
  };
  return { ...annotated(json.emptyIsNull ? orNull(form) : form, field), write };
}

function scalarOf({ type, json: { as } }: Field, limits?: JsonSchema): AnyForm {
  assert(type !== "bytes", "an operation with a route has no bytes, because nodes exchange it as JSON");
  if (as === "id" || as === "time") return as === "id" ? ID : TIME;
  if (as === "seconds")
    return { ...integer(limits), read: (json) => Number(json) * 1000, write: (ms) => Math.round(ms / 1000) };
  return type === "string"
    ? text()
    : type === "bool"
      ? flag()
      : type === "double"
        ? number()
        : integer(limits);
}

/** The field's type vouches for its values. */
function repeatedIn({ isRepeated }: Field, element: AnyForm): Form<unknown> {
  return (isRepeated ? list(element as Form<unknown>) : element) as Form<unknown>;
}

/** An id keeps its own description, which is a part of an error message. */
function annotated(form: Form<unknown>, { description }: Field, limits?: JsonSchema): Form<unknown> {
  return { ...form, schema: { ...(description && { description }), ...form.schema, ...limits } };
}
