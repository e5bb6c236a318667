// Describes the JSON of requests as data, and checks it as DynamoDB does. A wrong JSON type ends the check at once. Violated constraints
// are collected, and reported together. Unknown fields are ignored, and null is the same as absent.
import { invalid, malformed } from "../store/index";
import type { DynamoError } from "../store/index";

/** Returns the value with its type. `path` is where it stands, as in "keySchema.1.member.keyType". */
export type Shape<Value> = (value: unknown, path: string, violations: string[]) => Value;
export type ValueOf<Described> = Described extends Shape<infer Value> ? Value : never;
export type Json = Readonly<Record<string, unknown>>;

interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

const MAX_SHOWN = 2000;
const MAX_VIOLATIONS = 10;

/** Throws a DynamoError unless the value has the shape. */
export function checked<Value>(shape: Shape<Value>, value: unknown, path = ""): Value {
  const violations: string[] = [];
  const result = shape(value, path, violations);
  if (violations.length > 0) throw violated(violations);
  return result;
}

export function violated(violations: readonly string[]): DynamoError {
  const errors = violations.length === 1 ? "error" : "errors";
  return invalid(`${violations.length} validation ${errors} detected: ${violations.join("; ")}`);
}

/** Without a value, the message leaves it out. */
export function violation(value: unknown, path: string, constraint: string): string {
  const subject = value === undefined ? "Value" : value === null ? "Value null" : `Value '${shown(value)}'`;
  return `${subject} at '${path}' failed to satisfy constraint: ${constraint}`;
}

function note(violations: string[], value: unknown, path: string, constraint: string): void {
  if (violations.push(violation(value, path, constraint)) >= MAX_VIOLATIONS) throw violated(violations);
}

/** As Java prints it, but short. */
function shown(value: unknown, depth = 0): string {
  if (typeof value !== "object" || value === null) return String(value).slice(0, MAX_SHOWN);
  if (depth > 2) return "…";
  const isList = Array.isArray(value);
  let text = "";
  for (const [name, each] of isList ? value.entries() : Object.entries(value)) {
    text += `${text === "" ? "" : ", "}${isList ? "" : `${shown(name)}=`}${shown(each, depth + 1)}`;
    if (text.length > MAX_SHOWN) break;
  }
  return isList ? `[${text}]` : `{${text}}`;
}

function wrongType(path: string, expected: string): DynamoError {
  return malformed(`${path === "" ? "The request" : `The value at '${path}'`} must be ${expected}.`);
}

function checkBounds(
  measure: "length" | "value",
  amount: number,
  { min = -Infinity, max = Infinity }: Bounds,
  fail: (constraint: string) => void,
): void {
  if (amount < min) fail(`Member must have ${measure} greater than or equal to ${min}`);
  if (amount > max) fail(`Member must have ${measure} less than or equal to ${max}`);
}

export function isJson(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Any object. Items have this shape, and `items.ts` checks them afterwards. */
export const json: Shape<Json> = (value, path) => {
  if (!isJson(value)) throw wrongType(path, "an object");
  return value;
};

export const flag: Shape<boolean> = (value, path) => {
  if (typeof value !== "boolean") throw wrongType(path, "true or false");
  return value;
};

export function text(rules: Bounds & { readonly pattern?: string } = {}): Shape<string> {
  const pattern = rules.pattern === undefined ? undefined : new RegExp(`^${rules.pattern}$`);
  return (value, path, violations) => {
    if (typeof value !== "string") throw wrongType(path, "a string");
    const fail = (constraint: string): void => note(violations, value, path, constraint);
    if (pattern?.test(value) === false)
      fail(`Member must satisfy regular expression pattern: ${rules.pattern}`);
    checkBounds("length", value.length, rules, fail);
    return value;
  };
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Shape<Word> {
  return (value, path, violations) => {
    if (typeof value !== "string") throw wrongType(path, "a string");
    if (!words.includes(value as Word))
      note(violations, value, path, `Member must satisfy enum value set: [${words.join(", ")}]`);
    return value as Word;
  };
}

export function integer(bounds: Bounds = {}): Shape<number> {
  return (value, path, violations) => {
    if (typeof value !== "number" || !Number.isFinite(value)) throw wrongType(path, "a number");
    const whole = Math.trunc(value);
    checkBounds("value", whole, bounds, (constraint) => note(violations, whole, path, constraint));
    return whole;
  };
}

/** Seconds since 1970 become whole milliseconds. */
export const time: Shape<number> = (value, path) => {
  if (typeof value !== "number" || !Number.isFinite(value)) throw wrongType(path, "a number");
  return Math.round(value * 1000);
};

/** `show` prints a member in messages. */
export function list<Member>(
  member: Shape<Member>,
  bounds: Bounds & { readonly show?: (member: Member) => string } = {},
): Shape<readonly Member[]> {
  const present = required(member);
  return (value, path, violations) => {
    if (!Array.isArray(value)) throw wrongType(path, "a list");
    const members = value.map((each, at) => present(each, `${path}.${at + 1}.member`, violations));
    checkBounds("length", value.length, bounds, (constraint) => {
      const { show } = bounds;
      note(violations, show ? members.map((each) => each && show(each)) : value, path, constraint);
    });
    return members;
  };
}

export function map<Member>(member: Shape<Member>): Shape<ReadonlyMap<string, Member>> {
  const present = required(member);
  return (value, path, violations) =>
    new Map(
      Object.entries(json(value, path, violations)).map(([name, each]) => [
        name,
        present(each, `${path}.${name}.member`, violations),
      ]),
    );
}

type Required<Value> = Shape<Value> & { readonly isRequired: true };

export function required<Value>(shape: Shape<Value>): Required<Value> {
  const check: Shape<Value> = (value, path, violations) => {
    if (value !== undefined && value !== null) return shape(value, path, violations);
    note(violations, null, path, "Member must not be null");
    // `checked` throws, so nobody sees this value.
    return undefined as Value;
  };
  return Object.assign(check, { isRequired: true } as const);
}

export type Struct<Fields> = {
  readonly [Name in keyof Fields]: Fields[Name] extends { isRequired: true }
    ? ValueOf<Fields[Name]>
    : ValueOf<Fields[Name]> | undefined;
};

export function struct<Fields extends Record<string, Shape<unknown>>>(fields: Fields): Shape<Struct<Fields>> {
  const described = Object.entries(fields).map(([name, shape]) => ({
    name,
    shape,
    step: name.charAt(0).toLowerCase() + name.slice(1),
    isRequired: "isRequired" in shape,
  }));
  return (value, path, violations) => {
    const source = json(value, path, violations);
    const result: Record<string, unknown> = {};
    for (const { name, shape, step, isRequired } of described) {
      const field = source[name];
      if (isRequired || (field !== undefined && field !== null))
        result[name] = shape(field, path === "" ? step : `${path}.${step}`, violations);
    }
    return result as Struct<Fields>;
  };
}
