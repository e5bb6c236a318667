// SYNC sends all data as a dump file, for `redis-cli --rdb` and `basalt export`. Both first say, by REPLCONF rdb-only,
// that they do not want to follow later changes. Real replicas are refused, because Raft replicates the data.
//
//   $EOF:<40 characters>\r\n  the file  <the same 40 characters>
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { Space, TABLE_DEFINITIONS, spaceRange } from "../../../../storage/engine/index";
import type { RowRange } from "../../../../storage/engine/index";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import { ERR_NO_REPLICAS, ERR_SYNTAX, unrecognizedReplconf, unsupportedDumpPart } from "../../errors";
import type { ContextWith } from "../../table/context";
import { readAllGroups, readOneMoment } from "../read-steps";
import { writeDumpFile } from "./dump-file";
import type { ReadContext } from "../read-steps";

type SyncContext = ReadContext &
  ContextWith<
    "closeAfterReply" | "dumpFileParts" | "seesAllShards" | "wantsDumpFile",
    "program" | "random" | "scripts"
  >;

const MARK_WORDS = 5;
/** The version of Redis that can load the file. */
const FOR_REDIS = "7.0.0";

/** The part of a dump file that can be requested alone. */
const FUNCTIONS = "functions";

/** The facts that replicas send about themselves. Only rdb-only and rdb-filter-only have a meaning here. With one-moment, `basalt export` asks
 * whether the file will be of one moment, which it always is. With ordered-keys and tables, it asks whether there are any, because the file lacks them.
 * With all-shards, it asks a node in cluster mode to forward commands, and to show all shards and databases. */
const OPTIONS = new Set([
  "listening-port",
  "ip-address",
  "capa",
  "ack",
  "getack",
  "rdb-only",
  "rdb-filter-only",
  "one-moment",
  "ordered-keys",
  "tables",
  "all-shards",
]);

/** REPLCONF option value … */
export function* replconf(context: SyncContext): Steps {
  const { args, connection, reply } = context;
  if (args.count % 2 === 0) return reply.error(ERR_SYNTAX);
  for (let at = 1; at < args.count; at += 2) {
    const option = args.string(at);
    if (!OPTIONS.has(option.toLowerCase())) return reply.error(unrecognizedReplconf(option));
    if (args.isWord(at, "RDB-FILTER-ONLY")) {
      const parts = args
        .string(at + 1)
        .split(/\s+/)
        .filter(Boolean);
      const unknown = parts.find((part) => part.toLowerCase() !== FUNCTIONS);
      if (unknown !== undefined) return reply.error(unsupportedDumpPart(unknown));
      connection.dumpFileParts = new Set(parts.map((part) => part.toLowerCase()));
    }
    if (args.isWord(at, "ORDERED-KEYS")) return yield* tellOfRows(context, spaceRange(Space.ordered));
    if (args.isWord(at, "TABLES")) return yield* tellOfRows(context, TABLE_DEFINITIONS);
    if (args.isWord(at, "ALL-SHARDS")) connection.seesAllShards = args.safeInteger(at + 1) === 1;
    if (args.isWord(at, "RDB-ONLY")) connection.wantsDumpFile = args.safeInteger(at + 1) === 1;
  }
  reply.ok();
}

/** Replies whether there are any, as far as this node has applied them. Ordered keys that were deleted a short time ago count, too. */
function* tellOfRows(context: SyncContext, { lower, upper }: RowRange): Steps {
  const pages = yield* readAllGroups(context, (reader) =>
    loaded(() => reader.scan(lower, upper, { maxRows: 1, maxBytes: 1 })),
  );
  if (pages === undefined) context.reply.error(ERR_NOT_PROPOSED);
  else context.reply.integer(pages.some(({ keys }) => keys.length > 0) ? 1 : 0);
}

export function* sync(context: SyncContext): Steps {
  const { connection, reply, server } = context;
  const parts = connection.dumpFileParts;
  if (!connection.wantsDumpFile) return reply.error(ERR_NO_REPLICAS);
  let mark = "";
  for (let word = 0; word < MARK_WORDS; word++) {
    mark += server.random.next32().toString(16).padStart(8, "0");
  }
  const outcome = yield* readOneMoment(context, function* (readers): Steps<true> {
    reply.raw(`$EOF:${mark}\r\n`);
    const hasLibraries = parts === undefined || parts.has(FUNCTIONS);
    // Group 1 has the libraries.
    const first = readers[0]!;
    const libraries = hasLibraries ? [...(yield* server.scripts.libraries.all(first)).values()] : [];
    yield* writeDumpFile(readers, {
      libraries: libraries.map(({ code }) => code),
      hasKeys: parts === undefined,
      compresses: server.settings.rdbCompression,
      facts: [
        ["redis-ver", FOR_REDIS],
        ["redis-bits", "64"],
        ["ctime", String(Math.floor(first.nowMs / 1000))],
        ["basalt-ver", server.program.version],
      ],
      write: (part) => reply.bytesFrom(part, 0, part.length),
    });
    return true;
  });
  // If a part of the file has been sent, taking it back ends the connection.
  if (outcome !== undefined) reply.raw(mark);
  else if (connection.replies.takeBack()) reply.error(ERR_NOT_PROPOSED);
  connection.closeAfterReply();
}
