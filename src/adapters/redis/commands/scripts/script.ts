// SCRIPT: the scripts that EVALSHA can run, and the one that runs at present.
import type { Steps } from "../../../../kv/index";
import { ERR_SCRIPT_DEBUG, ERR_SCRIPT_FLUSH, ERR_SCRIPT_KILLED } from "../../errors";
import { deleteStoredScripts, storeScript, storedScript } from "../../scripting/stored-scripts";
import type { CommandContext, CommandSpec } from "../../table/context";
import { containerOf, helpOf } from "../introspection/containers";
import { beforeSharedChange } from "../unkeyed-rows";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { killing } from "./script-kill";

const DIGEST_LENGTH = 40;

function* load(context: CommandContext): Steps {
  const { args, reply, server, session } = context;
  const script = server.scripts.scriptOf(args.string(2));
  if (typeof script === "string") return reply.error(script);
  const error = server.scripts.check(script);
  if (error !== "") return reply.error(`ERR Error compiling script (new function): ${error}`);
  const { name, code } = script;
  if ((yield* storedScript(session, name)) === undefined) {
    yield* beforeSharedChange(context);
    storeScript(session, name, code);
  }
  server.scripts.remember(script);
  reply.bulk(name);
}

function* exists({ args, reader, reply, server }: CommandContext): Steps {
  const found: number[] = [];
  for (let i = 2; i < args.count; i++) {
    const digest = args.string(i).toLowerCase();
    const isKnown =
      server.scripts.known(digest) !== undefined ||
      (digest.length === DIGEST_LENGTH && (yield* storedScript(reader, digest)) !== undefined);
    found.push(isKnown ? 1 : 0);
    if (isPauseDue(i)) yield "pause";
  }
  reply.array(found.length);
  yield* eachInSteps(found, (each) => reply.integer(each));
}

/** FLUSH [ASYNC|SYNC]. */
function* flush(context: CommandContext): Steps {
  const { args, reply, server, session } = context;
  const isWrong = args.count === 3 && !args.isWord(2, "SYNC") && !args.isWord(2, "ASYNC");
  if (args.count > 3 || isWrong) return reply.error(ERR_SCRIPT_FLUSH);
  yield* beforeSharedChange(context);
  yield* deleteStoredScripts(session);
  session.announce((awaited) => {
    server.scripts.forgetAll();
    server.broadcasts.send({ kind: "scripts" }, awaited);
    context.connection.awaitsAllNodes = true;
  });
  reply.ok();
}

/** DEBUG YES|SYNC|NO. There is no debugger, so only NO succeeds. */
function debug({ args, reply }: CommandContext): void {
  if (args.isWord(2, "NO")) return reply.ok();
  const isKnown = args.isWord(2, "YES") || args.isWord(2, "SYNC");
  reply.error(isKnown ? "ERR SCRIPT DEBUG YES and SYNC are not supported" : ERR_SCRIPT_DEBUG);
}

export const OF_SCRIPTS = {
  keys: [0, 0, 0],
  categories: ["slow", "scripting"],
  group: "scripting",
} as const;

const SUBCOMMANDS: readonly CommandSpec[] = [
  {
    name: "load",
    arity: 3,
    ...OF_SCRIPTS,
    flags: ["noscript", "stale"],
    tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
    since: "2.6.0",
    function: { kind: "evaluated", run: load },
  },
  {
    name: "exists",
    arity: -3,
    ...OF_SCRIPTS,
    flags: ["noscript"],
    tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
    since: "2.6.0",
    function: { kind: "evaluated", run: exists },
  },
  {
    name: "flush",
    arity: -2,
    ...OF_SCRIPTS,
    flags: ["noscript"],
    tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
    since: "2.6.0",
    function: { kind: "evaluated", run: flush },
  },
  {
    name: "kill",
    arity: 2,
    ...OF_SCRIPTS,
    flags: ["noscript", "allow_busy"],
    tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
    since: "2.6.0",
    function: { kind: "local", run: killing("script", ERR_SCRIPT_KILLED) },
  },
  {
    name: "debug",
    arity: 3,
    ...OF_SCRIPTS,
    flags: ["noscript"],
    since: "3.2.0",
    function: { kind: "local", run: debug },
  },
];

export const SCRIPT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "script",
    arity: -2,
    flags: [],
    keys: [0, 0, 0],
    categories: ["slow"],
    since: "2.6.0",
    group: "scripting",
    function: containerOf("script"),
    subcommands: [
      ...SUBCOMMANDS,
      helpOf("script", SUBCOMMANDS, ["slow", "scripting"], { group: "scripting" }),
    ],
  },
];
