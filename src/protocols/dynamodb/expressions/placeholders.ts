// The placeholders of a request: `#name` and `:value`. Each must be defined, and each must be used.
import { CheckBudget, checkedValue } from "../requests/items";
import type { Json } from "../requests/shapes";
import { DynamoError, invalid } from "../store/index";
import type { AttributeValue } from "../store/index";

const NAMES = "ExpressionAttributeNames";
const VALUES = "ExpressionAttributeValues";
const MAX_PLACEHOLDER_BYTES = 255;
/** The tree has a copy for each use. This is more than the JSON of the largest item. */
const MAX_USED_BYTES = 8 * 1024 * 1024;

export interface PlaceholderFields {
  readonly ExpressionAttributeNames?: ReadonlyMap<string, string> | undefined;
  readonly ExpressionAttributeValues?: Json | undefined;
}

export class Placeholders {
  /** The JSON of all uses. */
  usedBytes = 0;
  private readonly names: ReadonlyMap<string, string>;
  private readonly values = new Map<string, AttributeValue>();
  private readonly used = new Set<string>();

  /** Throws a DynamoError. */
  constructor({ [NAMES]: names, [VALUES]: values }: PlaceholderFields) {
    this.names = names ?? new Map<string, string>();
    if (names !== undefined) checkKeys(NAMES, [...names.keys()], /^#\w+$/);
    for (const [key, name] of this.names)
      if (name === "") throw invalid(`${NAMES} contains invalid value: Empty attribute name for key ${key}`);
    if (values !== undefined) checkKeys(VALUES, Object.keys(values), /^:\w+$/);
    const budget = new CheckBudget();
    for (const [key, value] of Object.entries(values ?? {})) {
      try {
        this.values.set(key, checkedValue(value, budget));
      } catch (error) {
        if (!(error instanceof DynamoError) || error.type !== "ValidationException") throw error;
        throw invalid(`${VALUES} contains invalid value: ${error.message} for key ${key}`);
      }
    }
  }

  name(key: string): string | undefined {
    return this.use(key, this.names.get(key));
  }

  value(key: string): AttributeValue | undefined {
    return this.use(key, this.values.get(key));
  }

  private use<Meaning>(key: string, meaning: Meaning | undefined): Meaning | undefined {
    this.used.add(key);
    this.usedBytes += JSON.stringify(meaning ?? "").length;
    if (this.usedBytes > MAX_USED_BYTES)
      throw invalid(
        `The expressions have more than ${MAX_USED_BYTES} bytes once their placeholders are replaced`,
      );
    return meaning;
  }

  /** Call this after all expressions are parsed. */
  checkAllUsed(): void {
    for (const [field, defined] of [
      [NAMES, this.names],
      [VALUES, this.values],
    ] as const) {
      const unused = [...defined.keys()].filter((key) => !this.used.has(key));
      if (unused.length > 0)
        throw invalid(
          `Value provided in ${field} unused in expressions: keys: {${unused.slice(0, 100).join(", ")}}`,
        );
    }
  }
}

function checkKeys(field: string, keys: readonly string[], pattern: RegExp): void {
  if (keys.length === 0) throw invalid(`${field} must not be empty`);
  for (const key of keys) {
    if (key.length > MAX_PLACEHOLDER_BYTES)
      throw invalid(
        `${field} contains invalid key: The expression attribute map contains a key that is too long; size of key: ${key.length}`,
      );
    if (!pattern.test(key)) throw invalid(`${field} contains invalid key: Syntax error; key: "${key}"`);
  }
}
