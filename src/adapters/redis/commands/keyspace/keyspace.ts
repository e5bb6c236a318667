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
import type { CommandContext, CommandSpec } from "../../table/context";
import { int32Of, isDatabase } from "../database-index";
import { patternOf } from "../patterns";
import { overAllKeys } from "./all-keys-function";
import { FOUND_MAX_BYTES, FoundItems, bulksOf } from "./found-items";
import { HEADER_PAGE, keysOf } from "./header-page";

/**
 * The reply begins with the number of keys. They stay in memory until all are counted. If they take too much memory,
 * they are dropped, counted, and read a second time straight into the reply.
 */
function* keys({ args, connection, reply }: CommandContext, views: readonly GroupView[]): Steps {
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

function* dbsize({ connection, reply }: CommandContext, views: readonly GroupView[]): Steps {
  let count = 0;
  for (const { reader } of views) {
    count += yield* reader.countKeys(connection.database, "live");
    // The count does not tell whether it left out an expired key.
    reader.fixTime();
  }
  reply.integer(count);
}

/** ASYNC and SYNC make no difference here. */
function mayFlush({ args, reply }: CommandContext): boolean {
  if (args.count === 1 || (args.count === 2 && (args.isWord(1, "ASYNC") || args.isWord(1, "SYNC"))))
    return true;
  reply.error(ERR_SYNTAX);
  return false;
}

function flushdb(context: CommandContext): void | NotReady {
  if (!mayFlush(context)) return;
  if (context.session.beforeDatabaseChange() === notReady) return notReady;
  if (context.session.flushDatabases([context.connection.database])) context.reply.ok();
  else context.reply.error(ERR_NO_DATABASE_IDS);
}

function flushall(context: CommandContext): void | NotReady {
  if (!mayFlush(context)) return;
  if (context.session.beforeDatabaseChange() === notReady) return notReady;
  const all = Array.from({ length: LOGICAL_DATABASES }, (_, database) => database);
  if (context.session.flushDatabases(all)) context.reply.ok();
  else context.reply.error(ERR_NO_DATABASE_IDS);
}

function swapdb({ args, reply, server, session }: CommandContext): void | NotReady {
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

const ALL_SHARDS_SUCCEED = ["request_policy:all_shards", "response_policy:all_succeeded"];

export const KEYSPACE_COMMANDS: readonly CommandSpec[] = [
  {
    name: "keys",
    arity: 2,
    flags: ["readonly"],
    keys: [0, 0, 0],
    categories: ["keyspace", "read", "slow", "dangerous"],
    tips: ["request_policy:all_shards", "nondeterministic_output_order"],
    since: "1.0.0",
    group: "generic",
    function: overAllKeys(keys),
  },
  {
    name: "dbsize",
    arity: 1,
    flags: ["readonly", "fast"],
    keys: [0, 0, 0],
    categories: ["keyspace", "read", "fast"],
    tips: ["request_policy:all_shards", "response_policy:agg_sum"],
    since: "1.0.0",
    group: "server",
    function: overAllKeys(dbsize),
  },
  {
    name: "flushdb",
    arity: -1,
    flags: ["write"],
    keys: [0, 0, 0],
    categories: ["keyspace", "write", "slow", "dangerous"],
    tips: ALL_SHARDS_SUCCEED,
    since: "1.0.0",
    group: "server",
    function: { kind: "evaluated", run: flushdb },
  },
  {
    name: "flushall",
    arity: -1,
    flags: ["write"],
    keys: [0, 0, 0],
    categories: ["keyspace", "write", "slow", "dangerous"],
    tips: ALL_SHARDS_SUCCEED,
    since: "1.0.0",
    group: "server",
    function: { kind: "evaluated", run: flushall },
  },
  {
    name: "swapdb",
    arity: 3,
    flags: ["write", "fast"],
    keys: [0, 0, 0],
    categories: ["keyspace", "write", "fast", "dangerous"],
    since: "4.0.0",
    group: "server",
    function: { kind: "evaluated", run: swapdb },
  },
];
