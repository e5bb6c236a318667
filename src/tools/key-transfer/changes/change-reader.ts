// Divides the bytes that a Redis server sends to its replicas, or writes to its append-only file, into changes. A change is one
// command, or a whole transaction.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { CommandParser, ParseStatus } from "../../../formats/resp/index";
import type { Arguments } from "../../../formats/resp/index";

/** Commands that only concern the link between the servers. */
const OF_THE_LINK = new Set(["PING", "REPLCONF"]);
const MAX_BYTES = 2 ** 31 - 1;

export interface SourceCommand {
  /** In capitals. */
  readonly name: string;
  readonly words: readonly ByteString[];
  readonly database: number;
}

export interface Change {
  /** Empty if the change only moves the offset or selects a database. */
  readonly commands: readonly SourceCommand[];
  /** Where it ends in the history of the server. */
  readonly offset: number;
  /** The database that the next command uses. */
  readonly database: number;
}

export class ChangeReader {
  private readonly parser = new CommandParser({ maxQueryBytes: MAX_BYTES });
  /** The commands of the change that is being read. */
  private commands: SourceCommand[] = [];
  private isInTransaction = false;
  /** Where the last command ends. */
  private readOffset: number;

  constructor(
    /** Where the pushed bytes end. */
    private pushedOffset: number,
    private database: number,
    /** With "check", a line of text is an error. A server writes none into a file, except for annotations. */
    private readonly purpose: "apply" | "check" = "apply",
  ) {
    this.readOffset = pushedOffset;
  }

  push(bytes: Buffer): void {
    this.parser.push(bytes);
    this.pushedOffset += bytes.length;
  }

  /** Undefined if the next change is not complete yet. */
  next(): Change | undefined {
    const { parser } = this;
    do {
      const status = parser.next();
      if (status === ParseStatus.failed) throw cannotApply(parser.error);
      if (status !== ParseStatus.command) return undefined;
      const start = this.readOffset;
      this.readOffset = this.pushedOffset - parser.pendingBytes;
      this.add(parser.args, this.readOffset - start);
    } while (this.isInTransaction);
    const { commands, database } = this;
    this.commands = [];
    return { commands, offset: this.readOffset, database };
  }

  private add(args: Arguments, bytes: number): void {
    const name = args.string(0).toUpperCase();
    // An annotation, such as "#TS:1798305474".
    if (name.startsWith("#")) return;
    if (this.purpose === "check" && bytes < encodedBytes(args)) throw cannotApply("a line is no command");
    if (name === "SELECT") {
      const database = args.count === 2 ? args.safeInteger(1) : undefined;
      if (database === undefined || database < 0) throw cannotApply("SELECT names no database");
      this.database = database;
    } else if (name === "MULTI" || name === "EXEC") this.isInTransaction = name === "MULTI";
    else if (!OF_THE_LINK.has(name)) {
      const words = Array.from({ length: args.count }, (_, at) => args.string(at));
      this.commands.push({ name, words, database: this.database });
    }
  }
}

/** The length of a command as an array of RESP. The same words in a line of text are shorter. */
function encodedBytes(args: Arguments): number {
  let bytes = `*${args.count}\r\n`.length;
  for (let at = 0; at < args.count; at++) bytes += `$${args.length(at)}\r\n\r\n`.length + args.length(at);
  return bytes;
}

export function cannotApply(reason: string): BasaltError {
  return new BasaltError("REFUSED", `The commands of Redis cannot be applied: ${reason}.`);
}
