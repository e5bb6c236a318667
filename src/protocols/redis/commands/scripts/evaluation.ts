// EVAL, EVALSHA, FCALL and their read-only forms.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_DATA_IS_FULL, ERR_DISK_IS_SHORT } from "../../dispatch-errors";
import {
  ERR_KEYS_ABOVE_ARGUMENTS,
  ERR_KEYS_NEGATIVE,
  ERR_KEYS_NOT_INTEGER,
  ERR_NOT_INTEGER,
  ERR_NO_FUNCTION,
  ERR_NO_SCRIPT,
  ERR_SCRIPT_MAY_WRITE,
} from "../../errors";
import type { Library } from "../../scripting/function-libraries";
import type { Script } from "../../scripting/script-engine";
import { announce, runScript } from "../../scripting/script-run";
import type { ScriptRun } from "../../scripting/script-run";
import { storedScript } from "../../scripting/stored-scripts";
import { loadLibrary } from "./libraries";
import type { ScriptContext } from "../../scripting/script-run";

/** The first word behind the number of keys. */
const KEYS_AT = 3;
const DIGEST_BYTES = 40;

/** The number of keys, or the text of an error. */
function keyCountOf(args: Arguments, notInteger: string): number | string {
  const count = args.safeInteger(KEYS_AT - 1);
  if (count === undefined) return notInteger;
  if (count > args.count - KEYS_AT) return ERR_KEYS_ABOVE_ARGUMENTS;
  return count < 0 ? ERR_KEYS_NEGATIVE : count;
}

/** MONITOR shows a script before the commands that it calls, and like them only if the evaluation is not taken back. */
function tellMonitors(context: ScriptContext): void {
  const { args, connection, server } = context;
  const line = server.monitors.lineOfScript(connection, args);
  announce(context, (awaited) => server.monitors.tell(line, awaited));
}

export function evaluating(isReadOnly: boolean, byDigest: boolean): (context: ScriptContext) => Steps {
  return function* (context) {
    const { args, reply, server } = context;
    if (!server.monitors.isEmpty) tellMonitors(context);
    if (byDigest && args.length(1) !== DIGEST_BYTES) return reply.error(ERR_NO_SCRIPT);
    const keys = keyCountOf(args, ERR_NOT_INTEGER);
    if (typeof keys === "string") return reply.error(keys);
    const script = byDigest
      ? (server.scripts.named(args, 1) ?? (yield* scriptByDigest(context)))
      : server.scripts.scriptOf(args.string(1));
    if (typeof script === "string") return reply.error(script);
    const refusal = refusalOf(context, script, isReadOnly);
    if (refusal !== undefined) return reply.error(refusal);
    const task = {
      kind: "script",
      name: script.name,
      isReadOnly: isReadOnly || !script.mayWrite,
      ignoresSpace: script.flags.includes("allow-oom"),
    } as const;
    yield* runScript(context, task, (run) => evaluate(context, run, script, keys, byDigest));
  };
}

function* evaluate(
  context: ScriptContext,
  run: ScriptRun,
  script: Script,
  keys: number,
  byDigest: boolean,
): Steps {
  const { args, reply } = context;
  const error = run.state.compile(script);
  if (error !== "") return reply.error(`ERR Error compiling script (new function): ${error}`);
  // A script that EVALSHA has found is stored in every group, or known already. A message about it could arrive after SCRIPT FLUSH.
  if (byDigest) context.server.scripts.remember(script);
  else remember(context, script);
  yield* run.untilDone(run.state.run(script.name, args, KEYS_AT, keys, reply.protocol));
  run.state.copyReply(reply);
}

/** After one EVAL, clients use EVALSHA for keys of any shard. So all nodes must know the script. */
function remember({ connection, server }: ScriptContext, script: Script): void {
  if (server.scripts.known(script.name) !== undefined) return;
  server.scripts.remember(script);
  if (server.broadcasts.peers.length === 0) return;
  server.broadcasts.send({ kind: "script", code: script.code });
  connection.awaitsAllNodes = true;
}

/** The stored script of EVALSHA, or the text of an error. */
function* scriptByDigest({ args, reader, server }: ScriptContext): Steps<Script | string> {
  const code = yield* storedScript(reader, args.string(1).toLowerCase());
  return code === undefined ? ERR_NO_SCRIPT : server.scripts.scriptOf(code);
}

/** Checks a script whose first line says what it does. Others are checked command by command. */
function refusalOf(
  { server }: ScriptContext,
  script: { readonly areGiven: boolean; readonly mayWrite: boolean; readonly flags: readonly string[] },
  isReadOnly: boolean,
): string | undefined {
  if (!script.areGiven || !script.mayWrite) return undefined;
  if (isReadOnly) return ERR_SCRIPT_MAY_WRITE;
  if (script.flags.includes("allow-oom")) return undefined;
  if (server.database.dataLimit.isFull) return ERR_DATA_IS_FULL;
  return server.diskSpace.isShort ? ERR_DISK_IS_SHORT : undefined;
}

export function calling(isReadOnly: boolean): (context: ScriptContext) => Steps {
  return function* (context) {
    const { args, reader, reply, server } = context;
    if (!server.monitors.isEmpty) tellMonitors(context);
    const found = yield* server.scripts.libraries.find(reader, args.string(1));
    if (found === undefined) return reply.error(ERR_NO_FUNCTION);
    const keys = keyCountOf(args, ERR_KEYS_NOT_INTEGER);
    if (typeof keys === "string") return reply.error(keys);
    const { flags, name } = found.function;
    const mayWrite = !flags.includes("no-writes");
    const refusal = refusalOf(context, { areGiven: true, mayWrite, flags }, isReadOnly);
    if (refusal !== undefined) return reply.error(refusal);
    const task = {
      kind: "function",
      name,
      isReadOnly: isReadOnly || !mayWrite,
      ignoresSpace: flags.includes("allow-oom"),
    } as const;
    yield* runScript(context, task, (run) => callFunction(context, run, found.library, name, keys));
  };
}

function* callFunction(
  { args, reply }: ScriptContext,
  run: ScriptRun,
  library: Library,
  name: ByteString,
  keys: number,
): Steps {
  const { state } = run;
  if (!state.hasLibrary(library)) {
    const loaded = yield* loadLibrary(run, library, "accepted");
    if (loaded.startsWith("-")) return reply.raw(loaded);
  }
  yield* run.untilDone(state.callFunction(library, name, args, keys, reply.protocol));
  state.copyReply(reply);
}
