// Creates, changes and deletes tables.
import { Level } from "../../../base/index";
import { DynamoError, invalid } from "./errors";
import { MAX_TABLES } from "./operations/tables";
import type { Table } from "./rows/table";
import type { Flow, Task } from "./task";

export function belowLevel(): DynamoError {
  return invalid(
    `Tables need cluster level ${Level.tables}. Upgrade all nodes, then run \`basalt upgrade finish\`.`,
  );
}

/**
 * Replaces a definition by the result of `change`. null stands for no table. If another change comes between, `change` is asked again.
 * It may throw a DynamoError, or return its argument to change nothing. Returns the definitions before and after.
 */
export function* changeTable(
  task: Task,
  name: string,
  change: (table: Table | null) => Table | null,
): Flow<{ readonly before: Table | null; readonly after: Table | null }> {
  const { readTable, writeTable, deleteTable } = task.operations;
  for (;;) {
    const before = yield* task.run(readTable, name);
    const table = change(before);
    if (table === before) return { before, after: before };
    if (!task.scope.level.use(Level.tables)) throw belowLevel();
    const request = { name, revision: before?.revision ?? 0, table };
    const changed = yield* task.run(table === null ? deleteTable : writeTable, request);
    if (changed === "tooMany")
      throw new DynamoError("LimitExceededException", `A cluster can have ${MAX_TABLES} tables.`);
    if (changed !== "conflict") return { before, after: changed.table };
    yield* task.pauseBeforeRetry("Others keep changing the table.");
  }
}
