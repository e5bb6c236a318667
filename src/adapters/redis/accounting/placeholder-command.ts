// Counts something in the place of a command: unknown commands, refused commands, protocol errors.
import type { Command } from "../table/context";
import { local, unlisted } from "../table/rows";

export function placeholderCommand(name: string): Command {
  return unlisted(local(name, 0, [], () => undefined));
}
