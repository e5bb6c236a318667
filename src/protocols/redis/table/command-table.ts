// The command table finds a command by the bytes of its name. Each server has its own table, because the commands in it
// count their calls.
//
// A lookup allocates nothing: a small hash of the length and the first, middle and last letters selects a bucket. Then
// the bytes are compared.
import { assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Arguments } from "../../../formats/resp/index";
import { Command } from "./command";
import type { CommandSpec } from "./command";

const BUCKETS = 512;

/** Converts ASCII letters to lower case. Other bytes may become bytes that occur in no command's name. */
function folded(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte;
}

function bucketOf(source: Uint8Array, start: number, end: number): number {
  const length = end - start;
  const first = folded(source[start]!);
  const middle = folded(source[start + (length >> 1)]!);
  const last = folded(source[end - 1]!);
  return (length * 31 + first * 7 + middle * 17 + last * 3) & (BUCKETS - 1);
}

interface Entry<Context> {
  readonly name: Uint8Array;
  readonly command: Command<Context>;
}

export class CommandTable<Context> {
  private readonly buckets: Entry<Context>[][] = Array.from({ length: BUCKETS }, () => []);
  private readonly names = new Map<ByteString, Command<Context>>();
  /** All commands, in the order of `ALL_COMMANDS`. */
  readonly all: readonly Command<Context>[];
  /** All commands and subcommands, each with its own statistics. */
  readonly everyCommand: readonly Command<Context>[];

  constructor(specs: readonly CommandSpec<Context>[]) {
    this.all = specs.map((spec) => new Command(spec));
    this.everyCommand = this.all.flatMap((command) => [command, ...command.subcommands]);
    for (const command of this.all) {
      const { name } = command.spec;
      assert(!this.names.has(name), "a command stands in the table once");
      this.names.set(name, command);
      const bytes = Buffer.from(name, "latin1");
      this.buckets[bucketOf(bytes, 0, bytes.length)]!.push({ name: bytes, command });
    }
  }

  /** The command with the name [start, end), in any case. */
  find(source: Buffer, start: number, end: number): Command<Context> | undefined {
    const length = end - start;
    if (length === 0) return undefined;
    const bucket = this.buckets[bucketOf(source, start, end)]!;
    for (let i = 0; i < bucket.length; i++) {
      const { name, command } = bucket[i]!;
      if (name.length !== length) continue;
      let at = 0;
      while (at < length && folded(source[start + at]!) === name[at]) at++;
      if (at === length) return command;
    }
    return undefined;
  }

  /**
   * The command that a request names. For a container such as CONFIG it is the subcommand, if there is one of that
   * name.
   */
  resolve(args: Arguments, nameAt = 0): Command<Context> | undefined {
    const command = this.find(args.buffer, args.start(nameAt), args.end(nameAt));
    if (command === undefined || command.subcommands.length === 0 || args.count < nameAt + 2) return command;
    for (const subcommand of command.subcommands) {
      if (args.isWord(nameAt + 1, subcommand.word)) return subcommand;
    }
    return command;
  }

  /** By full name, "config|get" for a subcommand. */
  byFullName(lowerCase: ByteString): Command<Context> | undefined {
    const [container = "", subcommand, ...rest] = lowerCase.split("|");
    const command = this.names.get(container);
    if (subcommand === undefined) return command;
    if (rest.length > 0) return undefined;
    return command?.subcommands.find(({ spec }) => spec.name === subcommand);
  }
}
