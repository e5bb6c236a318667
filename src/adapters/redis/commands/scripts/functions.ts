// FUNCTION: libraries of functions that FCALL runs.
import type { Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import { ERR_FUNCTION_FLUSH, ERR_FUNCTION_KILLED, ERR_NO_LIBRARY } from "../../errors";
import type { Glob } from "../../../../base/index";
import { patternOf } from "../patterns";
import { deleteLibraries, functionsOf, putLibrary } from "../../scripting/function-libraries";
import type { Library } from "../../scripting/function-libraries";
import { runScript } from "../../scripting/script-run";
import type { CommandContext, CommandSpec } from "../../table/context";
import { containerOf, helpOf } from "../introspection/containers";
import { beforeSharedChange } from "../unkeyed-rows";
import { dumpFunctions, functionExists, restoreFunctions } from "./function-transfer";
import { libraryNameOf, newLibrary, takenName } from "./libraries";
import { OF_SCRIPTS } from "./script";
import { killing } from "./script-kill";

/** LOAD [REPLACE] code. */
function* load(context: CommandContext): Steps {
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
  if (libraries.has(name) && !replaces) return reply.error(`ERR Library '${name}' already exists`);
  const task = { kind: "function", name, isReadOnly: true, ignoresSpace: false } as const;
  const library = yield* runScript(context, task, (run) => newLibrary(run, name, code, "new"));
  if (typeof library === "string") return reply.error(library);
  const others = [...libraries.values()].filter((other) => other.name !== name);
  const taken = takenName([library], others);
  if (taken !== undefined) return reply.error(functionExists(taken));
  putLibrary(session, library);
  reply.bulk(name);
}

function* remove(context: CommandContext): Steps {
  const { args, reply, server, session } = context;
  yield* beforeSharedChange(context);
  const name = args.string(2);
  const libraries = yield* server.scripts.libraries.all(session);
  if (!libraries.has(name)) return reply.error(ERR_NO_LIBRARY);
  deleteLibraries(session, [name]);
  reply.ok();
}

/** FLUSH [ASYNC|SYNC]. */
function* flush(context: CommandContext): Steps {
  const { args, reply, server, session } = context;
  const isWrong = args.count === 3 && !args.isWord(2, "SYNC") && !args.isWord(2, "ASYNC");
  if (args.count > 3 || isWrong) return reply.error(ERR_FUNCTION_FLUSH);
  yield* beforeSharedChange(context);
  const libraries = yield* server.scripts.libraries.all(session);
  if (libraries.size > 0) deleteLibraries(session, libraries.keys());
  reply.ok();
}

/** LIST [LIBRARYNAME pattern] [WITHCODE]. */
function* list({ args, reader, reply, server }: CommandContext): Steps {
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
  for (const library of shown) describe(reply, library, withCode);
}

function describe(reply: ReplyWriter, { name, code, functions }: Library, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  reply.bulk("library_name");
  reply.bulk(name);
  reply.bulk("engine");
  reply.bulk("LUA");
  reply.bulk("functions");
  reply.array(functions.length);
  for (const each of functions) {
    reply.map(3);
    reply.bulk("name");
    reply.bulk(each.name);
    reply.bulk("description");
    if (each.description === undefined) reply.null();
    else reply.bulk(each.description);
    reply.bulk("flags");
    reply.set(each.flags.length);
    for (const flag of each.flags) reply.simple(flag);
  }
  if (!withCode) return;
  reply.bulk("library_code");
  reply.bulk(code);
}

/** The function that runs at present, and the number of libraries and functions. */
function* stats({ reader, reply, server }: CommandContext): Steps {
  const libraries = yield* server.scripts.libraries.all(reader);
  const [running] = server.scripts.running.filter(({ kind }) => kind === "function");
  reply.map(2);
  reply.bulk("running_script");
  if (running === undefined) reply.null();
  else {
    const { name, args, startedMs } = running;
    reply.map(3);
    reply.bulk("name");
    reply.bulk(name);
    reply.bulk("command");
    reply.array(args.count);
    for (let i = 0; i < args.count; i++) reply.bulkFrom(args.buffer, args.start(i), args.end(i));
    reply.bulk("duration_ms");
    reply.integer(Math.floor(server.clock.monotonicMs() - startedMs));
  }
  reply.bulk("engines");
  reply.map(1);
  reply.bulk("LUA");
  reply.map(2);
  reply.bulk("libraries_count");
  reply.integer(libraries.size);
  reply.bulk("functions_count");
  reply.integer(functionsOf(libraries.values()).size);
}

const TO_ALL_SHARDS = { tips: ["request_policy:all_shards", "response_policy:all_succeeded"] } as const;
const WRITING = { ...OF_SCRIPTS, categories: ["write", "slow", "scripting"], since: "7.0.0" } as const;

const SUBCOMMANDS: readonly CommandSpec[] = [
  {
    name: "dump",
    arity: 2,
    ...OF_SCRIPTS,
    flags: ["noscript"],
    since: "7.0.0",
    function: { kind: "evaluated", run: dumpFunctions },
  },
  {
    name: "restore",
    arity: -3,
    ...WRITING,
    ...TO_ALL_SHARDS,
    flags: ["write", "denyoom", "noscript"],
    function: { kind: "evaluated", run: restoreFunctions },
  },
  {
    name: "delete",
    arity: 3,
    ...WRITING,
    ...TO_ALL_SHARDS,
    flags: ["write", "noscript"],
    function: { kind: "evaluated", run: remove },
  },
  {
    name: "list",
    arity: -2,
    ...OF_SCRIPTS,
    flags: ["noscript"],
    tips: ["nondeterministic_output_order"],
    since: "7.0.0",
    function: { kind: "evaluated", run: list },
  },
  {
    name: "load",
    arity: -3,
    ...WRITING,
    ...TO_ALL_SHARDS,
    flags: ["write", "denyoom", "noscript"],
    function: { kind: "evaluated", run: load },
  },
  {
    name: "flush",
    arity: -2,
    ...WRITING,
    ...TO_ALL_SHARDS,
    flags: ["write", "noscript"],
    function: { kind: "evaluated", run: flush },
  },
  {
    name: "kill",
    arity: 2,
    ...OF_SCRIPTS,
    flags: ["noscript", "allow_busy"],
    tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
    since: "7.0.0",
    function: { kind: "local", run: killing("function", ERR_FUNCTION_KILLED) },
  },
  {
    name: "stats",
    arity: 2,
    ...OF_SCRIPTS,
    flags: ["noscript", "allow_busy"],
    tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
    since: "7.0.0",
    function: { kind: "evaluated", run: stats },
  },
];

export const FUNCTION_COMMANDS: readonly CommandSpec[] = [
  {
    name: "function",
    arity: -2,
    flags: [],
    keys: [0, 0, 0],
    categories: ["slow"],
    since: "7.0.0",
    group: "scripting",
    function: containerOf("function"),
    subcommands: [
      ...SUBCOMMANDS,
      helpOf("function", SUBCOMMANDS, ["slow", "scripting"], { since: "7.0.0", group: "scripting" }),
    ],
  },
];
