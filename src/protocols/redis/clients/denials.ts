// Commands that a client's user may not run: the error, and the entry in ACL LOG.
import type { DeniedAccess } from "../../../database/facade/index";
import type { Arguments } from "../../../formats/resp/index";
import { deniedAtExec, deniedCommand, deniedInScript } from "../access/denial-texts";
import { denialOf } from "../access/permission";
import type { Command, ContextWith } from "../table/context";

export type DenialContext = ContextWith<"listing" | "transaction" | "user", "access" | "clock">;
type DeniedClient = DenialContext["connection"];

/** The error if the client's user may not run this command, otherwise undefined. Does not touch the log. */
export function denialText({ user }: DeniedClient, command: Command, args: Arguments): string | undefined {
  // A container only answers that it has no such subcommand.
  if (command.subcommands.length > 0 && args.count > 1) return undefined;
  const denial = denialOf(user, command, args);
  return denial === undefined ? undefined : deniedCommand(user.name, denial);
}

/** Logs the refusal of a command if `error` comes from `denialText`. */
export function noteRefusal(client: DeniedClient, command: Command, args: Arguments, error: string): void {
  const denial = denialOf(client.user, command, args);
  if (denial === undefined || deniedCommand(client.user.name, denial) !== error) return;
  const context = client.transaction.isOpen ? "multi" : "toplevel";
  note(client, { reason: denial.kind, context, object: denial.object });
}

export function noteFailedLogin(client: DeniedClient, user: string): void {
  const context = client.transaction.isRunning ? "multi" : "toplevel";
  note(client, { reason: "auth", context, object: client.args.string(0), user });
}

/**
 * For a command that EXEC or a script runs. Returns the error if the client's user may not run it, and logs that when the
 * evaluation has succeeded.
 */
export function innerDenial(
  client: DeniedClient,
  command: Command,
  args: Arguments,
  within: "exec" | "script",
): string | undefined {
  if (client.user.allowsAll) return undefined;
  const denial = denialOf(client.user, command, args);
  if (denial === undefined) return undefined;
  const context = within === "exec" ? "multi" : "lua";
  client.session.announce(() => note(client, { reason: denial.kind, context, object: denial.object }));
  return within === "exec" ? deniedAtExec(denial) : deniedInScript(client.user.name, denial);
}

function note(client: DeniedClient, denied: Omit<DeniedAccess, "client" | "user"> & { user?: string }): void {
  const { access, clock } = client.server;
  access.log.add({ user: client.user.name, ...denied, client: client.listing }, clock.wallMs());
}
