// Runs a client's command that concerns several groups. It waits until the client's earlier commands are committed. Later ones wait until
// the transaction has ended, or run in the same one (routing/commands-ahead.ts). So may those of other clients (hot-keys.ts).
import { assert } from "../../../../base/primitives/index";
import { MAX_OPTIMISTIC_KEYS } from "../../../../database/transactions/index";
import type { Transaction, TransactionEnd } from "../../../../database/transactions/index";
import { ReplyCounter } from "../../../../formats/resp/index";
import type { ForwardAnswer } from "../../../../database/dispatch/index";
import { waitOfReply } from "../../blocking/key-wait";
import {
  ERR_NOT_PROPOSED,
  ERR_READ_ONLY_REPLICA,
  ERR_TRANSACTION_CONTENDED,
  ERR_TRANSACTION_OUTCOME,
  ERR_TRANSACTION_TOO_LARGE,
} from "../../dispatch-errors";
import { encodeArguments } from "../forwarding/command-forwarder";
import type { ShortCommand } from "./short-forms";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import type { DataWaits } from "../execution/data-waits";
import { mayShare, spanningAhead, takeAhead } from "../routing/commands-ahead";
import type { CommandAhead, MixedWrites } from "../routing/commands-ahead";
import { afterEarlierCommands } from "../routing/earlier-commands";
import { keysOf } from "../routing/sites";
import { SpanningCommand } from "./spanning-command";
import type { PipelinedCommand, SharedAnswer } from "./hot-keys";
import { watchOverGroups } from "./spanning-watch";

type Failure = Exclude<TransactionEnd, "committed" | "waiting">;
type Answer = Extract<ForwardAnswer, { kind: "answered" }> | ShortCommand | Failure | "refused" | "waiting";
type Ended = (end: TransactionEnd | "refused") => void;

const ASTERISK = 0x2a;
const ERRORS: Record<Failure, string> = {
  unknown: ERR_TRANSACTION_OUTCOME,
  leaderless: ERR_NOT_PROPOSED,
  contended: ERR_TRANSACTION_CONTENDED,
  tooLarge: ERR_TRANSACTION_TOO_LARGE,
  readOnly: ERR_READ_ONLY_REPLICA,
};

