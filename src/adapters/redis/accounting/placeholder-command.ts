// Counts something in the place of a command: unknown commands, refused commands, protocol errors.
import { Command } from "../table/command";
import type { CommandContext } from "../table/context";

export function placeholderCommand(name: string): Command<CommandContext> {
  const spec = {
    name,
    arity: 0,
    flags: [],
    keys: [0, 0, 0],
    categories: [],
    since: "",
    group: "",
    function: { kind: "local", run: () => undefined },
  } as const;
  return new Command<CommandContext>(spec, undefined, true);
}
