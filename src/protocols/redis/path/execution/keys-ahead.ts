// When a command has to wait for rows from the disk, the commands behind it in the same pipeline would wait for theirs
// one after another. So all of them are loaded together.
//
// Example: GET a, GET b, SET c 1, GET d, and no row is in memory. GET a cannot run. The rows of b and d are loaded with
// that of a. SET does not read c.
//
// Other threads read these rows, and the JavaScript thread serves other clients meanwhile. While most rows come from storage, a
// pipeline does the same for those that are in the page cache.
//
// The row of a field is known only when the header of its hash is in memory. So HGETs may need two loads, each for all of them.
//
// This is only a guess about what these commands will read. They run later, as always.
import { deferHeader, deferMember } from "../../../../database/kv/index";
import { ParseStatus } from "../../../../formats/resp/index";
import { keyPositions } from "../../table/command-keys";
import type { Command } from "../../table/context";
import { siteOf } from "../routing/sites";
import type { Client } from "../client";

const MAX_KEYS = 128;
const FIRST_ARGUMENT: readonly number[] = [1];
/** A longer name is not worth a string. */
const MAX_NAME_BYTES = 1024;
const MEMBER_READS = new Set(["hget", "hexists", "hstrlen", "sismember", "zscore"]);

/** Whether the command reads only the header and the row of the name behind its key. */
export function readsOneMember(command: Command): boolean {
  return MEMBER_READS.has(command.name);
}

/** Notes the keys of the following commands as missing, unless their rows are in memory. Returns the number of these commands. */
export function missKeysAhead(client: Client): number {
  const { parser, database, server, site } = client;
  const { session, overlay } = client.evaluator;
  if (parser.pendingBytes === 0) return 0;
  const ahead = parser.ahead();
  const { args } = ahead;
  const physical = session.database(database);
  let commands = 0;
  for (let keys = 0; keys < MAX_KEYS && ahead.next() === ParseStatus.command; commands++) {
    const command = server.table.resolve(args);
    // The commands behind a SELECT may concern another database.
    if (command === undefined || command.changesClient) break;
    if (!command.readsKeys) continue;
    if (client.placement.only === undefined && siteOf(client, command, args) !== site) continue;
    const positions = command.hasOneKey ? FIRST_ARGUMENT : keyPositions(command.spec, args);
    for (const at of positions) {
      if (at >= args.count || keys === MAX_KEYS) break;
      const start = args.start(at);
      const end = args.end(at);
      // The rows of a transaction come from the leaders of their groups.
      if (client.isInTransaction) session.isHeaderReady(physical, args.string(at));
      else if (!deferHeader(overlay, session.rows.deferred, physical, args.buffer, start, end)) {
        if (args.count === 3 && args.length(2) <= MAX_NAME_BYTES && readsOneMember(command))
          deferMember(overlay, session.rows.deferred, physical, args.buffer, start, end, args.string(2));
      }
      keys++;
    }
  }
  return commands;
}
