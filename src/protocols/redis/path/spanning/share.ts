// The commands of one client that run in a transaction together with those of others (shared-transactions.ts): a pipeline, or the queue of a MULTI.
// There are three ways to find their effects:
//
//   blind         from their words (blind-writes.ts)
//   leaders       each leader runs its part, on the real rows (division.ts)
//   coordinator   this node fetches the rows, and runs them all (spanning-command.ts). Any command can take this way
import { Level, assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { TransactionCommand, TransactionEnd } from "../../../../database/transactions/index";
import { ReplyCounter } from "../../../../formats/resp/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { keyPositions } from "../../table/command-keys";
import type { CommandContext } from "../../table/context";
import type { Client } from "../client";
import type { CommandAhead } from "../routing/commands-ahead";
import { sitesOf } from "../routing/sites";
import type { QueuedCommand } from "../transaction-state";
import { blindEffectsOf, isBlind } from "./blind-writes";
import { Division, destinationOf } from "./division";
import { MAX_SHARED_BYTES, MAX_SHARED_COMMANDS } from "../routing/commands-ahead";
import type { Sharer } from "./shared-transactions";
import { SpanningCommand } from "./spanning-command";

type Way = "blind" | "leaders" | "coordinator";

/** Writes the reply to the command at `position`. */
type WriteReply = (writer: ReplyWriter, position: number) => void;
/** `alone`: none of the commands has run, and each has to take its own way. */
export type SharedAnswer = WriteReply | "unknown" | "alone";

/** Commands that need no rows from other nodes are quick, so more of them share a transaction. */
const MAX_DIVIDED_COMMANDS = 512;
/** Other clients wait in line for the keys of a running transaction. Beyond this many, listing them takes too long, so they wait at the locks. */
const MAX_NAMED_KEYS = 100_000;
const ASTERISK = 0x2a;

export class Share implements Sharer {
  /** Those of `sent`, with its queue in the place of each EXEC. */
  readonly commands: readonly QueuedCommand<CommandContext>[];
  way: Way;
  readonly size: number;
  readonly onlyReads: boolean;
  keys: readonly ByteString[] = [];
  private answered: ((answer: SharedAnswer) => void) | undefined;

  constructor(
    readonly client: Client,
    readonly sent: readonly CommandAhead[],
  ) {
    const commands = sent.flatMap((each) => each.queued ?? each);
    this.commands = commands;
    const bytes = commands.reduce((sum, { args }) => sum + args.buffer.length, 0);
    this.onlyReads = commands.every((each) => each.command.isRead);
    this.way = this.chooseWay();
    const maxCommands = this.way === "coordinator" ? MAX_SHARED_COMMANDS : MAX_DIVIDED_COMMANDS;
    this.size = Math.max(commands.length / maxCommands, bytes / MAX_SHARED_BYTES);
  }

  private chooseWay(): Way {
    const { client, commands } = this;
    const { database, level, settings } = client.server;
    // Only an evaluation that stays makes keyspace events, and only the coordinator's makes notes for feeds.
    if (settings.keyspaceEvents !== 0) return "coordinator";
    if (commands.every(isBlind)) return "blind";
    if (level.current < Level.carriedCommands || !(this.onlyReads || database.knownFeeds.list.isEmpty))
      return "coordinator";
    return commands.every((each) => destinationOf(client.placement, each) !== undefined)
      ? "leaders"
      : "coordinator";
  }

  get groups(): string {
    const { client, commands } = this;
    const sites = new Set(commands.flatMap(({ args, command }) => sitesOf(client, command, args) ?? []));
    return Array.from(sites, ({ group }) => group)
      .sort((one, other) => one - other)
      .join();
  }

  /** `answered` is called on a later turn, unless the client leaves. */
  run(answered: (answer: SharedAnswer) => void): void {
    const { client } = this;
    this.answered = answered;
    if (this.way !== "leaders" || !this.onlyReads) return this.standInLine();
    const division = Division.of(client, this.sent)!;
    client.server.coordinator!.optimisticReads.read(division, (end) => {
      if (end === "read") return answered(division.write.bind(division));
      // The leader would probably decline the transaction, too, and with it the commands of other clients.
      if (end === "refused") this.way = "coordinator";
      this.standInLine();
    });
  }

  private standInLine(): void {
    const { client, commands, onlyReads, way } = this;
    const { database, id, protocol, server, trace, user } = client;
    const keys = commands.flatMap(({ args, command }) =>
      keyPositions(command.spec, args).map((at) => args.string(at)),
    );
    if (!onlyReads && keys.length <= MAX_NAMED_KEYS) this.keys = keys;
    let name = `${way} ${onlyReads} ${database} ${protocol} ${trace === undefined ? 0 : id}`;
    if (way === "coordinator") name += ` ${user.name}`;
    // A script may take long, or lock all keys. Only those that would meet its locks anyway share its fate.
    if (!this.namesAllKeys) name += ` ${keys[0] ?? id}`;
    server.sharedTransactions.add(name, this);
  }

  private get namesAllKeys(): boolean {
    return this.commands.every(({ command }) => command.spec.group !== "scripting" && !command.readsAllKeys);
  }

  runAll(all: readonly Share[], ended: () => void): void {
    const { coordinator, scheduler } = this.client.server;
    // A blind write still gets one attempt after its client has left.
    const shares = all.filter(({ client, way }) => !client.isClosed || way === "blind");
    if (shares.length === 0) return scheduler.atTurnEnd("evaluate", ended);
    const { command, finish } = shares[0]!.transactionOf(shares);
    const transaction = coordinator!.run(command, (end) => {
      const write = finish(end);
      ended();
      let next = 0;
      for (const { answered, client, commands } of shares) {
        const first = next;
        next += commands.length;
        client.cancel = undefined;
        if (write !== undefined) answered!((writer, position) => write(writer, first + position));
        else answered!(end === "unknown" ? end : "alone");
      }
    });
    const left = (): void => {
      if (shares.every(({ client }) => client.isClosed)) transaction.cancel();
    };
    for (const { client } of shares) client.cancel = left;
    left();
  }

  /** `finish` returns undefined unless the commands have run. */
  private transactionOf(shares: readonly Share[]): {
    readonly command: TransactionCommand;
    readonly finish: (end: TransactionEnd) => WriteReply | undefined;
  } {
    const { client, way } = this;
    const commands = shares.flatMap((share) => share.commands);
    const locksFirst = !this.onlyReads && (this.namesAllKeys || shares.length > 1);
    if (way === "coordinator") {
      const command = new SpanningCommand(client, this.sent[0]!.command, commands, locksFirst);
      return { command, finish: (end) => repliesOf(command, end) };
    }
    let division: Division | undefined;
    const command: TransactionCommand = {
      ...WITHOUT_EVALUATOR,
      locksFirst,
      span: client.trace?.span,
      blindEffects: way === "blind" ? blindEffectsOf(commands, client.database) : undefined,
      divide: () => {
        division = Division.of(
          client,
          shares.flatMap(({ sent }) => sent),
        );
        return division;
      },
    };
    const write: WriteReply = (writer, position) =>
      way === "blind" ? writer.ok() : division!.write(writer, position);
    return { command, finish: (end) => (end === "committed" ? write : undefined) };
  }
}

const WITHOUT_EVALUATOR: TransactionCommand = {
  keys: [],
  mayBeDeclined: true,
  mayWait: false,
  mustWait: false,
  run: () => assert(false, "the coordinator evaluates neither blind nor divided commands"),
  drop: () => undefined,
};

function repliesOf(command: SpanningCommand, end: TransactionEnd): WriteReply | undefined {
  const answer = command.finish(end);
  if (typeof answer === "string" || answer.replies === 0) return undefined;
  const { reply } = answer;
  if (command.queued === undefined) return (writer) => writer.bytesFrom(reply, 0, reply.length);
  // The reply of EXEC is an array, unless it has failed.
  if (reply[0] !== ASTERISK) return undefined;
  const counter = new ReplyCounter();
  const offsets = [reply.indexOf("\n") + 1];
  while (offsets.at(-1)! < reply.length) offsets.push(counter.next(reply, offsets.at(-1)!));
  return (writer, position) => writer.bytesFrom(reply, offsets[position]!, offsets[position + 1]!);
}
