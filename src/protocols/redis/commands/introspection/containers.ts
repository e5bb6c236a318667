// Containers are commands with subcommands, such as CLIENT or CONFIG. The command table finds the subcommand, so a
// container's own function only answers if there is none. HELP is made from the container's rows.
import type { DataContext } from "../../table/data-context";
import { Flags, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { unknownSubcommand, unsupportedCommand } from "../../errors";
import type { LocalRun } from "../../table/command";

/** `own` is the row of the container itself. */
export function container<Context extends DataContext>(
  name: string,
  subcommands: readonly Row<Context>[],
  own: Row<Context> = local(name, -2, [], unknownTo(name), { categories: [] }),
): Row<Context> {
  const help: LocalRun<DataContext> = ({ reply }) => {
    const words = [...subcommands.map((row) => row.name.toUpperCase()), "HELP"];
    reply.array(words.length + 1);
    reply.simple(`${name.toUpperCase()} <subcommand> [<arg> ...]. Subcommands are:`);
    for (const word of words) reply.simple(word);
  };
  const { categories = [] } = own;
  const extras = categories.length > 0 ? { categories } : undefined;
  return { ...own, subcommands: [...subcommands, local("help", 2, Flags.anyTime, help, extras)] };
}

/** The function of a container. `reasons` explains the subcommands of Redis that Basalt leaves out. */
export function unknownTo(
  name: string,
  reasons: Readonly<Record<string, string>> = {},
): LocalRun<DataContext> {
  return ({ args, reply }) => {
    const word = args.string(1);
    const reason = Object.hasOwn(reasons, word.toLowerCase()) ? reasons[word.toLowerCase()] : undefined;
    if (reason === undefined) reply.error(unknownSubcommand(name, word));
    else reply.error(unsupportedCommand(`${name} ${word}`.toUpperCase(), reason));
  };
}
