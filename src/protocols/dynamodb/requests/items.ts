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

/** More than the JSON of the largest item, and than all placeholders of a request may have. */
const MAX_CHECKED_BYTES = 8 * 1024 * 1024;
/** The shortest JSON around a value, as in `{"S":""},`. */
const VALUE_BYTES = 9;

/** Ends the check of values that are far too large. A number such as 1E+125 is short in a request, but costly to expand. */
export class CheckBudget {
  private bytes = 0;

  spend(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > MAX_CHECKED_BYTES) throw invalid("Item size has exceeded the maximum allowed size");
  }
}

/** Throws a DynamoError. The exact size of the item is not checked here. */
export function checkedItem(item: Json, budget = new CheckBudget(), level = 1): Item {
  for (const name of Object.keys(item)) {
    if (name === "") throw invalidParameter("Empty attribute name");
    if (name.length > MAX_NAME_BYTES / 3 && Buffer.byteLength(name) > MAX_NAME_BYTES)
      throw invalidParameter(`Attribute name is too large, must be less than ${MAX_NAME_BYTES + 1} bytes`);
    const given = item[name];
    const value = checkedValue(given, budget, level);
    if (value !== given) setAttribute(item as Item, name, value);
  }
  return item as Item;
}

export function checkedValue(value: unknown, budget = new CheckBudget(), level = 1): AttributeValue {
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
  budget.spend(VALUE_BYTES);
  const content = checkedContent(type, given, budget, level);
  return names.length === 1 && content === given ? fields : { [type]: content };
}

function checkedContent(type: string, content: unknown, budget: CheckBudget, level: number): unknown {
  switch (type) {
    case "S":
      return stringOf(content);
    case "N":
      return numberOf(content, budget);
    case "B":
      return binaryOf(content);
    case "SS":
      return setOf(content, stringOf, "An string set  may not be empty");
    case "NS":
      return setOf(content, (each) => numberOf(each, budget), "An number set  may not be empty");
    case "BS":
      return setOf(content, binaryOf, "Binary sets should not be empty");
    case "L":
      return listOf(content).map((each) => checkedValue(each, budget, level + 1));
    case "M":
      if (!isJson(content)) throw malformed("The content of M must be an object.");
      return checkedItem(content, budget, level + 1);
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

function numberOf(content: unknown, budget: CheckBudget): string {
  const number = canonicalNumber(stringOf(content));
  budget.spend(number.length);
  return number;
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
