// Finds the keys in the WHERE clause of a statement. They narrow the rows that are read. The whole clause is still tested on each item.
//
// Example: `pk IN ['a', 'b'] AND sk > 5 AND color = 'red'` reads two ranges. `pk = 'a' OR color = 'red'` reads the whole table.
import { slotOfRow } from "../../../../storage/engine/index";
import type { RowRange } from "../../../../storage/engine/index";
import type { Statement } from "../../partiql/statement-parser";
import { attributeOf, attributesOf, compareValues, invalid, keyFault, setAttribute } from "../../store/index";
import type { AttributeValue, Condition, Index, Item, KeyAttribute, Table } from "../../store/index";
import { queryRange } from "../items/ranges";
import type { KeyTest } from "../items/ranges";

const MAX_PARTITIONS = 100;
const RANGES: readonly string[] = ["=", "<", "<=", ">", ">=", "BETWEEN", "begins_with"];

function conjunctsOf(condition: Condition | undefined): readonly Condition[] {
  if (condition === undefined) return [];
  return condition.kind === "AND" ? condition.conditions.flatMap(conjunctsOf) : [condition];
}

/** undefined unless the condition compares this attribute with values. */
function testOn(name: string, condition: Condition): KeyTest | undefined {
  if (!("operands" in condition)) return undefined;
  const { kind, operands } = condition;
  const [subject, ...others] =
    kind === "=" && operands[0].kind === "value" ? operands.toReversed() : operands;
  if (subject?.kind !== "path" || subject.path.length > 1 || subject.path[0] !== name) return undefined;
  const values = others.flatMap((other) => (other.kind === "value" ? [other.value] : []));
  return values.length === others.length ? { kind, values } : undefined;
}

/** The attribute has one of these values in every item that passes. undefined if the condition allows any. */
function valuesOf(name: string, condition: Condition): readonly AttributeValue[] | undefined {
  if (!("conditions" in condition)) {
    const test = testOn(name, condition);
    return test?.kind === "=" || test?.kind === "IN" ? test.values : undefined;
  }
  const parts = condition.conditions.map((each) => valuesOf(name, each));
  if (condition.kind === "AND") return parts.find((part) => part !== undefined);
  return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
}

/** One range for each partition, in the order of their keys. undefined if the clause does not name its partitions. */
export function partitionRanges(
  source: Table | Index,
  where: Condition | undefined,
): readonly RowRange[] | undefined {
  const { partition, sort } = source.key;
  let plans = [new Map(sort[0] && sortTestOf(sort[0], where))];
  for (const attribute of partition) {
    const named = where && valuesOf(attribute.name, where);
    if (named === undefined || plans.length * named.length > MAX_PARTITIONS) return undefined;
    const values = named
      .filter((value) => keyFault(attribute, "partition", value) === undefined)
      .sort(compareValues)
      .filter((value, at, all) => at === 0 || compareValues(all[at - 1]!, value) !== 0);
    plans = plans.flatMap((plan) =>
      values.map((value) => new Map(plan).set(attribute.name, { kind: "=", values: [value] })),
    );
  }
  return plans.map((tests) => queryRange(source, tests));
}

function sortTestOf(attribute: KeyAttribute, where: Condition | undefined): readonly [string, KeyTest][] {
  const test = conjunctsOf(where)
    .flatMap((condition) => testOn(attribute.name, condition) ?? [])
    .find(
      ({ kind, values }) =>
        RANGES.includes(kind) && values.every((value) => keyFault(attribute, "sort", value) === undefined),
    );
  return test === undefined ? [] : [[attribute.name, test]];
}

/** The key of the one item that the clause names, and its other conditions. Throws a DynamoError if it names no single item. */
export function singleKeyOf(
  table: Table,
  where: Condition | undefined,
): { readonly key: Item; readonly others: readonly Condition[] } {
  const others = [...conjunctsOf(where)];
  const key: Item = {};
  for (const { name } of attributesOf(table.key)) {
    const at = others.findIndex((condition) => testOn(name, condition)?.kind === "=");
    if (at < 0) throw invalid("Where clause does not contain a mandatory equality on all key attributes");
    setAttribute(key, name, testOn(name, others.splice(at, 1)[0]!)!.values[0]!);
  }
  return { key, others };
}

/** The slot of the first partition that a statement names. The HTTP router shows its shard. undefined if the statement names no partition of the table itself. */
export function slotOfStatement(statement: Statement, table: Table): number | undefined {
  if (statement.kind === "SELECT" && statement.index !== undefined) return undefined;
  const row = partitionRanges(table, conditionOf(statement, table))?.[0]?.lower;
  return row === undefined ? undefined : slotOfRow(row);
}

function conditionOf(statement: Statement, table: Table): Condition | undefined {
  if (statement.kind !== "INSERT") return statement.where;
  const conditions = table.key.partition.flatMap(({ name }): Condition[] => {
    const value = attributeOf(statement.item, name);
    const subject = { kind: "path", path: [name] } as const;
    return value === undefined ? [] : [{ kind: "=", operands: [subject, { kind: "value", value }] }];
  });
  return { kind: "AND", conditions };
}
