// Declares the input and output of an operation. Their TypeScript types, protobuf messages and JSON schemas follow from it.
//
// This is plain data, so a node that serves neither gRPC nor HTTP loads no library for it.

interface Scalars {
  string: string;
  bytes: Uint8Array;
  bool: boolean;
  uint32: number;
  uint64: number;
  double: number;
}

export type Scalar = keyof Scalars;
type FieldType = Scalar | Message;
/** By name in camel case. Protobuf and JSON have the name in snake case. */
export type MessageFields = Readonly<Record<string, Field>>;

/** How the manager's API differs from gRPC for one field. */
export interface JsonOptions {
  readonly name?: string;
  /** An id is a string. Milliseconds become `seconds`, or in a reply a `time` as in RFC 3339. */
  readonly as?: "id" | "seconds" | "time";
  /** In a reply, null replaces 0 or "". */
  readonly emptyIsNull?: true;
  readonly isReversed?: true;
  /** A request must have the field, within these limits of JSON Schema. Otherwise it may leave the field out, as in protobuf. */
  readonly required?: Partial<Record<"minLength" | "maxLength" | "minimum" | "maximum", number>>;
  readonly isOmitted?: true;
}

export class Field<Type extends FieldType = FieldType, IsRepeated extends boolean = boolean> {
  constructor(
    readonly number: number,
    readonly type: Type,
    readonly isRepeated: IsRepeated,
    readonly description: string | undefined,
    readonly json: JsonOptions = {},
  ) {}

  inJson(json: JsonOptions): Field<Type, IsRepeated> {
    return new Field(this.number, this.type, this.isRepeated, this.description, json);
  }
}

export class Message<F extends MessageFields = MessageFields> {
  constructor(
    readonly name: string,
    readonly fields: F,
    readonly title?: string,
  ) {}

  /** Gives its type a name in the client library. */
  titled(title: string): Message<F> {
    return new Message(this.name, this.fields, title);
  }
}

export function field<T extends FieldType>(number: number, type: T, description?: string): Field<T, false> {
  return new Field(number, type, false, description);
}

export function repeated<T extends FieldType>(number: number, type: T, description?: string): Field<T, true> {
  return new Field(number, type, true, description);
}

export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** The type of a message. `Absent` stands for a nested message that the sender has left out. */
export type ValueOf<F extends MessageFields, Absent = never> = {
  readonly [Name in keyof F]: F[Name]["isRepeated"] extends true
    ? readonly ElementOf<F[Name]["type"], Absent>[]
    : ElementOf<F[Name]["type"], Absent> | (F[Name]["type"] extends Scalar ? never : Absent);
};

type ElementOf<T, Absent> = T extends Message<infer F> ? ValueOf<F, Absent> : Scalars[T & Scalar];

/** The value of an absent field, as in protobuf. */
export function emptyOf({ type, isRepeated }: Field): unknown {
  if (isRepeated) return [];
  if (type === "bytes") return new Uint8Array();
  return typeof type !== "string" ? null : type === "string" ? "" : type === "bool" ? false : 0;
}

export function emptyValue<F extends MessageFields>({
  fields,
}: Pick<Message<F>, "fields">): ValueOf<F, null> {
  return Object.fromEntries(Object.entries(fields).map(([name, each]) => [name, emptyOf(each)])) as ValueOf<
    F,
    null
  >;
}

export const NOTHING = new Message("Nothing", {});
