// CONFIG: reads and sets parameters, writes changes to the configuration file, and resets the
// counters.
import { onAllCores } from "./all-cores";
import { answerOf } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import { ERR_NO_FILE, failedRewrite } from "../../errors";
import { ADMINISTRATION, CONTAINER, TO_ALL_NODES } from "./administration";
import { CONFIG_SET } from "./config-set";
import { containerOf, helpOf } from "../introspection/containers";
import { atOnceIfFewPatterns, eachPattern, patternOf } from "../patterns";

const GLOB_CHARS = /[*?[]/;

/** CONFIG GET pattern [pattern …]. Shows each name at most once. */
function* getSteps({ args, reply, server }: CommandContext): Steps {
  const found = new Map<string, { readonly name: string; readonly value: string }>();
  const error = yield* eachPattern(args, 2, (at) => {
    const word = args.string(at);
    const glob = GLOB_CHARS.test(word) ? patternOf(args, at, true) : undefined;
    if (typeof glob === "string") return glob;
    for (const { name, parameter } of server.parameters.matching(glob ?? word))
      if (!found.has(name.toLowerCase())) found.set(name.toLowerCase(), { name, value: parameter.get() });
    return undefined;
  });
  if (error !== undefined) return reply.error(error);
  reply.map(found.size);
  for (const { name, value } of found.values()) {
    reply.bulk(name);
    reply.bulk(value);
  }
}

function get(context: CommandContext): void | Steps {
  return atOnceIfFewPatterns(context.args, getSteps(context));
}

function resetstat(context: CommandContext): void | Steps {
  return onAllCores(context, "resetStatistics", undefined, () => context.reply.ok());
}

/** CONFIG REWRITE: writes the values that CONFIG SET has changed, and leaves the rest of the file as it is. */
function* rewrite({ reply, server }: CommandContext): Steps {
  const { parameters } = server;
  const { rewriter } = parameters;
  if (rewriter === undefined) return reply.error(ERR_NO_FILE);
  server.sharedSettings.rewriting();
  const problem = yield* answerOf<string | undefined>(
    (done) => void rewriter(parameters.changed()).then(done),
  );
  if (problem === undefined) reply.ok();
  else reply.error(failedRewrite(problem));
}

const SUBCOMMANDS: readonly CommandSpec[] = [
  { name: "get", arity: -3, since: "2.0.0", ...ADMINISTRATION, function: { kind: "local", run: get } },
  {
    name: "set",
    arity: -4,
    since: "2.0.0",
    ...ADMINISTRATION,
    ...TO_ALL_NODES,
    function: CONFIG_SET,
  },
  {
    name: "resetstat",
    arity: 2,
    since: "2.0.0",
    ...ADMINISTRATION,
    function: { kind: "local", run: resetstat },
  },
  {
    name: "rewrite",
    arity: 2,
    since: "2.8.0",
    ...ADMINISTRATION,
    function: { kind: "local", run: rewrite },
  },
];
const ALL_SUBCOMMANDS = [...SUBCOMMANDS, helpOf("config", SUBCOMMANDS, ["slow"])];

export const CONFIG_COMMANDS: readonly CommandSpec[] = [
  {
    name: "config",
    ...CONTAINER,
    since: "2.0.0",
    function: containerOf("config"),
    subcommands: ALL_SUBCOMMANDS,
  },
];
