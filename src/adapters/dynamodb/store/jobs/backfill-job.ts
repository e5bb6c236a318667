// Fills new indexes. Each leader does that for its own group. The one that finds all groups finished makes the index readable.
import { changeTable } from "../change-table";
import type { Backfill } from "../operations/backfill";
import type { Flow } from "../task";
import type { Job, JobRun } from "./jobs";

export const backfillJob: Job = {
  intervalMs: 1000,
  *run(run) {
    for (const { name, id, indexes } of run.tables) {
      for (const index of indexes)
        if (index.isBackfilling)
          yield* fill(run, { group: run.group, table: { name, id }, indexId: index.id });
    }
  },
};

function* fill(run: JobRun, backfill: Backfill): Flow<void> {
  const { task } = run;
  for (let isFinished = false; !isFinished;) {
    const page = yield* task.run(task.operations.backfillPage, backfill);
    yield* run.throttle(page.items);
    isFinished = page.isFinished;
  }
  // No keys move while an index is filled. So a group without slots has no item that lacks its entry.
  const { groups, version: routesVersion } = task.scope.owners();
  const all = groups.map((group) => ({ ...backfill, group, routesVersion }));
  if ((yield* task.runAll(task.operations.isBackfilled, all)).includes(false)) return;
  yield* changeTable(task, backfill.table.name, (table) => {
    const index = table?.indexes.find(({ id }) => id === backfill.indexId);
    if (table === null || index?.isBackfilling !== true) return table;
    return {
      ...table,
      indexes: table.indexes.with(table.indexes.indexOf(index), { ...index, isBackfilling: false }),
    };
  });
}
