// Deletes the rows of deleted tables and indexes, and expired tokens. Fills new indexes.
import type { ByteString } from "../../../../base/primitives/index";
import { u32String } from "../../../../storage/engine/index";
import type { Backfill } from "../operations/backfill";
import { prefixesOfIds } from "../operations/garbage";
import { TOKEN_LIFE_MS } from "../operations/tokens";
import { TOKENS_ID } from "../rows/item-rows";
import { changeTable } from "../task";
import type { Flow } from "../task";
import type { Job, JobRun } from "./jobs";

const MOVE_POLL_MS = 200;

export const garbageJob: Job = {
  // Only a change of a table makes garbage, and that starts the job anyway.
  intervalMs: 60 * 60_000,
  *run(run) {
    const { task, group } = run;
    const { deleteGarbage } = task.operations;
    for (const prefix of prefixesOfIds(group)) {
      for (let from: ByteString | null = prefix + u32String(TOKENS_ID + 1); from !== null;) {
        const next: ByteString | null = yield* task.run(deleteGarbage, { group, prefix, from });
        if (next === from) yield* task.pause(MOVE_POLL_MS);
        from = next;
        yield* run.throttle(1);
      }
    }
  },
};

export const tokenJob: Job = {
  intervalMs: TOKEN_LIFE_MS / 4,
  *run(run) {
    const { task, group } = run;
    let from: ByteString | null = null;
    do {
      const page: { next: ByteString | null; keptRows: number } = yield* task.run(
        task.operations.deleteExpiredTokens,
        { group, from },
      );
      // Deleted rows do not count. Otherwise clients could make tokens faster than they go.
      yield* run.throttle(page.keptRows);
      from = page.next;
    } while (from !== null);
  },
};

/** Each leader fills the index for its own group. The one that finds all groups finished makes it readable. */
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
