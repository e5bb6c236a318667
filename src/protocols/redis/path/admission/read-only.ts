// Refuses the commands that would change a key of a read-only shard, or anything on a standby.
import { slotOf } from "../../../../base/primitives/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_READ_ONLY_REPLICA, ERR_READ_ONLY_SHARD } from "../../dispatch-errors";
import type { Command } from "../../table/context";
import { usedKeys } from "../../table/key-access";
import type { Client } from "../client";

/** The error for a command that would write; undefined if it may run. A script is not judged here, but each command that it calls. */
export function readOnlyRefusal(client: Client, command: Command, args: Arguments): string | undefined {
  const { readOnly } = client.server.placement;
  if (readOnly?.isAny !== true || !writesReadOnly(client, command, args)) return undefined;
  return readOnly.isAll ? ERR_READ_ONLY_REPLICA : ERR_READ_ONLY_SHARD;
}

function writesReadOnly(client: Client, command: Command, args: Arguments): boolean {
  const { placement } = client.server;
  const readOnly = placement.readOnly!;
  if (command.spec.name === "exec")
    return client.transaction.queued.some((each) => writesReadOnly(client, each.command, each.args));
  if (readOnly.isAll) return changesData(command);
  if (!command.touchesKeys || command.isRead || command.name.startsWith("function|")) return false;
  if (command.changesAllGroups) return true;
  return usedKeys(command.spec, args, 0).some(
    ({ at, access }) =>
      !access.includes("RO") &&
      readOnly.has(placement.siteOf(slotOf(args.buffer, args.start(at), args.end(at))).group),
  );
}

/** Clients need SCRIPT LOAD for scripts that only read. CONFIG SET decides by its parameters. */
function changesData({ name, touchesKeys, isRead, changesAllGroups, changesFirstGroup }: Command): boolean {
  if (name === "script|load" || name.endsWith("config|set")) return false;
  return changesAllGroups || changesFirstGroup || (touchesKeys && !isRead);
}
