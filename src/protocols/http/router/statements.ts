// PartiQL in plain JSON. DynamoDB's own JSON names the type of each value. Here the type follows from the value, unless the request
// asks for `typed`.
//
//   "a" ↔ S     1.5 ↔ N     true ↔ BOOL     null ↔ NULL     […] ↔ L     {…} ↔ M     { "base64": … } ↔ B     sets → […]
import { badRequest } from "../server/index";
import type { Json } from "./backend";
import { isBinary, textOfNumber } from "./bytes";
import type { Query, QueryOptions } from "./calls";

/** The fields of a statement in a request of the DynamoDB API. Throws a 400. */
export function statementOf(
  { query, params = [] }: Query,
  { typed, database = 0 }: QueryOptions,
  place = "",
): Json {
  if (database !== 0)
    throw badRequest("`options.database` is for Redis commands. Tables lie in no database.");
  const values = typed === true ? params : params.map((param, at) => typedOf(param, `${place}params.${at}`));
  return { Statement: query, Parameters: values.length === 0 ? undefined : values };
}

function typedOf(value: unknown, place: string): Json {
  if (typeof value === "string") return { S: value };
  if (typeof value === "number") return { N: textOfNumber(value, place, "Use options.typed.") };
  if (typeof value === "boolean") return { BOOL: value };
  if (value === null) return { NULL: true };
  if (Array.isArray(value)) return { L: value.map((each) => typedOf(each, place)) };
  if (isBinary(value)) return { B: value.base64 };
  return { M: mapValues(value as Json, (each) => typedOf(each, place)) };
}

export function rowOfItem(item: Json, options: QueryOptions): Json {
  return options.typed === true ? item : mapValues(item, (value) => plainOf(value as Json, options));
}

function plainOf(value: Json, options: QueryOptions): unknown {
  const [type, content] = Object.entries(value)[0]!;
  switch (type) {
    case "N":
      return numberOf(content as string);
    case "B":
      return options.encoding === "base64" ? content : { base64: content };
    case "NULL":
      return null;
    case "NS":
    case "BS":
      return (content as string[]).map((each) => plainOf({ [type[0]!]: each }, options));
    case "L":
      return (content as Json[]).map((each) => plainOf(each, options));
    case "M":
      return rowOfItem(content as Json, options);
    default:
      return content;
  }
}

/** A number has up to 38 digits. If a JSON number would change it, it stays a string. */
function numberOf(text: string): number | string {
  const value = Number(text);
  const isExact = Math.abs(value) <= Number.MAX_SAFE_INTEGER && digitsOf(String(value)) === digitsOf(text);
  return isExact ? value : text;
}

function digitsOf(number: string): string {
  return number.replace(/e.*|[-.]/gi, "").replace(/^0+|0+$/g, "");
}

/** `fromEntries` also keeps a field named "__proto__". */
function mapValues(object: Json, map: (value: unknown) => unknown): Json {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, map(value)]));
}
