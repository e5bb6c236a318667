// The counters of a server, and how CONFIG RESETSTAT clears them.
import type { Command } from "../table/command";
import type { CommandContext, ServerServices } from "../table/context";
import type { ServerStatistics } from "../table/data-context";
import { local, unlisted } from "../table/rows";

export function newStatistics(): ServerStatistics {
  return {
    commandsTotal: 0,
    connectionsTotal: 0,
    rejectedConnectionsTotal: 0,
    evictedClientsTotal: 0,
    netInputBytesTotal: 0,
    netOutputBytesTotal: 0,
    readsTotal: 0,
    writesTotal: 0,
    keyspaceHitsTotal: 0,
    keyspaceMissesTotal: 0,
  };
}

/** `placeholders` count what is no command of the table. */
export function resetStatistics(server: ServerServices, placeholders: readonly Command[]): void {
  const { statistics, table, accounting, rates, evaluator } = server;
  for (const command of [...table.everyCommand, ...placeholders]) command.resetFigures();
  Object.assign(statistics, newStatistics());
  rates.reset();
  accounting.errors.reset();
  evaluator.statistics.expiredTotal = 0;
  evaluator.statistics.evictedTotal = 0;
  evaluator.statistics.commitUs.reset();
  server.peakMemoryBytes = 0;
}

/** Counts something in the place of a command: unknown commands, refused commands, protocol errors. */
export function placeholderCommand(name: string): Command<CommandContext> {
  return unlisted(local(name, 0, [], () => undefined));
}
