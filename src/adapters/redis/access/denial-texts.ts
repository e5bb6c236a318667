// The errors for commands that a user may not run, in Redis's words.
import type { Denial } from "./permission";

export function deniedCommand({ kind, object }: Denial): string {
  if (kind === "command") return `NOPERM this user has no permissions to run the '${object}' command`;
  return `NOPERM this user has no permissions to access one of the ${kind}s used as arguments`;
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
export function deniedInScript({ kind }: Denial): string {
  if (kind === "command") return "ERR The user executing the script can't run this command or subcommand";
  if (kind === "channel")
    return "ERR The user executing the script can't publish to the channel mentioned in the command";
  return "ERR The user executing the script can't access at least one of the keys mentioned in the command arguments";
}

export function deniedInDryRun({ kind, object }: Denial): string {
  if (kind === "command") return `This user has no permissions to run the '${object}' command`;
  return `This user has no permissions to access the '${object}' ${kind}`;
}
