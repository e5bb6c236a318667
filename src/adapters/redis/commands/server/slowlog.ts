// SLOWLOG: shows slow commands, newest first. They are kept by src/adapters/redis/accounting/slow-log.ts.
import type { Steps } from "../../../../kv/index";
import { onAllCores, sumOf } from "./all-cores";
import type { CommandContext, CommandSpec } from "../../table/context";
import { ERR_SLOWLOG_COUNT, wrongSubcommandWords } from "../../errors";
import { ADMINISTRATION, CONTAINER, TO_ALL_NODES } from "./administration";
import { containerOf, helpOf } from "../introspection/containers";

const DEFAULT_COUNT = 10;

/** SLOWLOG GET [count]: for each command its id, time, duration in µs, arguments, client address and client name. */
function get(context: CommandContext): void | Steps {
  const { args, reply } = context;
  if (args.count > 3) {
    return reply.error(wrongSubcommandWords("SLOWLOG", args.string(1)));
  }
  const count = args.count === 2 ? DEFAULT_COUNT : args.safeInteger(2);
  if (count === undefined || count < -1) return reply.error(ERR_SLOWLOG_COUNT);
  const most = count === -1 ? Infinity : count;
  return onAllCores(context, "slowCommands", most, (logs) => {
    // Tools recognise entries by their ids, so those of the cores must differ.
    const all = logs.flatMap((log, at) =>
      log.map((entry) => ({ ...entry, id: entry.id * logs.length + at })),
    );
    if (logs.length > 1) all.sort((one, other) => other.atSeconds - one.atSeconds);
    const entries = all.slice(0, most);
    reply.array(entries.length);
    for (const { id, atSeconds, durationUs, words, client, clientName } of entries) {
      reply.array(6);
      reply.integer(id);
      reply.integer(atSeconds);
      reply.integer(durationUs);
      reply.array(words.length);
      for (const word of words) reply.bulk(word);
      reply.bulk(client);
      reply.bulk(clientName);
    }
  });
}

function len(context: CommandContext): void | Steps {
  return onAllCores(context, "slowLogLength", undefined, (lengths) => context.reply.integer(sumOf(lengths)));
}

function reset(context: CommandContext): void | Steps {
  return onAllCores(context, "clearSlowLog", undefined, () => context.reply.ok());
}

const OF_SLOWLOG = { ...ADMINISTRATION, flags: ["admin", "loading", "stale"], since: "2.2.12" } as const;

const SUBCOMMANDS: readonly CommandSpec[] = [
  {
    name: "get",
    arity: -2,
    ...OF_SLOWLOG,
    tips: ["request_policy:all_nodes", "nondeterministic_output"],
    function: { kind: "local", run: get },
  },
  {
    name: "len",
    arity: 2,
    ...OF_SLOWLOG,
    tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
    function: { kind: "local", run: len },
  },
  {
    name: "reset",
    arity: 2,
    ...OF_SLOWLOG,
    ...TO_ALL_NODES,
    function: { kind: "local", run: reset },
  },
];
const ALL_SUBCOMMANDS = [...SUBCOMMANDS, helpOf("slowlog", SUBCOMMANDS, ["slow"], { since: "6.2.0" })];

export const SLOWLOG_COMMANDS: readonly CommandSpec[] = [
  {
    name: "slowlog",
    ...CONTAINER,
    since: "2.2.12",
    function: containerOf("slowlog"),
    subcommands: ALL_SUBCOMMANDS,
  },
];
