// Finds the slot of the first partition that a statement names. The HTTP router shows its shard.
import { slotOfRow } from "../../../../storage/index";
import type { Statement } from "../../partiql/statement";
import { attributeOf } from "../../store/index";
import type { Condition, Table } from "../../store/index";
import { partitionRanges } from "./key-plans";

/** undefined if the statement names no partition of the table itself. */
export function slotOfStatement(statement: Statement, table: Table): number | undefined {
  if (statement.kind === "SELECT" && statement.index !== undefined) return undefined;
  const row = partitionRanges(table, conditionOf(statement, table))?.[0]?.lower;
  return row === undefined ? undefined : slotOfRow(row);
}

function conditionOf(statement: Statement, table: Table): Condition | undefined {
  if (statement.kind !== "INSERT") return statement.where;
  const conditions = table.key.partition.flatMap(({ name }): Condition[] => {
    const value = attributeOf(statement.item, name);
    return value === undefined
      ? []
      : [
          {
            kind: "=",
            operands: [
              { kind: "path", path: [name] },
              { kind: "value", value },
            ],
          },
        ];
  });
  return { kind: "AND", conditions };
}
