// Schemas are written with TypeBox. One schema checks a request, gives the handler its type, and appears in the OpenAPI description.
import { Type } from "@sinclair/typebox";
import type { ObjectOptions, SchemaOptions, TLiteral, TNull, TObject } from "@sinclair/typebox";
import type { TProperties, TSchema, TUnion } from "@sinclair/typebox";
import { TypeCompiler } from "@sinclair/typebox/compiler";
import type { TypeCheck, ValueError } from "@sinclair/typebox/compiler";
import { ValueErrorType } from "@sinclair/typebox/errors";
import { badRequest } from "./http-error";

/** An object that refuses other fields, so that a misspelt one is not ignored. Use it for requests. */
export function exactly<P extends TProperties>(properties: P, options: ObjectOptions = {}): TObject<P> {
  return Type.Object(properties, { ...options, additionalProperties: false });
}

export function oneOf<const W extends string>(
  words: readonly W[],
  options?: SchemaOptions,
): TUnion<TLiteral<W>[]> {
  const literals = words.map((word) => Type.Literal(word));
  return Type.Union<TLiteral<W>[]>(literals, options);
}

export function orNull<S extends TSchema>(schema: S, options?: SchemaOptions): TUnion<[S, TNull]> {
  return Type.Union([schema, Type.Null()], options);
}

export const ERROR_BODY = Type.Object(
  { error: Type.Object({ code: Type.String(), message: Type.String() }) },
  { title: "Error" },
);

export type RequestPart = "body" | "query" | "path";

const SHOWN_NAME_LENGTH = 100;

/** Returns a function that throws a 400 unless a value fits. It compiles the schema on first use, because most routes are never called. */
export function checkerOf(schema: TSchema, part: RequestPart): (value: unknown) => void {
  let compiled: TypeCheck<TSchema> | undefined;
  return (value) => {
    compiled ??= TypeCompiler.Compile(schema);
    if (part !== "body") convertWords(schema as TObject, value as Record<string, unknown>);
    if (!compiled.Check(value)) throw badRequest(sentenceOf(compiled.Errors(value).First()!, part));
  };
}

/** A URL has only text. */
function convertWords({ properties }: TObject, values: Record<string, unknown>): void {
  for (const name in properties) {
    const type: unknown = properties[name]!["type"];
    const word = values[name];
    if (typeof word !== "string") continue;
    if (type === "integer" && /^-?\d{1,15}$/.test(word)) values[name] = Number(word);
    if (type === "boolean" && (word === "true" || word === "false")) values[name] = word === "true";
  }
}

function sentenceOf({ type, path, schema, message }: ValueError, part: RequestPart): string {
  const name = path.slice(1, SHOWN_NAME_LENGTH).replaceAll("/", ".");
  const subject = name === "" ? `The ${part}` : `\`${name}\` in the ${part}`;
  if (type === ValueErrorType.ObjectRequiredProperty) return `${subject} is missing.`;
  if (type === ValueErrorType.ObjectAdditionalProperties) return `${subject} is not known.`;
  if (type === ValueErrorType.Union) {
    const choices = (schema as TUnion).anyOf.map((each) =>
      "const" in each
        ? JSON.stringify(each["const"])
        : "maximum" in each
          ? `${each["type"]} from ${each["minimum"]} to ${each["maximum"]}`
          : String(each["type"] ?? "another form"),
    );
    return `${subject} must be one of: ${choices.join(", ")}.`;
  }
  if (type === ValueErrorType.StringPattern && schema.description !== undefined)
    return `${subject} is wrong. Expected: ${schema.description}`;
  return `${subject} is wrong. ${message}.`;
}
