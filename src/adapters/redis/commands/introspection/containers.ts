// Containers are commands with subcommands, such as CLIENT or CONFIG. The command table finds the subcommand, so a
// container's own function only answers if there is none. HELP is made from the container's rows.
import type { CommandContext, CommandFunction, CommandSpec, LocalFunction } from "../../table/context";
import { unknownSubcommand } from "../../errors";

/** The function of a container; `bare` runs where no subcommand is given, if that is allowed. */
export function containerOf(name: string, bare?: LocalFunction["run"]): CommandFunction {
  return {
    kind: "local",
    run: (context) => {
      const { args, reply } = context;
      if (args.count === 1 && bare !== undefined) return bare(context);
      reply.error(unknownSubcommand(name, args.string(1)));
    },
  };
}

/** The row for HELP in a container. `others` are its other subcommands. */
export function helpOf(
  name: string,
  others: readonly CommandSpec[],
  categories: readonly string[],
  row: { readonly since?: string; readonly group?: string } = {},
): CommandSpec {
  return {
    name: "help",
    arity: 2,
    flags: ["loading", "stale"],
    keys: [0, 0, 0],
    categories,
    since: row.since ?? "5.0.0",
    group: row.group ?? "server",
    function: { kind: "local", run: (context) => replyWithHelp(context, name, others) },
  };
}

function replyWithHelp({ reply }: CommandContext, name: string, others: readonly CommandSpec[]): void {
  const words = [...others.map((spec) => spec.name.toUpperCase()), "HELP"];
  reply.array(words.length + 1);
  reply.simple(`${name.toUpperCase()} <subcommand> [<arg> ...]. Subcommands are:`);
  for (const word of words) reply.simple(word);
}
