// Fills the tables of RestoreTableToPointInTime from the archive, on the leader of group 1. No client can write to them meanwhile.
// So the next leader simply begins again.
import { AssertionFailure } from "../../../../base/primitives/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { STALE } from "../operations/definitions";
import { itemRow } from "../rows/item-rows";
import { isRestoring } from "../rows/table";
import type { Table } from "../rows/table";
import { changeTable } from "../task";
import type { Flow, TableArchive, Task } from "../task";
import type { Item } from "../values/attribute-values";
import type { Job } from "./jobs";

const RETRY_MS = 1000;

export const restoreJob: Job = {
  intervalMs: 60_000,
  *run({ task, group, tables }) {
    const { archive } = task.scope;
    if (group !== FIRST_GROUP || archive === undefined) return;
    for (const table of tables.filter(isRestoring)) {
      try {
        yield* fill(task, archive, table);
      } catch (error) {
        if (error instanceof AssertionFailure) throw error;
        archive.failed(table.name, error);
      }
    }
  },
};

function* fill(task: Task, archive: TableArchive, table: Table): Flow<void> {
  const { source, momentMs } = table.restore!;
  const reading = new AbortController();
  const pages = archive.items(source, momentMs, reading.signal)[Symbol.asyncIterator]();
  const stopReading = (): void => {
    reading.abort();
    pages.return?.().catch((error: unknown) => archive.failed(table.name, error));
  };
  task.onCancel = stopReading;
  try {
    for (;;) {
      const page = yield* task.awaited(pages.next());
      if (page.done === true) break;
      if (!(yield* write(task, table, page.value))) return;
    }
  } finally {
    stopReading();
  }
  task.renewDeadline();
  yield* changeTable(task, table.name, (now) =>
    now?.id === table.id && isRestoring(now) ? { ...now, restore: { source, momentMs, isDone: true } } : now,
  );
}

/** Returns false if the table was deleted, or another leader has finished it. */
function* write(task: Task, table: Table, items: readonly Item[]): Flow<boolean> {
  let open = items.map((item) => ({
    writes: [
      {
        table: { name: table.name, id: table.id },
        row: itemRow(table, item),
        edit: { kind: "restore", item } as const,
      },
    ],
    countsUnits: false,
  }));
  for (;;) {
    task.renewDeadline();
    const outcomes = yield* task.outcomes(task.operations.writeItems, open);
    if (outcomes.some((outcome) => outcome.kind === "done" && outcome.value === STALE)) return false;
    // Reading the archive again would take far longer than an election.
    open = open.filter((_, at) => outcomes[at]!.kind !== "done");
    if (open.length === 0) return true;
    yield* task.pause(RETRY_MS);
  }
}
