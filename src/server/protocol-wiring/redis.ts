// Connects the Redis server to a node.
import type { CommandSpec, RedisServerOptions } from "../../protocols/redis/index";
import { ALL_COMMANDS, CommandTable, RedisServer } from "../../protocols/redis/index";
import type { ProtocolMaker } from "../assembly/index";

/** The parts of the Redis server that concern the process and its files. */
export interface RedisProcess extends Pick<
  RedisServerOptions,
  | "pool"
  | "fittingClients"
  | "version"
  | "cores"
  | "dataDirectory"
  | "shutdown"
  | "allocator"
  | "searchDirectory"
  | "searchBytes"
  | "memoryBytes"
> {
  /** For simulators: replaces the commands. */
  readonly commands?: (all: readonly CommandSpec[]) => readonly CommandSpec[];
}

/** The levels of redis.log: debug, verbose, notice, warning. */
const SCRIPT_LOG_LEVELS = ["debug", "debug", "info", "warn"] as const;

export function redisProtocol(given: RedisProcess): ProtocolMaker<RedisServer> {
  return () => {
    const table = new CommandTable(given.commands?.(ALL_COMMANDS) ?? ALL_COMMANDS);
    return {
      commands: table.all,
      attach: ({ database, operations, shards, options: { config, logger, tuning } }) =>
        new RedisServer(database, {
          ...given,
          table,
          operations,
          recoveredMs: () => shards.bans.finishedMs,
          isRemoved: (group) =>
            shards.catalog.routes.catalog.groups.some(({ id, isRemoved }) => id === group && isRemoved),
          configFile: config.configFile,
          socketLayer: config.socketLayer,
          maxStandIns: tuning?.maxStandIns,
          setActiveExpiry: (active) => {
            shards.groups.expires = active;
          },
          log: logger,
          memory: shards.memory,
          scriptLog: (level, text) => logger[SCRIPT_LOG_LEVELS[level]!]({ source: "script" }, text),
        }),
    };
  };
}
