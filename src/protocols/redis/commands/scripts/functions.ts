// FUNCTION: libraries of functions that FCALL runs.
import type { Steps } from "../../../../database/kv/index";
import type { Glob } from "../../../../base/primitives/index";
import { ERR_FUNCTION_FLUSH, ERR_FUNCTION_KILLED, ERR_NO_LIBRARY } from "../../errors";
import { deleteLibraries, putLibrary } from "../../scripting/function-libraries";
import type { Library } from "../../scripting/function-libraries";
import { runScript } from "../../scripting/script-run";
import { NO_KEYS, Tips, evaluated, local } from "../../table/rows";
import { isFlushMode } from "../keyspace/keyspace";
import { patternOf } from "../patterns";
import { container } from "../introspection/containers";
import { beforeSharedChange } from "../unkeyed-rows";
import { wordSet, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { FUNCTION_STATS } from "./function-stats";
import { dumpFunctions, functionExists, libraryExists, restoreFunctions } from "./function-transfer";
import { libraryNameOf, newLibrary, takenName } from "./libraries";
import { killing } from "./script-kill";
import type { LibraryContext } from "./libraries";
import type { KillContext } from "./script-kill";

/** LOAD [REPLACE] code. */
function* load(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  const last = args.count - 1;
  let replaces = false;
  for (let i = 2; i < last; i++) {
    if (!args.isWord(i, "REPLACE")) return reply.error(`ERR Unknown option given: ${args.string(i)}`);
    replaces = true;
  }
  const code = args.string(last);
  const named = libraryNameOf(code);
  if (typeof named === "string") return reply.error(named);
  const { name } = named;
  yield* beforeSharedChange(context);
  const libraries = yield* server.scripts.libraries.all(session);
  if (libraries.has(name) && !replaces) return reply.error(libraryExists(name));
  const task = { kind: "function", name, isReadOnly: true, ignoresSpace: false } as const;
  const library = yield* runScript(context, task, (run) => newLibrary(run, name, code, "new"));
  if (typeof library === "string") return reply.error(library);
  const others = [...libraries.values()].filter((other) => other.name !== name);
  const taken = takenName([library], others);
  if (taken !== undefined) return reply.error(functionExists(taken));
  putLibrary(session, library);
  reply.bulk(name);
}

function* remove(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  yield* beforeSharedChange(context);
  const name = args.string(2);
  const libraries = yield* server.scripts.libraries.all(session);
  if (!libraries.has(name)) return reply.error(ERR_NO_LIBRARY);
  deleteLibraries(session, [name]);
  reply.ok();
}

/** FLUSH [ASYNC|SYNC]. */
function* flush(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  if (!isFlushMode(args, 2)) return reply.error(ERR_FUNCTION_FLUSH);
  yield* beforeSharedChange(context);
  const libraries = yield* server.scripts.libraries.all(session);
  if (libraries.size > 0) deleteLibraries(session, libraries.keys());
  reply.ok();
}

/** LIST [LIBRARYNAME pattern] [WITHCODE]. */
function* list({ args, reader, reply, server }: LibraryContext): Steps {
  let pattern: Glob | undefined;
  let withCode = false;
  for (let i = 2; i < args.count; i++) {
    if (!withCode && args.isWord(i, "WITHCODE")) withCode = true;
    else if (pattern === undefined && args.isWord(i, "LIBRARYNAME")) {
      if (i + 1 === args.count) return reply.error("ERR library name argument was not given");
      const given = patternOf(args, ++i);
      if (typeof given === "string") return reply.error(given);
      pattern = given;
    } else return reply.error(`ERR Unknown argument ${args.string(i)}`);
  }
  const all = yield* server.scripts.libraries.all(reader);
  const shown = [...all.values()].filter(({ name }) => pattern === undefined || pattern.matches(name));
  reply.array(shown.length);
  for (const library of shown) writeReply(reply, described(library, withCode));
}

function described({ name, code, functions }: Library, withCode: boolean): NestedReply {
  return {
    library_name: name,
    engine: "LUA",
    functions: functions.map((each) => ({
      name: each.name,
      description: each.description ?? null,
      flags: wordSet(each.flags),
    })),
    library_code: withCode ? code : undefined,
  };
}

export const FUNCTION = container<LibraryContext & KillContext>("function", [
  evaluated("dump", 2, ["noscript"], NO_KEYS, dumpFunctions),
  evaluated("restore", -3, ["write", "denyoom", "noscript"], NO_KEYS, restoreFunctions, Tips.allShards),
  evaluated("delete", 3, ["write", "noscript"], NO_KEYS, remove, Tips.allShards),
  evaluated("list", -2, ["noscript"], NO_KEYS, list, Tips.unordered),
  evaluated("load", -3, ["write", "denyoom", "noscript"], NO_KEYS, load, Tips.allShards),
  evaluated("flush", -2, ["write", "noscript"], NO_KEYS, flush, Tips.allShards),
  local("kill", 2, ["noscript", "allow_busy"], killing("function", ERR_FUNCTION_KILLED), Tips.anyShard),
  evaluated("stats", 2, ["noscript", "allow_busy"], NO_KEYS, FUNCTION_STATS, Tips.eachShard),
]);
