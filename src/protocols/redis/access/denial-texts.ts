// The errors for commands that a user may not run, in Redis's words.
import type { Denial } from "./permission";

/** Keys and channels are not named, because errors end up in logs. */
function reasonOf(user: string, denial: Denial): string {
  return denial.kind === "command"
    ? deniedInDryRun(user, denial)
    : `No permissions to access a ${denial.kind}`;
}

export function deniedCommand(user: string, denial: Denial): string {
  return `NOPERM ${reasonOf(user, denial)}`;
}

/** For a queued command that its user may not run any more at EXEC. */
export function deniedAtExec({ kind }: Denial): string {
  const reasons = {
    command: "no permission to execute the command or subcommand",
    key: "no permission to touch the specified keys",
    channel: "no permission to access one of the channels used as arguments",
  } as const;
  return `NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: ${reasons[kind]}`;
}

/** For a command that a script calls. */
export function deniedInScript(user: string, denial: Denial): string {
  return `ERR ACL failure in script: ${reasonOf(user, denial)}`;
}

export function deniedInDryRun(user: string, { kind, object }: Denial): string {
  return `User ${user} has no permissions to ${kind === "command" ? "run" : "access"} the '${object}' ${kind}`;
}
