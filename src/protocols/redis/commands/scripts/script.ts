// SCRIPT: the scripts that EVALSHA can run, and the one that runs at present.
import type { Steps } from "../../../../database/kv/index";
import { ERR_SCRIPT_DEBUG, ERR_SCRIPT_FLUSH, ERR_SCRIPT_KILLED } from "../../errors";
import { deleteStoredScripts, storeScript, storedScript } from "../../scripting/stored-scripts";
import { NO_KEYS, Tips, evaluated, local } from "../../table/rows";
import { container } from "../introspection/containers";
import { isFlushMode } from "../keyspace/keyspace";
import { beforeSharedChange } from "../unkeyed-rows";
import { eachInSteps, isPauseDue } from "../many-arguments";
import { killing } from "./script-kill";
import type { LibraryContext } from "./libraries";
import type { KillContext } from "./script-kill";

const DIGEST_LENGTH = 40;

function* load(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  const script = server.scripts.scriptOf(args.string(2));
  if (typeof script === "string") return reply.error(script);
  const error = server.scripts.check(script);
  if (error !== "") return reply.error(`ERR Error compiling script (new function): ${error}`);
  const { name, code } = script;
  // Where nothing may change, only this node remembers the script, as it does after EVAL.
  if (server.placement.readOnly?.isAll !== true && (yield* storedScript(session, name)) === undefined) {
    yield* beforeSharedChange(context);
    storeScript(session, name, code);
  }
  server.scripts.remember(script);
  reply.bulk(name);
}

function* exists({ args, reader, reply, server }: LibraryContext): Steps {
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
function* flush(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  if (!isFlushMode(args, 2)) return reply.error(ERR_SCRIPT_FLUSH);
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
function debug({ args, reply }: LibraryContext): void {
  if (args.isWord(2, "NO")) return reply.ok();
  const isKnown = args.isWord(2, "YES") || args.isWord(2, "SYNC");
  reply.error(isKnown ? "ERR SCRIPT DEBUG YES and SYNC are not supported" : ERR_SCRIPT_DEBUG);
}

export const SCRIPT = container<LibraryContext & KillContext>("script", [
  evaluated("load", 3, ["noscript", "stale"], NO_KEYS, load, Tips.allNodes),
  evaluated("exists", -3, ["noscript"], NO_KEYS, exists, {
    tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
  }),
  evaluated("flush", -2, ["noscript"], NO_KEYS, flush, Tips.allNodes),
  local("kill", 2, ["noscript", "allow_busy"], killing("script", ERR_SCRIPT_KILLED), Tips.anyShard),
  local("debug", 3, ["noscript"], debug),
]);
