// Deletes items whose time to live has passed, and old records of streams.
import type { ByteString } from "../../../../base/index";
import { FIRST_GROUP } from "../../../../routing/index";
import { changeTable } from "../change-table";
import type { ExpiryPage } from "../operations/expiry";
import { RETENTION_MS, TRIM_DELAY_MS } from "../rows/stream-rows";
import type { Stream } from "../rows/table";
import type { Job } from "./jobs";

/** The search for expired items never ends, so it runs this many times slower than the other jobs. */
const SEARCH_SLOWDOWN = 10;
const INTERVAL_MS = 2000;

export const expiryJob: Job = {
  intervalMs: INTERVAL_MS,
  *run(run) {
    const { task, group } = run;
    const { clock } = task.scope;
    const searches = run.tables
      .filter(({ ttlAttribute }) => ttlAttribute !== undefined)
      .map(({ name, id }) => ({ table: { name, id }, from: null as ByteString | null, dueMs: 0 }));
    // The job ends when every table was searched once. Until then, a small table does not wait for a large one.
    while (searches.some(({ dueMs }) => dueMs === 0)) {
      for (const search of searches) {
        if (search.dueMs > clock.monotonicMs()) continue;
        const { table, from } = search;
        const page: ExpiryPage = yield* task.run(task.operations.expireItems, { group, table, from });
        search.from = page.next;
        if (page.next === null) search.dueMs = clock.monotonicMs() + INTERVAL_MS;
        // Deleted items do not count. Otherwise clients could write them faster than they go.
        yield* run.throttle((1 + page.keptRows) * SEARCH_SLOWDOWN);
      }
    }
  },
};

export const trimJob: Job = {
  intervalMs: TRIM_DELAY_MS / 4,
  *run(run) {
    const { task, group } = run;
    const oldestMs = task.scope.clock.wallMs() - RETENTION_MS - TRIM_DELAY_MS;
    const isKept = ({ endedMs }: Stream): boolean => endedMs === undefined || endedMs > oldestMs;
    for (const { name, streams = [] } of run.tables) {
      for (const { id } of streams) {
        yield* task.run(task.operations.trimStream, { group, streamId: id });
        yield* run.throttle(1);
      }
      if (group !== FIRST_GROUP || streams.every(isKept)) continue;
      yield* changeTable(task, name, (table) =>
        table?.streams?.every(isKept) === false ? { ...table, streams: table.streams.filter(isKept) } : table,
      );
    }
  },
};
