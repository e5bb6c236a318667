// SLOWLOG: shows slow commands, newest first. They are kept by src/protocols/redis/accounting/slow-log.ts.
import type { Steps } from "../../../../database/kv/index";
import { ERR_SLOWLOG_COUNT, wrongSubcommandWords } from "../../errors";
import { Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { writeReply } from "../nested-replies";
import { onAllCores, sumOf } from "./all-cores";
import type { AllCoresContext } from "./all-cores";

const DEFAULT_COUNT = 10;

/** SLOWLOG GET [count]: for each command its id, time, duration in µs, arguments, client address and client name. */
function get(context: AllCoresContext): void | Steps {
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
    for (const { id, atSeconds, durationUs, words, client, clientName } of entries)
      writeReply(reply, [id, atSeconds, durationUs, words, client, clientName]);
  });
}

function len(context: AllCoresContext): void | Steps {
  return onAllCores(context, "slowLogLength", undefined, (lengths) => context.reply.integer(sumOf(lengths)));
}

function reset(context: AllCoresContext): void | Steps {
  return onAllCores(context, "clearSlowLog", undefined, () => context.reply.ok());
}

export const SLOWLOG: Row<AllCoresContext> = container("slowlog", [
  local("get", -2, ["admin", "loading", "stale"], get, {
    tips: ["request_policy:all_nodes", "nondeterministic_output"],
  }),
  local("len", 2, ["admin", "loading", "stale"], len, {
    tips: ["request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"],
  }),
  local("reset", 2, ["admin", "loading", "stale"], reset, Tips.allNodes),
]);
