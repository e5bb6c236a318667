// CONFIG: reads and sets parameters, writes changes to the configuration file, and resets the
// counters.
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ERR_NO_FILE, failedRewrite } from "../../errors";
import { Flags, NO_KEYS, Tips, evaluated, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { mapOf, writeReply } from "../nested-replies";
import { atOnceIfFewPatterns, eachPattern, patternOf } from "../patterns";
import { onAllCores } from "./all-cores";
import { configSet } from "./config-set";
import type { ConfigContext } from "./config-set";

const GLOB_CHARS = /[*?[]/;

/** CONFIG GET pattern [pattern …]. Shows each name at most once. */
function* getSteps({ args, reply, server }: ConfigContext): Steps {
  const found = new Map<string, readonly [name: string, value: string]>();
  const error = yield* eachPattern(args, 2, (at) => {
    const word = args.string(at);
    const glob = GLOB_CHARS.test(word) ? patternOf(args, at, true) : undefined;
    if (typeof glob === "string") return glob;
    for (const { name, parameter } of server.database.parameters.matching(glob ?? word))
      if (!found.has(name.toLowerCase())) found.set(name.toLowerCase(), [name, parameter.get()]);
    return undefined;
  });
  if (error !== undefined) return reply.error(error);
  writeReply(reply, mapOf([...found.values()]));
}

function get(context: ConfigContext): void | Steps {
  return atOnceIfFewPatterns(context.args, getSteps(context));
}

function resetstat(context: ConfigContext): void | Steps {
  return onAllCores(context, "resetStatistics", undefined, () => context.reply.ok());
}

/** CONFIG REWRITE: writes the values that CONFIG SET has changed, and leaves the rest of the file as it is. */
function* rewrite({ reply, server }: ConfigContext): Steps {
  const { parameters } = server.database;
  const { rewriter } = parameters;
  if (rewriter === undefined) return reply.error(ERR_NO_FILE);
  server.database.sharedSettings.rewriting();
  const problem = yield* answerOf<string | undefined>(
    (done) => void rewriter(parameters.changed()).then(done),
  );
  if (problem === undefined) reply.ok();
  else reply.error(failedRewrite(problem));
}

export const CONFIG: Row<ConfigContext> = container("config", [
  local("get", -3, Flags.administration, get),
  evaluated("set", -4, Flags.administration, NO_KEYS, configSet(), Tips.allNodes),
  local("resetstat", 2, Flags.administration, resetstat),
  local("rewrite", 2, Flags.administration, rewrite),
]);
