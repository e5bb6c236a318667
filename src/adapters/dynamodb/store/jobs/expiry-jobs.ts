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

interface Search {
  from: ByteString | null;
  /** 0 until the table was searched once. */
  dueMs: number;
}

export const expiryJob: Job = {
  intervalMs: INTERVAL_MS,
  *run(run) {
    const { task, group } = run;
    const { clock } = task.scope;
    const searches = new Map<number, Search>();
    // The job ends when every table was searched once. Until then, a small table does not wait for a large one, even if it is new.
    for (let isDone = false; !isDone;) {
      isDone = true;
      for (const { name, id, ttlAttribute } of run.currentTables()) {
        if (ttlAttribute === undefined) continue;
        const search = searches.get(id) ?? { from: null, dueMs: 0 };
        searches.set(id, search);
        if (search.dueMs > clock.monotonicMs()) continue;
        const request = { group, table: { name, id }, from: search.from };
        const page: ExpiryPage = yield* task.run(task.operations.expireItems, request);
        search.from = page.next;
        if (page.next === null) search.dueMs = clock.monotonicMs() + INTERVAL_MS;
        if (search.dueMs === 0) isDone = false;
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
