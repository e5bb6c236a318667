// Turns key conditions, segments and starting keys into ranges of rows.
//
// Example: `pk = :p AND sk > :s` on a table. With P for the prefix of the partition and S for the encoded :s, the range is
// [end of the prefix P‖S, end of the prefix P).
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { RowRange } from "../../../../storage/engine/index";
import {
  attributeOf,
  attributesOf,
  checkKeyValue,
  entryRow,
  hashPrefix,
  invalid,
  invalidParameter,
  itemRow,
  keyNamesOf,
  keyPart,
  openKeyPart,
  partitionPrefix,
  sourcePrefix,
} from "../../store/index";
import type {
  AttributeValue,
  Condition,
  Index,
  Item,
  KeyAttribute,
  KeySchema,
  Table,
  Test,
} from "../../store/index";

/** A test of one attribute against values. */
export interface KeyTest {
  readonly kind: Test["kind"];
  readonly values: readonly AttributeValue[];
}

const MIRRORED: Partial<Record<Test["kind"], Test["kind"]>> = {
  "=": "=",
  "<": ">",
  "<=": ">=",
  ">": "<",
  ">=": "<=",
};
const NOT_SUPPORTED = "Query key condition not supported";

/** By attribute. Throws a DynamoError if the condition has a form that no key condition may have. */
export function keyTestsOf(
  condition: Condition,
  tests = new Map<string, KeyTest>(),
): ReadonlyMap<string, KeyTest> {
  if (condition.kind === "AND") {
    for (const each of condition.conditions) keyTestsOf(each, tests);
    return tests;
  }
  const isRange = (kind: Test["kind"]): boolean =>
    kind in MIRRORED || kind === "BETWEEN" || kind === "begins_with";
  if (!("operands" in condition) || !isRange(condition.kind))
    throw invalid(`Invalid operator used in KeyConditionExpression: ${condition.kind}`);
  const mirrored = condition.operands[0].kind === "value" ? MIRRORED[condition.kind] : undefined;
  const [subject, ...others] = mirrored ? condition.operands.toReversed() : condition.operands;
  const refusal = (why: string): Error => invalid(`Invalid condition in KeyConditionExpression: ${why}`);
  if (condition.operands.some(({ kind }) => kind === "size"))
    throw invalid("KeyConditionExpressions cannot contain nested operations");
  if (subject?.kind !== "path") {
    throw others.some(({ kind }) => kind === "path")
      ? refusal(`${condition.kind} operator must have the key attribute as its first operand`)
      : refusal("No key attribute specified");
  }
  const values = others.flatMap((other) => (other.kind === "value" ? [other.value] : []));
  if (values.length < others.length) throw refusal("Multiple attribute names used in one condition");
  if (subject.path.length > 1)
    throw invalid("KeyConditionExpressions cannot have conditions on nested attributes");
  if (tests.has(subject.path[0]))
    throw invalid("KeyConditionExpressions must only contain one condition per key");
  return tests.set(subject.path[0], { kind: mirrored ?? condition.kind, values });
}

function withPrefix(prefix: ByteString): RowRange {
  return { lower: prefix, upper: prefixEnd(prefix)! };
}

/** The partition must be given in full. Sort attributes are given from the first on, and only the last may have a range. */
export function queryRange(source: Table | Index, tests: ReadonlyMap<string, KeyTest>): RowRange {
  const { partition, sort } = source.key;
  const missed = ({ name }: KeyAttribute): Error =>
    invalid(`Query condition missed key schema element: ${name}`);
  for (const attribute of partition) if (!tests.has(attribute.name)) throw missed(attribute);
  const sorted = sort.slice(0, tests.size - partition.length);
  if (partition.length + sorted.length < tests.size) throw invalid(NOT_SUPPORTED);
  for (const attribute of sorted) if (!tests.has(attribute.name)) throw missed(attribute);
  const testOf = (attribute: KeyAttribute, part: keyof KeySchema): KeyTest => {
    const test = tests.get(attribute.name)!;
    for (const value of test.values) {
      if (value[attribute.type] === undefined)
        throw invalidParameter("Condition parameter type does not match schema type");
      checkKeyValue(attribute, part, value);
    }
    return test;
  };
  const equalParts = (attributes: readonly KeyAttribute[], part: keyof KeySchema): ByteString =>
    attributes.reduce((parts, attribute) => {
      const { kind, values } = testOf(attribute, part);
      if (kind !== "=") throw invalid(NOT_SUPPORTED);
      return parts + keyPart(values[0]!);
    }, "");
  const prefix =
    partitionPrefix(source, equalParts(partition, "partition")) + equalParts(sorted.slice(0, -1), "sort");
  const last = sorted.at(-1);
  return last === undefined ? withPrefix(prefix) : sortRange(prefix, testOf(last, "sort"));
}

function sortRange(prefix: ByteString, { kind, values }: KeyTest): RowRange {
  const all = withPrefix(prefix);
  const equal = withPrefix(prefix + keyPart(values[0]!));
  if (kind === "<") return { lower: all.lower, upper: equal.lower };
  if (kind === "<=") return { lower: all.lower, upper: equal.upper };
  if (kind === ">") return { lower: equal.upper, upper: all.upper };
  if (kind === ">=") return { lower: equal.lower, upper: all.upper };
  if (kind === "BETWEEN")
    return { lower: equal.lower, upper: withPrefix(prefix + keyPart(values[1]!)).upper };
  return kind === "begins_with" ? withPrefix(prefix + openKeyPart(values[0]!)) : equal;
}

/** Segments are equal parts of all hashes of partition keys. */
export function segmentRange(source: Table | Index, segment = 0, segments = 1): RowRange {
  const startOf = (at: number): ByteString =>
    at === segments
      ? prefixEnd(sourcePrefix(source))!
      : hashPrefix(source, Math.floor((at * 2 ** 32) / segments));
  return { lower: startOf(segment), upper: startOf(segment + 1) };
}

/** The part of a range that follows an `ExclusiveStartKey`. undefined if the key lies outside of it. */
export function rangeAfter(
  range: RowRange,
  { table, index }: { readonly table: Table; readonly index: Index | undefined },
  start: Item,
  isReversed: boolean,
): RowRange | undefined {
  const attributes = [...attributesOf(table.key), ...(index ? attributesOf(index.key) : [])];
  const fits =
    Object.keys(start).length === keyNamesOf(table, index).length &&
    attributes.every(({ name, type }) => attributeOf(start, name)?.[type] !== undefined);
  if (!fits)
    throw invalid("The provided starting key is invalid: The provided key element does not match the schema");
  for (const { key } of index ? [table, index] : [table]) {
    for (const part of ["partition", "sort"] as const)
      for (const attribute of key[part]) checkKeyValue(attribute, part, start[attribute.name]!);
  }
  const row = index ? entryRow(table, index, start)! : itemRow(table, start);
  if (row < range.lower || row >= range.upper) return undefined;
  return isReversed ? { lower: range.lower, upper: row } : { lower: `${row}\0`, upper: range.upper };
}
