// Decides whether a script may call a command, by the same checks as Redis, in the same order.
import { innerDenial } from "../clients/denials";
import { foreignKeys } from "../path/routing/sites";
import { hasTooLongKey, isLong } from "../path/admission/key-limit";
import { readOnlyRefusal } from "../path/admission/read-only";
import { ERR_DATA_IS_FULL, ERR_DISK_IS_SHORT } from "../dispatch-errors";
import {
  ERR_KEY_TOO_LONG,
  ERR_SCRIPT_ARITY,
  ERR_SCRIPT_NOT_ALLOWED,
  ERR_SCRIPT_READ_ONLY,
  ERR_SCRIPT_UNKNOWN_COMMAND,
} from "../errors";
import type { Command, ScriptLimits } from "../table/context";
import type { Client } from "../path/client";

export function fitsArity({ spec: { arity } }: Command, wordCount: number): boolean {
  return arity >= 0 ? wordCount === arity : wordCount >= -arity;
}

/** False for a container, which is found if none of its subcommands has the name. */
export function isKnown(command: Command | undefined, wordCount: number): command is Command {
  return command !== undefined && (command.subcommands.length === 0 || wordCount === 1);
}

/** The error for a command that may not run; undefined if it may. */
export function refusalInScript(
  client: Client,
  command: Command | undefined,
  { isReadOnly, ignoresSpace }: ScriptLimits,
  hasWritten: boolean,
): string | undefined {
  const { args } = client;
  if (!isKnown(command, args.count)) return ERR_SCRIPT_UNKNOWN_COMMAND;
  if (!fitsArity(command, args.count)) return ERR_SCRIPT_ARITY;
  if (command.isBarredFromScripts) return ERR_SCRIPT_NOT_ALLOWED;
  const denial = innerDenial(client, command, args, "script");
  if (denial !== undefined) return denial;
  const isForeign = foreignKeys(client, command, args);
  if (isForeign !== undefined) return isForeign;
  if (isReadOnly && command.mayReplicate) return ERR_SCRIPT_READ_ONLY;
  const readOnly = readOnlyRefusal(client, command, args);
  if (readOnly !== undefined) return readOnly;
  if (isLong(args) && hasTooLongKey(command.spec, args)) return ERR_KEY_TOO_LONG;
  // As in Redis, the limit does not stop a script halfway.
  if (command.growsData && !ignoresSpace && !hasWritten && client.server.database.dataLimit.isFull)
    return ERR_DATA_IS_FULL;
  return command.addsData && !ignoresSpace && client.server.diskSpace.isShort ? ERR_DISK_IS_SHORT : undefined;
}
