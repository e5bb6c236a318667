// Runs a group's part of a transaction on its leader (spanning/division.ts). All its commands share one evaluation, which the transaction begins and ends.
//
// The client's node has checked the rights, and it accounts for the commands. A part that would hold the group for long is declined.
import { notReady } from "../../../../database/kv/index";
import type { CarriedCommands, Evaluator, NotReady } from "../../../../database/kv/index";
import type { TransactionKey } from "../../../../database/transactions/index";
import { CommandParser, ParseStatus } from "../../../../formats/resp/index";
import { isDatabase } from "../../commands/integer-arguments";
import type { CommandContext } from "../../table/context";
import { leaderRefusalOf } from "../admission/refusals";
import type { ClientLoop } from "../client-loop";
import { ENOUGH_ANSWER_BYTES } from "../detached-client";
import { earlierPreparation } from "../execution/prepared-writes";
import { Message } from "../forwarding/shared-messages";
import { enter, namedKeys } from "../routing/sites";
import { PART_FORMAT, PART_HEAD_BYTES } from "../spanning/division";
import type { QueuedCommand } from "../transaction-state";

/** A command pauses after about a millisecond of work. A clock would also count the time in which the process did not run. */
const MAX_PAUSES = 16;
/** The other sets of a SINTER may be tiny. Then it is cheaper to look their members up than to send more than this many. */
const MAX_INTERSECTED_MEMBERS = 2048;

export class CarriedParts {
  /** Created for the first part. */
  private standIn: ClientLoop | undefined;

  constructor(private readonly newStandIn: () => ClientLoop) {}

  decode(evaluator: Evaluator, part: Buffer): CarriedCommands | undefined {
    this.standIn ??= this.newStandIn();
    const client = this.standIn;
    const database = part[1]!;
    const site = client.placement.all.find((each) => each.evaluator === evaluator);
    if (part[0] !== PART_FORMAT || !isDatabase(database) || site === undefined) return undefined;
    const parser = new CommandParser();
    parser.push(part, PART_HEAD_BYTES, part.length);
    const commands: QueuedCommand<CommandContext>[] = [];
    const keys: TransactionKey[] = [];
    while (parser.pendingBytes > 0) {
      if (parser.next() !== ParseStatus.command) return undefined;
      const args = parser.args.detach();
      const command = client.server.table.resolve(args);
      if (command?.usesOnlyItsKeys !== true || !command.isPipelinedWith(args)) return undefined;
      if (leaderRefusalOf(client, command, args) !== undefined) return undefined;
      commands.push({ command, args });
      for (const key of namedKeys(command, args, database)) keys.push(key);
    }
    const run = (): Buffer | NotReady | undefined => {
      client.database = database;
      client.reply.protocol = part[2] === 3 ? 3 : 2;
      enter(client, site);
      const { statistics } = client.server;
      const { keyspaceHitsTotal, keyspaceMissesTotal } = statistics;
      const replies = runAll(client, commands);
      if (!Buffer.isBuffer(replies)) Object.assign(statistics, { keyspaceHitsTotal, keyspaceMissesTotal });
      client.reply.discard();
      client.args = client.parser.args;
      return replies;
    };
    return { keys, run };
  }
}

function runAll(
  client: ClientLoop,
  commands: readonly QueuedCommand<CommandContext>[],
): Buffer | NotReady | undefined {
  const { evaluator, reply, server, transaction } = client;
  const records = new Message();
  let pauses = 0;
  for (const { args, command } of commands) {
    client.args = args;
    client.seed = undefined;
    if (
      server.pause.holds(command, transaction) ||
      earlierPreparation(client, command, evaluator) !== undefined
    )
      return undefined;
    if (command.name === "sinter" && !hasSmallSet(client)) return undefined;
    reply.rollback(0);
    for (const step of client.runInner(command, false) ?? []) {
      if (step === "load") return notReady;
      if (step !== "pause" || ++pauses > MAX_PAUSES) return undefined;
    }
    if (records.length + reply.length > ENOUGH_ANSWER_BYTES) return undefined;
    records.appendRecord(0, reply.memory, reply.length);
  }
  return records.filled;
}

function hasSmallSet({ args, database, session }: ClientLoop): boolean {
  for (let at = 1; at < args.count; at++) {
    const header = session.header(session.database(database), args.string(at));
    if (header === null || header === notReady || header.length <= MAX_INTERSECTED_MEMBERS) return true;
  }
  return false;
}
