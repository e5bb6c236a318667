// Divides commands among the groups of their keys, so that each leader can run its part (stand-ins/carried-parts.ts), and puts the replies back in order.
import { slotOf } from "../../../../base/primitives/index";
import type { Placement } from "../../../../database/kv/index";
import type { DividedCommands } from "../../../../database/transactions/index";
import { roomFor, writeArguments } from "../../../../formats/resp/index";
import type { Arguments, ReplyWriter } from "../../../../formats/resp/index";
import { keyPositions } from "../../table/command-keys";
import type { CommandContext } from "../../table/context";
import type { Client } from "../client";
import { Message, RECORD_HEAD_BYTES, recordEnd } from "../forwarding/shared-messages";
import type { CommandAhead } from "../routing/commands-ahead";
import type { QueuedCommand } from "../transaction-state";
import { SPLITS } from "./split-commands";
import type { Split } from "./split-commands";

/** The first byte of a part. The client's database and protocol follow, and then the commands in RESP. */
export const PART_FORMAT = 1;
export const PART_HEAD_BYTES = 3;
const MINUS = 0x2d;

/** The groups that run one command. For a command that is split, `owners` has the position of each key's group among them. */
interface Destination {
  readonly groups: readonly number[];
  readonly owners: readonly number[];
  readonly split: Split | undefined;
}

/** Undefined if the command carries data from one group to another, or may use keys that it has not named. */
export function destinationOf(
  placement: Placement,
  { args, command }: QueuedCommand<CommandContext>,
): Destination | undefined {
  if (!command.usesOnlyItsKeys) return undefined;
  const groups: number[] = [];
  const owners = keyPositions(command.spec, args).map((at) => {
    const { group } = placement.siteOf(slotOf(args.buffer, args.start(at), args.end(at)));
    return groups.includes(group) ? groups.indexOf(group) : groups.push(group) - 1;
  });
  if (groups.length === 1) return { groups, owners, split: undefined };
  const split = SPLITS.get(command.name);
  return split !== undefined && owners.length * split.step === args.count - 1
    ? { groups, owners, split }
    : undefined;
}

export class Division implements DividedCommands {
  readonly parts = new Map<number, Buffer>();
  readonly replies = new Map<number, Buffer>();
  needsOneTime = false;
  private readonly messages = new Map<number, Message>();
  private readonly destinations: Destination[] = [];
  /** For each command, the replies of its groups. */
  private pieces: readonly (readonly Buffer[])[] | undefined;

  /** Undefined if a command has no destination. */
  static of(
    client: Pick<Client, "database" | "placement" | "protocol">,
    commands: readonly CommandAhead[],
  ): Division | undefined {
    const division = new Division();
    const head = [PART_FORMAT, client.database, client.protocol];
    for (const command of commands) {
      let firstGroup: number | undefined;
      for (const each of command.queued ?? [command]) {
        const destination = destinationOf(client.placement, each);
        if (destination === undefined) return undefined;
        division.add(each.args, destination, head);
        firstGroup ??= destination.groups[0];
        division.needsOneTime ||= destination.split !== undefined || destination.groups[0] !== firstGroup;
      }
    }
    for (const [group, { filled }] of division.messages) division.parts.set(group, filled);
    return division;
  }

  private add(args: Arguments, destination: Destination, head: readonly number[]): void {
    this.destinations.push(destination);
    destination.groups.forEach((group, owner) => {
      let message = this.messages.get(group);
      if (message === undefined) {
        message = new Message();
        message.extend(PART_HEAD_BYTES);
        message.bytes.set(head);
        this.messages.set(group, message);
      }
      const words = wordsFor(owner, args, destination);
      const at = message.extend(roomFor(words));
      writeArguments(words, message.bytes, at);
    });
  }

  /** Writes the reply to the command at `position`. All groups must have answered. */
  write(writer: ReplyWriter, position: number): void {
    this.pieces ??= this.cutReplies();
    const pieces = this.pieces[position]!;
    const { owners, split } = this.destinations[position]!;
    const whole = split === undefined ? pieces[0] : pieces.find((piece) => piece[0] === MINUS);
    if (whole === undefined) split!.join(writer, pieces, owners);
    else writer.bytesFrom(whole, 0, whole.length);
  }

  private cutReplies(): Buffer[][] {
    const offsets = new Map<number, number>();
    const nextOf = (group: number): Buffer => {
      const records = this.replies.get(group)!;
      const start = offsets.get(group) ?? 0;
      const end = recordEnd(records, start);
      offsets.set(group, end);
      return records.subarray(start + RECORD_HEAD_BYTES, end);
    };
    return this.destinations.map(({ groups }) => groups.map(nextOf));
  }
}

/** The command with only the keys of one of its groups. */
function wordsFor(owner: number, args: Arguments, { owners, split }: Destination): Arguments {
  if (split === undefined) return args;
  const words = args.detach();
  words.count = 1;
  for (let at = 1; at < args.count; at++)
    if (owners[Math.floor((at - 1) / split.step)] === owner) words.add(args.start(at), args.end(at));
  return words;
}
