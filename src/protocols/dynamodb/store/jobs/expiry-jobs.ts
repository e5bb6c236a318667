// Deletes items whose time to live has passed, and old records of streams.
import type { ByteString } from "../../../../base/primitives/index";
import { FIRST_GROUP } from "../../../../database/routing/index";
import { Space } from "../../../../storage/engine/index";
import type { Expiring } from "../../../../storage/engine/index";
import { changeTable } from "../task";
import { EXPIRY_PAGE } from "../operations/expiry";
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

/** Deletes the items that storage finds by their time. Tables take turns. */
export const dueItemsJob: Job = {
  intervalMs: 0,
  *run(run) {
    const { task, group, storage } = run;
    /** The last item that each table has dealt with. It may have stayed, because it is locked or belongs to another group. */
    const positions = new Map<number, Expiring>();
    for (let hasMore = run.tables.some(({ ttlAttribute }) => ttlAttribute !== undefined); hasMore;) {
      hasMore = false;
      const untilMs = task.scope.clock.wallMs();
      for (const { id, expiring, firstMs } of storage.readTallies(group, Space.item)) {
        if (expiring === 0 || firstMs.keys > untilMs) continue;
        const table = run.currentTables().find((each) => each.id === id);
        if (table?.ttlAttribute === undefined) continue;
        const { maxRows } = EXPIRY_PAGE;
        const search = {
          space: Space.item,
          database: id,
          kind: "keys",
          untilMs,
          after: positions.get(id),
          maxRows,
        } as const;
        let due: readonly Expiring[] = [];
        yield (resume) =>
          storage.findExpiring(group, search, ({ rows }) => {
            due = rows;
            resume();
          });
        if (due.length === 0) continue;
        task.renewDeadline();
        const request = { group, table: { name: table.name, id }, keys: due.map(({ key }) => key) };
        const count = yield* task.run(task.operations.expireDueItems, request);
        positions.set(id, due[count - 1]!);
        if (count < due.length || count === maxRows) hasMore = true;
      }
    }
  },
};

/** Searches whole tables, for the items that storage cannot find by their time. */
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
        const { outdated: keys = [] } = page;
        // A short disk refuses this, and the search must go on then. The next one finds these items again.
        if (keys.length > 0)
          yield* task.outcomes(task.operations.hintExpiries, [{ group, table: request.table, keys }]);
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
