// Refuses the commands that would change a key of a read-only shard.
import { slotOf } from "../../../base/index";
import type { Arguments } from "../../../resp/index";
import type { Command } from "../table/context";
import { usedKeys } from "../table/key-access";
import type { ClientContext } from "./client-context";

/** A script is not judged here, but each command that it calls. */
export function writesReadOnly(client: ClientContext, command: Command, args: Arguments): boolean {
  const { placement } = client.server;
  const { readOnly } = placement;
  if (readOnly?.isAny !== true) return false;
  if (command.spec.name === "exec")
    return client.transaction.queued.some((each) => writesReadOnly(client, each.command, each.args));
  if (!command.touchesKeys || command.isRead || command.name.startsWith("function|")) return false;
  if (command.changesAllGroups) return true;
  return usedKeys(command.spec, args, 0).some(
    ({ at, access }) =>
      !access.includes("RO") &&
      readOnly.has(placement.siteOf(slotOf(args.buffer, args.start(at), args.end(at))).group),
  );
}
