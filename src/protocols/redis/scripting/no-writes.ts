// Finds out before a script runs whether it has the flag `no-writes`. CLIENT PAUSE WRITE lets such scripts pass.
//
// The flags of EVALSHA and FCALL are in rows of the database. A node that does not lead reads its own copy, which may lag.
// That is safe, because the leader checks a forwarded command again.
import { NO_CLIENT } from "../../../database/kv/index";
import type { Reader, Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { Command } from "../table/context";
import type { ScriptEngine } from "./script-engine";
import { scriptFlagsOf } from "./script-flags";
import { storedScript } from "./stored-scripts";
import type { Client } from "../path/client";

export interface ScriptCall {
  readonly command: { readonly name: string };
  readonly args: Arguments;
}

const DIGEST_LENGTH = 40;
const SCRIPT_CALLS: ReadonlySet<string> = new Set(["eval", "evalsha", "fcall"]);

/** The command, or the queued commands of EXEC, that count as writes. Undefined unless all of them are scripts. */
export function scriptsThatMayWrite(
  { args, transaction }: Client,
  command: Command,
): readonly ScriptCall[] | undefined {
  const all = command.name === "exec" ? transaction.queued : [{ command, args }];
  const writes = all.filter((each) => each.command.mayReplicate);
  return writes.every((each) => SCRIPT_CALLS.has(each.command.name)) ? writes : undefined;
}

/** Tells `done` whether all the scripts are known and have the flag. It runs after this function has returned. */
export function findNoWritesFlags(
  client: Client,
  calls: readonly ScriptCall[],
  done: (areFound: boolean) => void,
): void {
  const { scheduler, scripts } = client.server;
  // Every group has a copy of the scripts.
  const evaluator = client.site.evaluator ?? client.server.evaluator;
  let areFound = false;
  const end = (): void => scheduler.atTurnEnd("evaluate", () => done(areFound));
  const look = function* (reader: Reader): Steps {
    for (const call of calls) if (!(yield* hasFlag(scripts, reader, call))) return;
    areFound = true;
  };
  evaluator.longReads.run(NO_CLIENT, look, end, !evaluator.available);
}

function* hasFlag(scripts: ScriptEngine, reader: Reader, { command, args }: ScriptCall): Steps<boolean> {
  const word = args.string(1);
  if (command.name === "fcall") {
    return (yield* scripts.libraries.find(reader, word))?.function.flags.includes("no-writes") === true;
  }
  const code = command.name === "eval" ? word : yield* codeOf(scripts, reader, word.toLowerCase());
  const flags = scriptFlagsOf(code ?? "");
  return typeof flags !== "string" && !flags.mayWrite;
}

function* codeOf(scripts: ScriptEngine, reader: Reader, digest: string): Steps<string | undefined> {
  if (digest.length !== DIGEST_LENGTH) return undefined;
  return scripts.known(digest)?.code ?? (yield* storedScript(reader, digest));
}
