// Counts the keys for INFO and MEMORY STATS.
import { LOGICAL_DATABASES, PinnedReader, answersOf, appliedKeyCounts } from "../../../../database/kv/index";
import type { KeyCount, Reader, Steps } from "../../../../database/kv/index";
import { Space } from "../../../../storage/engine/index";
import type { ContextWith } from "../../table/context";
import { readAllGroups } from "../read-steps";
import type { ReadContext } from "../read-steps";

export interface KeyspaceFigures extends KeyCount {
  readonly database: number;
}

export type CountContext = ReadContext & ContextWith<"seesAllShards", "placement" | "storage">;

/** For each logical database. */
type GroupCounts = readonly KeyCount[];

const DATABASES = [...Array(LOGICAL_DATABASES).keys()];

/** Counts the keys of all databases that have any. Returns undefined if they cannot be counted now. */
export function* countAllKeys(context: CountContext): Steps<readonly KeyspaceFigures[] | undefined> {
  // Clients in cluster mode add up the figures of all masters.
  const isPart = context.server.settings.clusterMode && !context.connection.seesAllShards;
  const groups =
    (yield* countByTallies(context)) ??
    (yield* readAllGroups(context, countByReads, isPart ? "ledApplied" : "applied"));
  if (groups === undefined) return undefined;
  const sums = DATABASES.map((database) => ({ database, keys: 0, expires: 0 }));
  for (const counts of groups) {
    for (const sum of sums) {
      sum.keys += counts[sum.database]!.keys;
      sum.expires += counts[sum.database]!.expires;
    }
  }
  return sums.filter(({ keys }) => keys > 0);
}

/** If this node leads all groups, it only has to wait until their writes are applied. */
function* countByTallies({ connection, server }: CountContext): Steps<readonly GroupCounts[] | undefined> {
  const { placement } = server;
  const evaluators = placement.all.flatMap(({ evaluator }) =>
    evaluator?.available === true ? evaluator : [],
  );
  const areAll = (): boolean =>
    placement.isCurrent !== false &&
    placement.all.length === evaluators.length &&
    placement.all.every((site, at) => site.evaluator === evaluators[at]);
  if (connection.transaction.isRunning || placement.standby !== undefined || !areAll()) return undefined;
  const points = yield* answersOf<unknown>(
    evaluators.map(
      ({ views }) =>
        (done) =>
          views.locate(done),
    ),
  );
  if (points.includes(undefined) || !areAll()) return undefined;
  const groups = evaluators.map((evaluator) => appliedKeyCounts(evaluator, server.storage));
  if (!groups.every((counts) => counts !== undefined)) return undefined;
  if (groups.every((counts): counts is GroupCounts => !counts.includes(undefined))) return groups;
  // Where keys expire all the time, some are always due. Only their databases need a read.
  const views = evaluators.map((evaluator) => evaluator.views.pinApplied());
  connection.cancel = () => views.forEach((view) => view.cancel());
  try {
    const all = yield* answersOf<KeyCount>(
      groups.flatMap((counts, at) =>
        counts.map((count, database) => (done: (count: KeyCount) => void) => {
          if (count !== undefined) return done(count);
          const view = views[at]!;
          view.count({ space: Space.header, id: view.database(database) }, ({ rows, expiring }) =>
            done({ keys: rows, expires: expiring }),
          );
        }),
      ),
    );
    return groups.map((_, at) => all.slice(at * LOGICAL_DATABASES, (at + 1) * LOGICAL_DATABASES));
  } finally {
    for (const view of views) view.release();
  }
}

function* countByReads(reader: Reader): Steps<GroupCounts> {
  const live = yield* countEach(reader, DATABASES, "live");
  const used = DATABASES.filter((database) => live[database]! > 0);
  const lasting = yield* countEach(reader, used, "lasting");
  return live.map((keys, database) => ({ keys, expires: keys - (lasting[used.indexOf(database)] ?? 0) }));
}

/** A view takes all questions at once. */
function* countEach(
  reader: Reader,
  databases: readonly number[],
  which: "live" | "lasting",
): Steps<readonly number[]> {
  if (reader instanceof PinnedReader)
    return yield* answersOf<number>(
      databases.map((database) => (done) => reader.view.count(database, which, done)),
    );
  const counts: number[] = [];
  for (const database of databases) counts.push(yield* reader.countKeys(database, which));
  return counts;
}
