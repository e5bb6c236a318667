// The rules for the values of key attributes, in tables and in indexes.
import { invalid, invalidParameter } from "../errors";
import { areEqual, attributeOf, typeOf, valueSize } from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import { attributesOf } from "./table";
import type { KeyAttribute, KeySchema, Table } from "./table";

const MAX_BYTES = { partition: 2048, sort: 1024 } as const;
const PARTS = ["partition", "sort"] as const;
const NOT_VALID = "One or more parameter values are not valid.";

export function keyFault(
  { type }: KeyAttribute,
  part: keyof KeySchema,
  value: AttributeValue,
): "type" | "empty" | "unicode" | "size" | undefined {
  if (value[type] === undefined) return "type";
  if (value[type] === "") return "empty";
  // Half a surrogate pair has no UTF-8, so different strings would share a row.
  if (type === "S" && /\p{Surrogate}/u.test(value.S!)) return "unicode";
  return type !== "N" && valueSize(value) > MAX_BYTES[part] ? "size" : undefined;
}

function notUnicode(name: string): Error {
  return invalid(`${NOT_VALID} The string of a key attribute is not valid Unicode. Key: ${name}`);
}

function emptyValue({ type }: KeyAttribute): string {
  return `The AttributeValue for a key attribute cannot contain an empty ${type === "S" ? "string" : "binary"} value.`;
}

/** Throws a DynamoError unless the value may stand in a key. */
export function checkKeyValue(attribute: KeyAttribute, part: keyof KeySchema, value: AttributeValue): void {
  const { name, type } = attribute;
  const fault = keyFault(attribute, part, value);
  if (fault === undefined) return;
  if (fault === "type")
    throw invalidParameter(`Type mismatch for key ${name} expected: ${type} actual: ${typeOf(value)}`);
  if (fault === "empty") throw invalid(`${NOT_VALID} ${emptyValue(attribute)} Key: ${name}`);
  if (fault === "unicode") throw notUnicode(name);
  // DynamoDB's first message lacks the space, too.
  throw invalidParameter(
    part === "partition"
      ? "Size of hashkey has exceeded the maximum size limit of2048 bytes"
      : "Aggregated size of all range keys has exceeded the size limit of 1024 bytes",
  );
}

/** Throws a DynamoError unless the item has the table's key. */
export function checkItemKey(table: Table, item: Item): void {
  for (const part of PARTS) {
    for (const attribute of table.key[part]) {
      const value = attributeOf(item, attribute.name);
      if (value === undefined) throw invalidParameter(`Missing the key ${attribute.name} in the item`);
      checkKeyValue(attribute, part, value);
    }
  }
}

/** Throws a DynamoError unless `key` has the table's key, and nothing else. */
export function checkKey(table: Table, key: Item): void {
  const attributes = attributesOf(table.key);
  const fits = ({ name, type }: KeyAttribute): boolean => attributeOf(key, name)?.[type] !== undefined;
  if (Object.keys(key).length !== attributes.length || !attributes.every(fits))
    throw invalid("The provided key element does not match the schema");
  checkItemKey(table, key);
}

/** Throws a DynamoError if a value is unfit for an index. A value that an update leaves as it was in `before` may be older than the index. */
export function checkIndexKeys(table: Table, item: Item, before?: Item): void {
  for (const index of table.indexes) {
    for (const part of PARTS) {
      for (const attribute of index.key[part]) {
        const { name, type } = attribute;
        const value = attributeOf(item, name);
        const fault = value && keyFault(attribute, part, value);
        if (value === undefined || fault === undefined) continue;
        if (before !== undefined && areEqual(value, attributeOf(before, name))) continue;
        if (fault === "unicode") throw notUnicode(name);
        if (fault === "empty") {
          throw invalid(
            `${NOT_VALID} A value specified for a secondary index key is not supported. ${emptyValue(attribute)} IndexName: ${index.name}, IndexKey: ${name}`,
          );
        }
        throw invalidParameter(
          fault === "type"
            ? `Type mismatch for Index Key ${name} Expected: ${type} Actual: ${typeOf(value)} IndexName: ${index.name}`
            : `Size limit exceeded for Index Key ${name} Actual Size: ${valueSize(value)} bytes Max Size: ${MAX_BYTES[part]} bytes IndexName: ${index.name}`,
        );
      }
    }
  }
}
