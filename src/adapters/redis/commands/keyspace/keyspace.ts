// Commands on whole databases. FLUSHDB, FLUSHALL and SWAPDB take the same time for any amount of data, because they
// only change the map from logical to physical databases.
import type { ByteString } from "../../../../base/index";
import { LOGICAL_DATABASES, eachPage, notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { Space, databaseRange } from "../../../../storage/index";
import {
  ERR_DATABASE,
  ERR_FIRST_DATABASE,
  ERR_NO_DATABASE_IDS,
  ERR_SECOND_DATABASE,
  ERR_SWAPDB_IN_CLUSTER,
  ERR_SYNTAX,
} from "../../errors";
import type { GroupView } from "../../keyspace/group-view";
import type { DataContext } from "../../table/data-context";
import { patternOf } from "../patterns";
import { int32Of, isDatabase } from "../integer-arguments";
import { FOUND_MAX_BYTES, FoundItems, bulksOf } from "./found-items";
import { HEADER_PAGE, keysOf } from "./header-page";

/**
 * The reply begins with the number of keys. They stay in memory until all are counted. If they take too much memory,
 * they are dropped, counted, and read a second time straight into the reply.
 */
export function* keys({ args, connection, reply }: DataContext, views: readonly GroupView[]): Steps {
  const glob = patternOf(args, 1);
  if (typeof glob === "string") return reply.error(glob);
  const eachMatch = function* (take: (keys: readonly ByteString[]) => void): Steps {
    for (const { reader } of views) {
      const { lower, upper } = databaseRange(Space.header, reader.database(connection.database));
      yield* eachPage(reader, lower, upper, HEADER_PAGE, (page) => {
        take(keysOf(reader, page, glob, undefined));
      });
      yield "pause";
    }
  };
  const found = new FoundItems();
  yield* eachMatch((page) => {
    found.add(page);
    if (found.bytes > FOUND_MAX_BYTES) found.drop();
  });
  if (!found.areDropped) return yield* found.replyWith(reply);
  reply.array(found.count);
  yield* eachMatch((page) => reply.raw(bulksOf(page)));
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

/** ASYNC and SYNC make no difference here. */
function mayFlush({ args, reply }: DataContext): boolean {
  if (args.count === 1 || (args.count === 2 && (args.isWord(1, "ASYNC") || args.isWord(1, "SYNC"))))
    return true;
  reply.error(ERR_SYNTAX);
  return false;
}

export function flushdb(context: DataContext): void | NotReady {
  if (!mayFlush(context)) return;
  if (context.session.beforeDatabaseChange() === notReady) return notReady;
  if (context.session.flushDatabases([context.connection.database])) context.reply.ok();
  else context.reply.error(ERR_NO_DATABASE_IDS);
}

export function flushall(context: DataContext): void | NotReady {
  if (!mayFlush(context)) return;
  if (context.session.beforeDatabaseChange() === notReady) return notReady;
  const all = Array.from({ length: LOGICAL_DATABASES }, (_, database) => database);
  if (context.session.flushDatabases(all)) context.reply.ok();
  else context.reply.error(ERR_NO_DATABASE_IDS);
}

export function swapdb({ args, reply, server, session }: DataContext): void | NotReady {
  if (server.settings.clusterMode) return reply.error(ERR_SWAPDB_IN_CLUSTER);
  const first = int32Of(args, 1);
  if (typeof first === "string") return reply.error(ERR_FIRST_DATABASE);
  const second = int32Of(args, 2);
  if (typeof second === "string") return reply.error(ERR_SECOND_DATABASE);
  if (!isDatabase(first) || !isDatabase(second)) return reply.error(ERR_DATABASE);
  if (session.beforeDatabaseChange() === notReady) return notReady;
  if (first !== second) session.swapDatabases(first, second);
  reply.ok();
}
