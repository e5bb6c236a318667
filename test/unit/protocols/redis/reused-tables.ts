// Command tables for the nodes of tests. Building a table takes as long as building the rest of a node, and only its
// statistics ever change. This file is shared by tests and holds no test.
import { ALL_COMMANDS, CommandTable } from "../../../../src/protocols/redis/index";
import type { RedisServerOptions } from "../../../../src/protocols/redis/redis-server-options";

/** More nodes than a test runs at once. */
const TABLES = 12;
const tables: RedisServerOptions["table"][] = [];

/** A table of all commands, with empty statistics. It is taken from the node that was built `TABLES` nodes earlier. */
export function reusedTable(): RedisServerOptions["table"] {
  const table = tables.length < TABLES ? new CommandTable(ALL_COMMANDS) : tables.shift()!;
  for (const command of table.everyCommand) command.resetFigures();
  tables.push(table);
  return table;
}
