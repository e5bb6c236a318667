// One command of a request, encoded and looked up in the table. It needs no server, so `basalt router` uses it, too.
import { slotOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Arguments } from "../../../formats/resp/index";
import { unknownCommand } from "../dispatch-errors";
import { keyPositions } from "../table/command-keys";
import type { CommandTable } from "../table/command-table";
import type { Command, CommandContext } from "../table/context";

export type Words = readonly ByteString[];

export class ParsedCommand {
  /** `args.buffer` is the command as a client would send it. */
  readonly args = new Arguments();
  /** undefined if there is none of this name. */
  readonly command: Command | undefined;

  /** There must be at least one word. */
  constructor(table: CommandTable<CommandContext>, words: Words) {
    const { args } = this;
    let text = `*${words.length}\r\n`;
    for (const word of words) {
      text += `$${word.length}\r\n`;
      args.add(text.length, text.length + word.length);
      text += `${word}\r\n`;
    }
    args.buffer = Buffer.from(text, "latin1");
    this.command = table.resolve(args);
  }

  /** The slot of the first key; undefined if the command names none. */
  get slot(): number | undefined {
    const { args, command } = this;
    if (command === undefined || command.spec.function.kind === "local") return undefined;
    if (args.count < Math.abs(command.spec.arity)) return undefined;
    const at = command.hasOneKey ? 1 : keyPositions(command.spec, args)[0];
    return at === undefined ? undefined : slotOf(args.buffer, args.start(at), args.end(at));
  }

  /** It has no effects, so it may be repeated whatever became of it. */
  get isRead(): boolean {
    return this.command?.isRead === true;
  }

  get mayBlock(): boolean {
    return this.command?.mayBlock === true;
  }

  /** Why the command cannot be part of a request; undefined if it can. */
  refusal(isInTransaction: boolean): ByteString | undefined {
    const { command } = this;
    if (command === undefined) return unknownCommand(this.args);
    if (command.changesClient || ADVICE.has(command.name)) {
      const advice = ADVICE.get(command.name) ?? USE_REDIS;
      return `${nameOf(command)} needs a connection, and a request has none. ${advice}`;
    }
    if (!isInTransaction || !command.isAdministrative) return undefined;
    return `${nameOf(command)} cannot be rolled back, so it cannot be part of a transaction.`;
  }
}

function nameOf({ name }: Command): string {
  return name.toUpperCase().replace("|", " ");
}

const USE_REDIS = "Use the Redis port.";

/** The commands that change their client are refused, too, also if they are not listed. */
const ADVICE: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "Use /v1/transaction.": "multi exec discard",
    "Use a script that checks and writes.": "watch unwatch",
    "Use options.database.": "select",
    "Use the header Authorization.": "auth hello",
    "Use the field consistency.": "readonly readwrite",
    "A write is answered when a majority of its replicas has synced it.": "wait waitaof",
    [USE_REDIS]:
      "quit asking sync replconf script|debug client|id client|info client|getname client|tracking client|trackinginfo client|caching client|getredir",
  }).flatMap(([advice, names]) => names.split(" ").map((name) => [name, advice] as const)),
);