export class SpanningExecution {
  /** The transaction with which the present command has found no data. */
  private waiting: Transaction | undefined;
  /** The next commands have failed in a transaction that ran them all. */
  private commandsToRunAlone = 0;
  /** Lets the next clients have the key that the present transaction has claimed. */
  private leaveKey: (() => void) | undefined;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly waits: DataWaits,
  ) {}

  run(command: Command): void {
    const { client, life } = this;
    const { replies, transaction } = client;
    // Otherwise others could see the effects of this command, but not yet those of an earlier one.
    if (replies.firstAwaited !== undefined) {
      return life.wait(
        "ordered",
        (resume) => afterEarlierCommands(client, resume),
        () => this.run(command),
      );
    }
    if (life.endsAtHome(command)) return;
    if (command.spec.name === "watch") this.watch(command);
    else if (command.spec.name === "exec" && transaction.hasWatched) this.execWatched(command);
    else this.transact(command);
  }

  /** Runs the current command and those behind it, each of one group, as one transaction. The client's earlier ones must be committed. */
  runTogether(commands: readonly CommandAhead[], writes: MixedWrites): void {
    takeAhead(this.client, commands);
    this.transactTogether(commands, () => writes.wereCostly());
  }

  private transact(command: Command): void {
    const { client } = this;
    const spanning = new SpanningCommand(this.client, command);
    const isAlone = this.mustRunAlone();
    const ahead = isAlone ? [] : spanningAhead(client, command);
    const together = ahead.length > 1 ? ahead : [];
    if (together.length > 0) takeAhead(client, together);
    const hotKey = isAlone ? undefined : hotKeyOf(client, command, spanning);
    if (hotKey !== undefined) {
      this.leaveKey = client.server.hotKeys.claim(hotKey);
      if (this.leaveKey === undefined)
        return this.share(
          hotKey,
          together.length > 0 ? together : [{ command, args: client.args.copyOut() }],
        );
    }
    if (together.length > 0) return this.transactTogether(together);
    const { keys, short } = spanning;
    if (command.isRead && short !== undefined && keys.length <= MAX_OPTIMISTIC_KEYS)
      this.readOptimistically(command, spanning, short);
    else if (spanning.sharesTransaction) this.writeBlindly(spanning, (answer) => this.reply(command, answer));
    else this.transactAlone(command, spanning);
  }

  /** For commands that read nothing, such as MSET. Those of several clients share a transaction. */
  private writeBlindly(spanning: SpanningCommand, answered: (answer: Answer) => void): void {
    const { client } = this;
    const { blindWrites } = client.server.coordinator!;
    const start = (ended: Ended): void => {
      client.cancel = blindWrites.run(spanning, ended);
    };
    this.suspend(spanning, start, answered);
  }

  private readOptimistically(command: Command, spanning: SpanningCommand, short: ShortCommand): void {
    let isRead = false;
    this.life.wait(
      "transaction",
      (resume) =>
        this.client.server.coordinator!.optimisticReads.read(spanning.keys, (headers) => {
          isRead = headers !== undefined && short.effectsOf(headers) !== undefined;
          resume();
        }),
      () => (isRead ? this.reply(command, short) : this.transactAlone(command, spanning)),
    );
  }

  private transactAlone(command: Command, spanning: SpanningCommand): void {
    const earlier = this.waits.blocked === undefined ? undefined : this.waiting;
    let running: Transaction;
    const start = (ended: Ended): void => {
      running = this.start(spanning, ended, earlier);
    };
    this.suspend(spanning, start, (answer) => {
      // The command has found no data, but has had effects, such as creating a consumer. Only a run without effects can wait.
      if (
        command.mayBlock &&
        typeof answer === "object" &&
        "kind" in answer &&
        waitOfReply(answer.reply) !== undefined
      )
        return this.transactAlone(command, new SpanningCommand(this.client, command));
      if (answer !== "waiting") return this.reply(command, answer);
      const { wait } = spanning;
      spanning.drop();
      this.waiting = running;
      this.waits.beginElsewhere(command, wait!, (answered) => {
        running.awaitData(answered);
        return () => running.close();
      });
      // The time of the command is over.
      if (this.waits.blocked === undefined) running.close();
    });
  }

  private start(spanning: SpanningCommand, ended: Ended, earlier?: Transaction): Transaction {
    const { client } = this;
    const running = client.server.coordinator!.run(spanning, ended, earlier);
    client.cancel = () => running.cancel();
    return running;
  }

  /** Whether the present command has failed in a transaction with others. */
  private mustRunAlone(): boolean {
    if (this.commandsToRunAlone === 0) return false;
    this.commandsToRunAlone--;
    return true;
  }

  private transactTogether(commands: readonly PipelinedCommand[], wasCostly?: () => void): void {
    const spanning = new SpanningCommand(this.client, commands[0]!.command, commands);
    let running: Transaction | undefined;
    const answered = (answer: Answer): void => {
      if (typeof answer === "object" && !("kind" in answer)) return this.replyToBlind(commands, answer);
      const shared = sharedAnswerOf(answer, commands.length);
      if (shared === "alone" || (running?.refusals ?? 0) > 0) wasCostly?.();
      this.replyToAll(commands, shared);
    };
    if (spanning.sharesTransaction) return this.writeBlindly(spanning, answered);
    const start = (ended: Ended): void => {
      running = this.start(spanning, ended);
    };
    this.suspend(spanning, start, answered);
  }

  /** No stand-in has run these commands, so they are accounted for here. */
  private replyToBlind(commands: readonly PipelinedCommand[], short: ShortCommand): void {
    const { client, life } = this;
    const { accounting, clock } = client.server;
    const elapsedUs = ((clock.monotonicMs() - life.startedMs) * 1000) / commands.length;
    for (const { command, args } of commands) {
      short.reply(client.reply);
      accounting.watcher?.ran(command, args, client.database);
      life.answeredAfter(command, elapsedUs);
    }
  }

  private share(hotKey: string, commands: readonly PipelinedCommand[]): void {
    const { client, life } = this;
    const { coordinator, hotKeys } = client.server;
    const run = (all: readonly PipelinedCommand[], done: (answer: SharedAnswer) => void): void => {
      const spanning = new SpanningCommand(this.client, all[0]!.command, all);
      coordinator!.run(spanning, (end) => done(sharedAnswerOf(spanning.finish(end), all.length)));
    };
    let answer: SharedAnswer;
    const wait = (resume: () => void): void => {
      const answered = (given: SharedAnswer): void => {
        answer = given;
        client.cancel = undefined;
        resume();
      };
      client.cancel = hotKeys.wait(hotKey, { commands, run, answered });
    };
    life.wait("transaction", wait, () => this.replyToAll(commands, answer));
  }

  private watch(command: Command): void {
    const { client, life } = this;
    life.wait(
      "transaction",
      (resume) => watchOverGroups(client, keysOf(client, command), () => resume()),
      () => {
        client.reply.ok();
        life.answered(command, 0);
      },
    );
  }

  /** EXEC runs only if no watched key has changed. */
  private execWatched(command: Command): void {
    const spanning = new SpanningCommand(this.client, command);
    const start = (ended: Ended): void =>
      watchOverGroups(this.client, [], (watched) => {
        if (watched.hasChanged) ended("refused");
        else watched.run(spanning, ({ kind }) => ended(kind));
      });
    this.suspend(spanning, start, (answer) => this.reply(command, answer));
  }

  /** Runs no further command of the client until the transaction has ended. Then calls `answered`, unless the client has left. */
  private suspend(
    spanning: SpanningCommand,
    start: (ended: Ended) => void,
    answered: (answer: Answer) => void,
  ): void {
    const { client, life } = this;
    let answer: Answer;
    life.wait(
      "transaction",
      (resume) =>
        start((end) => {
          // The stand-in must end, even if the client has left.
          answer = spanning.finish(end);
          client.cancel = undefined;
          this.leaveKey?.();
          this.leaveKey = undefined;
          resume();
        }),
      () => answered(answer),
    );
  }

  private reply(command: Command, answer: Answer): void {
    const { client, life } = this;
    if (typeof answer === "string") {
      assert(answer !== "waiting", "only a blocking command waits");
      if (answer === "leaderless" && this.waits.outlastsElection(command)) return;
      if (answer === "refused") life.watchedKeysChanged(command);
      else this.life.refuse(command, ERRORS[answer]);
      return;
    }
    if (!("kind" in answer)) {
      answer.reply(client.reply);
      client.server.accounting.watcher?.ran(command, client.args, client.database);
      return life.answered(command, 0);
    }
    const { database, reply, replies } = answer;
    if (replies === 0) return this.life.refuse(command, ERR_NOT_PROPOSED);
    client.reply.bytesFrom(reply, 0, reply.length);
    if (command.spec.name === "exec") {
      client.database = database;
      client.transaction.discard();
    }
    life.replied(command);
  }

  private replyToAll(commands: readonly PipelinedCommand[], answer: SharedAnswer): void {
    const { client, life } = this;
    const { reply } = client;
    if (typeof answer === "string" && answer !== "alone") {
      for (const { command } of commands) this.life.refuse(command, ERRORS[answer]);
      return;
    }
    if (answer === "alone") {
      // Together, they read or write too much, or one of them cannot run at all.
      this.commandsToRunAlone = commands.length;
      return client.repeat(Buffer.concat(commands.map(({ args }) => encodeArguments(args))));
    }
    commands.forEach(({ command }, at) => {
      reply.bytesFrom(answer[at]!, 0, answer[at]!.length);
      life.replied(command);
    });
  }
}

/** The name under which a command takes turns with those of other clients. Undefined if it does not. */
function hotKeyOf(client: Client, command: Command, { keys, short }: SpanningCommand): string | undefined {
  const { caller, database, protocol, user } = client;
  const [key] = keys;
  if (key === undefined || short !== undefined || command.isRead || caller.receipts !== undefined)
    return undefined;
  return mayShare(client, command) ? `${database} ${protocol} ${user.name} ${key.userKey}` : undefined;
}

function sharedAnswerOf(answer: Answer, commands: number): SharedAnswer {
  if (answer === "unknown" || answer === "leaderless" || answer === "contended") return answer;
  // The reply of EXEC is an array, unless it has failed.
  if (typeof answer !== "object" || !("kind" in answer) || answer.reply[0] !== ASTERISK) return "alone";
  const { reply } = answer;
  const counter = new ReplyCounter();
  let at = reply.indexOf("\n") + 1;
  return Array.from({ length: commands }, () => {
    const start = at;
    at = counter.next(reply, start);
    return reply.subarray(start, at);
  });
}
