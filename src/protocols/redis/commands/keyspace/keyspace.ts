// Commands on whole databases. FLUSHDB, FLUSHALL and SWAPDB take the same time for any amount of data, because they
// only change the map from logical to physical databases.
import type { ByteString, Glob } from "../../../../base/primitives/index";
import { LOGICAL_DATABASES, appliedKeyCounts, eachPage, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { Space, databaseRange } from "../../../../storage/engine/index";
import {
  ERR_DATABASE,
  ERR_FIRST_DATABASE,
  ERR_NO_DATABASE_IDS,
  ERR_SECOND_DATABASE,
  ERR_SWAPDB_IN_CLUSTER,
  ERR_SYNTAX,
} from "../../errors";
import type { GroupView } from "../../keyspace/group-view";
import { dropIndexes } from "../../../../database/search/index";
import { useSteps } from "../../table/command";
import type { Evaluation, UseSteps } from "../../table/command";
import type { ContextWith } from "../../table/context";
import type { DataContext, DataFunction } from "../../table/data-context";
import { patternOf } from "../patterns";
import { int32Of, isDatabase } from "../integer-arguments";
import { FOUND_MAX_BYTES, FoundItems, bulksOf } from "./found-items";
import { HEADER_PAGE, keysIfAllLive, keysOf, pagesFor } from "./header-page";

/** A session's scan sorts through all operations that are not applied. */
const MAX_UNAPPLIED_OPERATIONS = 1000;
const SHORT_KEYS = HEADER_PAGE.maxRows;

/**
 * The reply begins with the number of keys. They stay in memory until all are counted. If they take too much memory,
 * they are dropped, counted, and read a second time straight into the reply.
 */
export function* keys({ args, connection, reply }: DataContext, views: readonly GroupView[]): Steps {
  const glob = patternOf(args, 1);
  if (typeof glob === "string") return reply.error(glob);
  const found = new FoundItems();
  yield* eachMatch(views, connection.database, glob, (page) => {
    found.add(page);
    if (found.bytes > FOUND_MAX_BYTES) found.drop();
  });
  if (!found.areDropped) return yield* found.replyWith(reply);
  reply.array(found.count);
  yield* eachMatch(views, connection.database, glob, (page) => reply.raw(bulksOf(page)));
}

function* eachMatch(
  views: readonly GroupView[],
  logical: number,
  glob: Glob,
  take: (keys: readonly ByteString[]) => void,
): Steps {
  for (const { reader } of views) {
    const { lower, upper } = databaseRange(Space.header, reader.database(logical));
    yield* eachPage(reader, lower, upper, pagesFor(glob), (page) =>
      take(keysOf(reader, page, glob, undefined)),
    );
    yield "pause";
  }
}

/** KEYS of a database that has one page, if its rows are in memory. */
export function keysShort(context: KeyspaceContext): void | UseSteps {
  const { args, connection, reply, session } = context;
  if (!mayScanSession(context)) return useSteps;
  const glob = patternOf(args, 1);
  if (typeof glob === "string" || appliedKeys(context) > SHORT_KEYS) return useSteps;
  const { lower, upper } = databaseRange(Space.header, session.database(connection.database));
  const page = session.scan(lower, upper, { ...pagesFor(glob), maxRows: SHORT_KEYS + 1 });
  const found =
    page === notReady || page.next !== undefined ? undefined : keysIfAllLive(session, page, glob, undefined);
  if (found === undefined) return useSteps;
  reply.array(found.length);
  for (const key of found) reply.bulk(key);
}

/** About how many keys the client's database has in its group. */
function appliedKeys({ connection, server, session }: KeyspaceContext): number {
  const database = session.database(connection.database);
  const tallies = server.storage.readTallies(connection.evaluator.group, Space.header);
  return tallies.find(({ id }) => id === database)?.rows ?? 0;
}

/** Whether a few headers are best scanned through the session. A long read costs more than a small page. */
export function mayScanSession(context: KeyspaceContext): boolean {
  return (
    seesCommittedKeys(context) &&
    context.connection.evaluator.overlay.operationCount <= MAX_UNAPPLIED_OPERATIONS
  );
}

/** Whether the session shows the committed state of all keys: the server has one group, and no transaction has locked any. */
function seesCommittedKeys({ connection, server, session }: KeyspaceContext): boolean {
  const { placement } = connection;
  return (
    placement === server.placement && placement.only !== undefined && !session.mayWrite && !session.hasLocks
  );
}

/** DBSIZE by the tallies, if all committed writes are applied. */
export function dbsizeShort(context: KeyspaceContext): void | UseSteps {
  const { connection, reply, server } = context;
  if (!seesCommittedKeys(context)) return useSteps;
  const { evaluator } = connection;
  if (evaluator.overlay.appliedSequence < evaluator.overlay.committedSequence) return useSteps;
  const count = appliedKeyCounts(evaluator, server.storage)?.[connection.database];
  return count === undefined ? useSteps : reply.integer(count.keys);
}

export function* dbsize({ connection, reply }: DataContext, views: readonly GroupView[]): Steps {
  let count = 0;
  for (const { reader } of views) {
    count += yield* reader.countKeys(connection.database, "live");
    // The count does not tell whether it left out an expired key.
    reader.fixTime();
  }
  reply.integer(count);
}

/** Whether the arguments end at `at`, or with ASYNC or SYNC there. These make no difference here. */
export function isFlushMode(args: Arguments, at: number): boolean {
  return (
    args.count === at || (args.count === at + 1 && (args.isWord(at, "ASYNC") || args.isWord(at, "SYNC")))
  );
}

/** FLUSHDB and FLUSHALL. */
export function flushing(isAll: boolean): DataFunction {
  return ({ args, connection, reply, session }): void | NotReady => {
    if (!isFlushMode(args, 1)) return reply.error(ERR_SYNTAX);
    if (session.bulk.beforeDatabaseChange() === notReady) return notReady;
    const databases = isAll ? [...Array(LOGICAL_DATABASES).keys()] : [connection.database];
    if (databases.includes(0) && dropIndexes(session) === notReady) return notReady;
    if (session.bulk.flushDatabases(databases)) reply.ok();
    else reply.error(ERR_NO_DATABASE_IDS);
  };
}

export function swapdb({ args, reply, server, session }: DataContext): void | NotReady {
  if (server.settings.clusterMode) return reply.error(ERR_SWAPDB_IN_CLUSTER);
  const first = int32Of(args, 1);
  if (typeof first === "string") return reply.error(ERR_FIRST_DATABASE);
  const second = int32Of(args, 2);
  if (typeof second === "string") return reply.error(ERR_SECOND_DATABASE);
  if (!isDatabase(first) || !isDatabase(second)) return reply.error(ERR_DATABASE);
  if (session.bulk.beforeDatabaseChange() === notReady) return notReady;
  if (first !== second) session.bulk.swapDatabases(first, second);
  reply.ok();
}

export type KeyspaceContext = ContextWith<"evaluator" | "placement", "keySampler" | "placement" | "storage">;

/**
 * The function of SCAN, KEYS, DBSIZE or RANDOMKEY. `run` receives a view of each group, and joins what it finds there. In a
 * transaction over several groups, one view has all keys.
 */
export function overAllKeys(
  run: (context: KeyspaceContext, views: readonly GroupView[]) => Steps,
): Evaluation<KeyspaceContext> {
  return {
    *run(context) {
      yield "long";
      const { connection, reader, server } = context;
      const { leadershipTerm, statistics } = connection.evaluator;
      const operationsTotal =
        connection.placement === server.placement ? statistics.operationsTotal : undefined;
      yield* run(context, [{ reader, term: leadershipTerm, operationsTotal }]);
    },
    runOverGroups: run,
  };
}
