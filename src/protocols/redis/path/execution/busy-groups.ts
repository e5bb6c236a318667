// Waiting while a long write holds a group. If that is a script, it may take for ever, so a few commands pass it.
import type { Evaluator } from "../../../../database/kv/index";
import type { Command } from "../../table/context";
import type { Client } from "../client";

const BUSY_POLL_MS = 100;

/**
 * Whether WATCH or FUNCTION STATS runs in the committed view, because a script holds the group for too long. That view must lack
 * only the effects of the script, whose end touches the watches.
 */
export function passesBusyScript(
  { replies, server }: Client,
  command: Command,
  { overlay }: Evaluator,
): boolean {
  if (server.scripts.busyWith === undefined || !command.spec.flags.includes("allow_busy")) return false;
  return replies.isUngated && overlay.committedSequence === overlay.open.sequence - 1;
}

/** Calls `resume` once: when the long write has ended, or when the command may pass it. */
export function whenIdleOrPassing(
  client: Client,
  command: Command,
  evaluator: Evaluator,
  resume: () => void,
): void {
  const { scheduler, scripts } = client.server;
  if (scripts.running.length === 0 || !command.spec.flags.includes("allow_busy"))
    return evaluator.whenIdle(resume);
  let cancel: (() => void) | undefined;
  const end = (): void => {
    if (cancel === undefined) return;
    cancel();
    cancel = undefined;
    resume();
  };
  const look = (): void => {
    cancel = scheduler.after(BUSY_POLL_MS, () =>
      client.isClosed || passesBusyScript(client, command, evaluator) ? end() : look(),
    );
  };
  look();
  evaluator.whenIdle(end);
}
