// Checks the items and values in a request, and makes them canonical in place. Checking twice changes nothing.
import {
  MAX_LEVELS,
  TOO_DEEP,
  canonicalNumber,
  invalid,
  invalidParameter,
  malformed,
  setAttribute,
} from "../store/index";
import type { AttributeValue, Item } from "../store/index";
import { isJson } from "./shapes";
import type { Json } from "./shapes";

export const VALUE_TYPES: readonly string[] = ["B", "NULL", "SS", "BOOL", "L", "BS", "N", "NS", "S", "M"];
const TYPES: ReadonlySet<string> = new Set(VALUE_TYPES);
const MAX_NAME_BYTES = 65_535;
const ONE_TYPE = "must contain exactly one of the supported datatypes";

/** Throws a DynamoError. The size of the item is not checked here. */
export function checkedItem(item: Json, level = 1): Item {
  for (const name of Object.keys(item)) {
    if (name === "") throw invalidParameter("Empty attribute name");
    if (name.length > MAX_NAME_BYTES / 3 && Buffer.byteLength(name) > MAX_NAME_BYTES)
      throw invalidParameter(`Attribute name is too large, must be less than ${MAX_NAME_BYTES + 1} bytes`);
    const given = item[name];
    const value = checkedValue(given, level);
    if (value !== given) setAttribute(item as Item, name, value);
  }
  return item as Item;
}

export function checkedValue(value: unknown, level = 1): AttributeValue {
  if (value !== null && !isJson(value)) throw malformed("An attribute value must be an object.");
  if (level > MAX_LEVELS) throw invalid(TOO_DEEP);
  const fields = value ?? {};
  const names = Object.keys(fields);
  let type: string | undefined;
  let given: unknown;
  for (const name of names) {
    const field = fields[name];
    if (field === null || !TYPES.has(name)) continue;
    if (type !== undefined)
      throw invalid(`Supplied AttributeValue has more than one datatypes set, ${ONE_TYPE}`);
    type = name;
    given = field;
  }
  if (type === undefined) throw invalid(`Supplied AttributeValue is empty, ${ONE_TYPE}`);
  const content = checkedContent(type, given, level);
  return names.length === 1 && content === given ? fields : { [type]: content };
}

function checkedContent(type: string, content: unknown, level: number): unknown {
  switch (type) {
    case "S":
      return stringOf(content);
    case "N":
      return numberOf(content);
    case "B":
      return binaryOf(content);
    case "SS":
      return setOf(content, stringOf, "An string set  may not be empty");
    case "NS":
      return setOf(content, numberOf, "An number set  may not be empty");
    case "BS":
      return setOf(content, binaryOf, "Binary sets should not be empty");
    case "L":
      return listOf(content).map((each) => checkedValue(each, level + 1));
    case "M":
      if (!isJson(content)) throw malformed("The content of M must be an object.");
      return checkedItem(content, level + 1);
    default:
      if (typeof content !== "boolean") throw malformed(`The content of ${type} must be true or false.`);
      if (type === "NULL" && !content)
        throw invalidParameter("Null attribute value types must have the value of true");
      return content;
  }
}

function stringOf(content: unknown): string {
  if (typeof content !== "string") throw malformed("Strings, numbers and binaries must be JSON strings.");
  return content;
}

function numberOf(content: unknown): string {
  return canonicalNumber(stringOf(content));
}

function binaryOf(content: unknown): string {
  const text = stringOf(content);
  if (text.length % 4 !== 0)
    throw malformed(`Base64 encoded length is expected a multiple of 4 bytes but found: ${text.length}`);
  // Node's decoder skips what it does not understand.
  if (Buffer.from(text, "base64").toString("base64") !== text)
    throw malformed("A binary is not valid Base64.");
  return text;
}

function listOf(content: unknown): readonly unknown[] {
  if (!Array.isArray(content)) throw malformed("The content of a list or set must be a JSON list.");
  return content;
}

function setOf(content: unknown, memberOf: (member: unknown) => string, ifEmpty: string): readonly string[] {
  const given = listOf(content);
  const members = given.map(memberOf);
  if (members.length === 0) throw invalidParameter(ifEmpty);
  if (new Set(members).size < members.length)
    throw invalidParameter(`Input collection [${members.join(", ").slice(0, 2000)}] contains duplicates.`);
  return members.every((member, at) => member === given[at]) ? (given as readonly string[]) : members;
}
