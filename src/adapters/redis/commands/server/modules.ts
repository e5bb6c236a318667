// MODULE. Basalt has no modules, but graphical tools ask for their list when they connect.
import { unknownSubcommand, unsupportedCommand } from "../../errors";
import type { CommandContext, CommandSpec } from "../../table/context";
import { helpOf } from "../introspection/containers";

const UNSUPPORTED: readonly string[] = ["LOAD", "LOADEX", "UNLOAD"];

function container({ args, reply }: CommandContext): void {
  const word = UNSUPPORTED.find((each) => args.isWord(1, each));
  if (word === undefined) reply.error(unknownSubcommand("module", args.string(1)));
  else
    reply.error(
      unsupportedCommand(
        `${args.string(0).toUpperCase()} ${word}`,
        "Basalt cannot load the modules of Redis",
      ),
    );
}

const OF_MODULE = { keys: [0, 0, 0], since: "4.0.0", group: "server" } as const;

const LIST: CommandSpec = {
  name: "list",
  ...OF_MODULE,
  arity: 2,
  flags: ["admin", "noscript"],
  categories: ["admin", "slow", "dangerous"],
  tips: ["nondeterministic_output_order"],
  function: { kind: "local", run: ({ reply }) => reply.array(0) },
};

export const MODULE_COMMANDS: readonly CommandSpec[] = [
  {
    name: "module",
    ...OF_MODULE,
    arity: -2,
    flags: [],
    categories: ["slow"],
    function: { kind: "local", run: container },
    subcommands: [LIST, helpOf("module", [LIST], ["slow"])],
  },
];
