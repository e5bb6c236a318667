// Declares the JSON of the manager's API. A form has a JSON schema, and converts between that JSON and the value that the code uses.
//
// For example, `object({ shardId: ID, startedAt: TIME })` writes `{ shardId: 2, startedAt: 0 }` as
// `{ "shard_id": "2", "started_at": "1970-01-01T00:00:00.000Z" }`. It leaves out all other fields of the value.
import { textOfUtf8 } from "../../../../database/access/index";
import { AssertionFailure } from "../../../../base/primitives/index";
import { snakeCase } from "../message";

export type Fields = Readonly<Record<string, unknown>>;

export interface JsonSchema extends Fields {
  readonly type?: string;
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
}

export interface Form<Read, Written = Read> {
  readonly schema: JsonSchema;
  /** Takes JSON that has passed the schema. */
  readonly read: (json: unknown) => Read;
  readonly write: (value: Written) => unknown;
  /** As a field of an object. Default: its key in snake case. */
  readonly name?: string | undefined;
  readonly isOptional?: true;
}

export type AnyForm = Form<unknown, never>;
export type Forms = Readonly<Record<string, AnyForm>>;
export type ValueIn<F extends AnyForm> = ReturnType<F["read"]>;
export type ValuesIn<F extends Forms> = { readonly [Key in keyof F]: ValueIn<F[Key]> };

function scalar<T>(type: string): (keywords?: JsonSchema) => Form<T> {
  return (keywords) => ({
    schema: { ...keywords, type },
    read: (json) => json as T,
    write: (value) => value,
  });
}

export const text = scalar<string>("string");
export const integer = scalar<number>("integer");
export const number = scalar<number>("number");
export const flag = scalar<boolean>("boolean");

/** A number that JSON has as a string. */
export function numeral(keywords?: JsonSchema): Form<number> {
  return { ...text(keywords), read: Number, write: String };
}

/** For replies only: `convert` makes the form's value from another one. */
export function shown<T, U>({ schema, write }: Form<U>, convert: (value: T) => NoInfer<U>): Form<T> {
  const read = (): never => {
    throw new AssertionFailure("no request has a form that is for replies");
  };
  return { schema, read, write: (value) => write(convert(value)) };
}

/** The description of a pattern is a part of its error message. */
export const ID = numeral({ pattern: "^[1-9][0-9]{0,15}$", description: "a positive number, as a string" });
export const TIME = shown(text({ format: "date-time" }), (ms: number) => new Date(ms).toISOString());
export const UTF8 = shown(text(), textOfUtf8);

export function oneOf<const W extends string>(words: readonly W[], keywords?: JsonSchema): Form<W> {
  const anyOf = words.map((word) => ({ const: word, type: "string" }));
  return { ...scalar<W>("string")(), schema: { ...keywords, ...(anyOf.length > 1 ? { anyOf } : anyOf[0]) } };
}

export function list<T>({ schema, read, write }: Form<T>, keywords?: JsonSchema): Form<readonly T[]> {
  return {
    schema: { ...keywords, type: "array", items: schema },
    read: (json) => (json as unknown[]).map((each) => read(each)),
    write: (values) => values.map((each) => write(each)),
  };
}

/** Either exactly one of the forms is an object or a list, or both are scalars that convert nothing. */
export function either<A, B>(one: Form<A>, other: Form<B>, keywords?: JsonSchema): Form<A | B> {
  const isOne = (given: unknown): boolean =>
    (typeof given === "object") === ["array", "object"].includes(one.schema.type ?? "");
  return {
    schema: { ...keywords, anyOf: [one.schema, other.schema] },
    read: (json) => (isOne(json) ? one : other).read(json),
    write: (value) => (isOne(value) ? one.write(value as A) : other.write(value as B)),
  };
}

export function orNull<T>({ schema, read, write }: Form<T>, keywords?: JsonSchema): Form<T | null> {
  return {
    schema: { ...keywords, anyOf: [schema, { type: "null" }] },
    read: (json) => (json === null ? null : read(json)),
    write: (value) => (value === null ? null : write(value)),
  };
}

export function optional<T>(form: Form<T>): Form<T | undefined> {
  return { ...form, isOptional: true, write: (value) => (value === undefined ? value : form.write(value)) };
}

export function renamed<T>(name: string, form: Form<T>): Form<T> {
  return { ...form, name };
}

export function object<F extends Forms>(forms: F, keywords?: JsonSchema): Form<ValuesIn<F>> {
  const all = Object.entries(forms).map(([key, form]) => ({
    ...form,
    key,
    name: form.name ?? snakeCase(key),
  }));
  const properties = Object.fromEntries(all.map(({ name, schema }) => [name, schema]));
  const required = all.filter(({ isOptional }) => isOptional !== true).map(({ name }) => name);
  return {
    schema: { ...keywords, type: "object", ...(required.length > 0 && { required }), properties },
    read: (json) => {
      const given = all.filter(({ name }) => (json as Fields)[name] !== undefined);
      const values = given.map(({ key, name, read }) => [key, read((json as Fields)[name])]);
      return Object.fromEntries(values) as ValuesIn<F>;
    },
    write: (value) =>
      Object.fromEntries(all.map(({ key, name, write }) => [name, write(value[key] as never)])),
  };
}

/** The title names its type in the client library. */
export function named<F extends Forms>(title: string, forms: F, keywords?: JsonSchema): Form<ValuesIn<F>> {
  return object(forms, { ...keywords, title });
}

/** An object of a request. It refuses other fields, so that a misspelt one is not ignored. */
export function exactly<F extends Forms>(forms: F): Form<ValuesIn<F>> {
  return object(forms, { additionalProperties: false });
}
