// Runs a client's command that concerns several groups. It waits until the client's earlier commands are committed. Later ones wait until
// the transaction has ended, or run in the same one (routing/commands-ahead.ts). So may those of other clients (share.ts).
import { assert } from "../../../../base/primitives/index";
import type { Transaction, TransactionEnd } from "../../../../database/transactions/index";
import type { ForwardAnswer } from "../../../../database/dispatch/index";
import { waitOfReply } from "../../blocking/key-wait";
import {
  ERR_NOT_PROPOSED,
  ERR_TRANSACTION_CONTENDED,
  ERR_TRANSACTION_OUTCOME,
  ERR_TRANSACTION_TOO_LARGE,
} from "../../dispatch-errors";
import type { Routes } from "../execution/execution";
import { encodeArguments, preludeOf } from "../forwarding/command-forwarder";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { CommandLife } from "../command-life";
import type { DataWaits } from "../execution/data-waits";
import type { CommandAhead, CommandsAhead } from "../routing/commands-ahead";
import { afterEarlierCommands } from "../routing/earlier-commands";
import { keysOf } from "../routing/sites";
import { Share } from "./share";
import type { SharedAnswer } from "./share";
import { replyToShare } from "./shared-replies";
import { SpanningCommand } from "./spanning-command";
import { SpanningPop } from "./spanning-pop";
import { watchOverGroups } from "./spanning-watch";

type Failure = Exclude<TransactionEnd, "committed" | "waiting">;
type Answer = Extract<ForwardAnswer, { kind: "answered" }> | Failure | "refused" | "waiting";
type Ended = (end: TransactionEnd | "refused") => void;

const ERRORS: Record<Failure, string> = {
  unknown: ERR_TRANSACTION_OUTCOME,
  leaderless: ERR_NOT_PROPOSED,
  contended: ERR_TRANSACTION_CONTENDED,
  tooLarge: ERR_TRANSACTION_TOO_LARGE,
  declined: ERR_NOT_PROPOSED,
};

export class SpanningExecution {
  /** The transaction with which the present command has found no data. */
  private waiting: Transaction | undefined;
  private pop: SpanningPop | undefined;

  constructor(
    private readonly client: Client,
    private readonly life: CommandLife,
    private readonly waits: DataWaits,
    private readonly routes: Routes,
    private readonly ahead: CommandsAhead,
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

  private transact(command: Command): void {
    const { client, life, routes, waits } = this;
    if (command.mayBlock) {
      if (this.pop?.isOver !== false) this.pop = SpanningPop.of(client, life, waits, routes, command);
      if (this.pop?.run() === true) return;
    }
    const commands = this.ahead.sharedWith(command);
    if (commands === undefined) this.transactAlone(command);
    else this.share(commands);
  }

  /** Runs the current command and those behind it. The client's earlier ones must be committed. */
  share(commands: readonly CommandAhead[]): void {
    const { ahead, client, life } = this;
    const share = new Share(client, commands);
    ahead.take(commands);
    let answer: SharedAnswer;
    const start = (resume: () => void): void =>
      share.run((given) => {
        answer = given;
        resume();
      });
    life.wait("transaction", start, () => {
      if (answer !== "alone") return replyToShare(share, life, answer);
      ahead.runAlone(commands);
      if (commands.length === 1) return this.routes.again(commands[0]!.command);
      const encoded = commands.flatMap(({ args, queued }, at) => [
        preludeOf(at === 0 ? undefined : queued),
        encodeArguments(args),
      ]);
      client.repeat(Buffer.concat(encoded));
    });
  }

  private transactAlone(command: Command): void {
    const { client } = this;
    const spanning = new SpanningCommand(client, command);
    const earlier = this.waits.blocked === undefined ? undefined : this.waiting;
    let running: Transaction;
    const start = (ended: Ended): void => {
      running = client.server.coordinator!.run(spanning, ended, earlier);
      client.cancel = () => running.cancel();
    };
    this.suspend(spanning, start, (answer) => {
      // The command has found no data, but has had effects, such as creating a consumer. Only a run without effects can wait.
      const begun = command.mayBlock && typeof answer === "object" ? waitOfReply(answer.reply) : undefined;
      if (begun !== undefined) {
        this.waiting = earlier;
        this.waits.beginRunning(command, begun);
        return this.transactAlone(command);
      }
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
    const { database, reply, replies } = answer;
    if (replies === 0) return this.life.refuse(command, ERR_NOT_PROPOSED);
    client.reply.bytesFrom(reply, 0, reply.length);
    if (command.spec.name === "exec") {
      client.database = database;
      client.transaction.discard();
    }
    life.replied(command);
  }
}
