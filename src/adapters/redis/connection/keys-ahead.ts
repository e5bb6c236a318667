// When a command has to wait for rows from the disk, the commands behind it in the same pipeline would wait for theirs
// one after another. So all of them are loaded together.
//
// Example: GET a, GET b, SET c 1, GET d, and no row is in memory. GET a cannot run. The rows of b and d are loaded with
// that of a. SET does not read c.
//
// While most rows come from storage, a pipeline does the same for those that are in the page cache. Other threads then read them,
// and the JavaScript thread serves other clients meanwhile.
//
// This is only a guess about what these commands will read. They run later, as always.
import { ParseStatus } from "../../../resp/index";
import type { CommandParser } from "../../../resp/index";
import { keyPositions } from "../table/command-keys";
import { siteOf } from "./command-site";
import type { ExecutingClient } from "./executing-client";

/** The connection whose command has to wait. */
interface WaitingClient extends ExecutingClient {
  readonly parser: CommandParser;
}

const MAX_KEYS = 128;

/** Notes the keys of the following commands as missing, unless their rows are in memory. Returns the number of these commands. */
export function missKeysAhead(client: WaitingClient): number {
  const { parser, session, database, server, site } = client;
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
    for (const at of keyPositions(command.spec, args).slice(0, MAX_KEYS - keys)) {
      session.isHeaderReady(physical, args.string(at));
      keys++;
    }
  }
  return commands;
}
