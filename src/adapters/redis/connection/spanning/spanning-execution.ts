// Runs a connection's command that concerns several groups. It waits until the client's earlier commands are committed. Later ones wait until
// the transaction has ended, or run in the same one (spanning-pipeline.ts). So may those of other clients (hot-keys.ts).
import { assert } from "../../../../base/index";
import { MAX_OPTIMISTIC_KEYS } from "../../../../transactions/index";
import type { AttemptEnd, Transaction } from "../../../../transactions/index";
import type { Evaluator } from "../../../../kv/index";
import type { ForwardAnswer } from "../../../../dispatch/index";
import { waitOfReply } from "../../blocking/key-wait";
import { answersAlone } from "../../commands/transactions/transactions";
import {
  ERR_FORWARD_CHANGES_CLIENT,
  ERR_NOT_PROPOSED,
  ERR_READ_ONLY_REPLICA,
  ERR_TRANSACTION_OUTCOME,
  ERR_TRANSACTION_TOO_LARGE,
} from "../../dispatch-errors";
import { encodeArguments } from "../../forwarding/command-forwarder";
import type { ShortCommand } from "../../forwarding/short-forms";
import { SpanningCommand, keysOf } from "../../forwarding/spanning-command";
import type { RequestRunner } from "../../forwarding/spanning-command";
import type { Command } from "../../table/context";
import type { CommandWaits } from "../command-waits";
import { afterEarlierCommands } from "../earlier-commands";
import type { ExecutingClient } from "../executing-client";
import type { SharedAnswer } from "./hot-keys";
import { readHere } from "./reads-here";
import { mayShare, repliesOf, takePipelined } from "./spanning-pipeline";
import type { PipelinedCommand } from "./spanning-pipeline";
import { watchOverGroups } from "./spanning-watch";

/** The execution of the connection's commands. */
interface SuspendableExecution {
  readonly waits: CommandWaits;
  readonly startedMs: number;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  answered(command: Command, sequence: number): void;
  answeredElsewhere(command: Command): void;
}

type Failure = Exclude<AttemptEnd["kind"], "committed" | "refused" | "waiting">;
type Answer = Extract<ForwardAnswer, { kind: "answered" }> | ShortCommand | Failure | "refused" | "waiting";
type Ended = (end: AttemptEnd["kind"]) => void;

const ERRORS: Record<Failure, string> = {
  unknown: ERR_TRANSACTION_OUTCOME,
  leaderless: ERR_NOT_PROPOSED,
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
    private readonly connection: ExecutingClient,
    private readonly execution: SuspendableExecution,
  ) {}

  run(command: Command): void {
    const { connection, execution } = this;
    const { replies, transaction } = connection;
    // Otherwise others could see the effects of this command, but not yet those of an earlier one.
    if (replies.firstAwaited !== undefined) {
      return execution.suspend(
        (resume) => afterEarlierCommands(connection, resume),
        () => this.run(command),
      );
    }
    const isExec = command.spec.name === "exec";
    const isWatch = command.spec.name === "watch";
    if ((isExec || isWatch) && answersAlone(connection, isExec)) return execution.answered(command, 0);
    if (isExec && transaction.needsOwnNode) return this.refuse(command, ERR_FORWARD_CHANGES_CLIENT);
    if (isWatch) this.watch(command);
    else if (isExec && transaction.hasWatched) this.execWatched(command);
    else this.transact(command);
  }

  /** Runs pipelined commands, each of one group, as one transaction. Calls `wasCostly` if they would have done better one after another. */
  runTogether(commands: readonly PipelinedCommand[], wasCostly: () => void): void {
    const { connection, execution } = this;
    if (connection.replies.firstAwaited !== undefined) {
      return execution.suspend(
        (resume) => afterEarlierCommands(connection, resume),
        () => this.runTogether(commands, wasCostly),
      );
    }
    this.transactTogether(commands, wasCostly);
  }

  private transact(command: Command): void {
    const { connection } = this;
    const spanning = this.newSpanning(command);
    if (command.isRead && spanning.short !== undefined && readHere(connection, spanning.keys, spanning.short))
      return this.reply(command, spanning.short);
    const isAlone = this.mustRunAlone();
    const together = isAlone ? [] : takePipelined(connection, command);
    const hotKey = isAlone ? undefined : hotKeyOf(connection, command, spanning);
    if (hotKey !== undefined) {
      this.leaveKey = connection.server.hotKeys.claim(hotKey);
      if (this.leaveKey === undefined)
        return this.share(
          hotKey,
          together.length > 0 ? together : [{ command, args: connection.args.copyOut() }],
        );
    }
    if (together.length > 0) return this.transactTogether(together);
    const { keys, short } = spanning;
    if (command.isRead && short !== undefined && keys.length <= MAX_OPTIMISTIC_KEYS)
      this.readOptimistically(command, spanning, short);
    else if (spanning.sharesTransaction) this.writeBlindly(spanning, (answer) => this.reply(command, answer));
    else this.transactAlone(command, spanning);
  }

  private writeBlindly(spanning: SpanningCommand, answered: (answer: Answer) => void): void {
    const { connection } = this;
    const { blindWrites } = connection.server.coordinator!;
    const start = (ended: Ended): void => {
      connection.cancel = blindWrites.run(spanning, ended);
    };
    this.suspend(spanning, start, answered);
  }

  private readOptimistically(command: Command, spanning: SpanningCommand, short: ShortCommand): void {
    let isRead = false;
    this.execution.suspend(
      (resume) =>
        this.connection.server.coordinator!.optimisticReads.read(spanning.keys, (headers) => {
          isRead = headers !== undefined && short.effectsOf(headers) !== undefined;
          resume();
        }),
      () => (isRead ? this.reply(command, short) : this.transactAlone(command, spanning)),
    );
  }

  private transactAlone(command: Command, spanning: SpanningCommand): void {
    const { execution } = this;
    const earlier = execution.waits.blocked === undefined ? undefined : this.waiting;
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
        return this.transactAlone(command, this.newSpanning(command));
      if (answer !== "waiting") return this.reply(command, answer);
      const { wait } = spanning;
      spanning.drop();
      this.waiting = running;
      execution.waits.beginElsewhere(command, wait!, (answered) => {
        running.awaitData(answered);
        return () => running.close();
      });
      // The time of the command is over.
      if (execution.waits.blocked === undefined) running.close();
    });
  }

  private start(spanning: SpanningCommand, ended: Ended, earlier?: Transaction): Transaction {
    const { connection } = this;
    const running = connection.server.coordinator!.run(spanning, ended, earlier);
    connection.cancel = () => running.cancel();
    return running;
  }

  /** Whether the present command has failed in a transaction with others. */
  private mustRunAlone(): boolean {
    if (this.commandsToRunAlone === 0) return false;
    this.commandsToRunAlone--;
    return true;
  }

  private transactTogether(commands: readonly PipelinedCommand[], wasCostly?: () => void): void {
    const spanning = this.newSpanning(commands[0]!.command, commands);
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
    const { connection, execution } = this;
    const { accounting, clock } = connection.server;
    const elapsedUs = ((clock.monotonicMs() - execution.startedMs) * 1000) / commands.length;
    for (const { command, args } of commands) {
      short.reply(connection.reply);
      accounting.watcher?.ran(command, args, connection.database);
      accounting.forwarded(connection.reply, command, connection.replies.replyAt, elapsedUs);
      execution.answeredElsewhere(command);
    }
  }

  private share(hotKey: string, commands: readonly PipelinedCommand[]): void {
    const { connection, execution } = this;
    const { coordinator, hotKeys } = connection.server;
    const run = (all: readonly PipelinedCommand[], done: (answer: SharedAnswer) => void): void => {
      const spanning = this.newSpanning(all[0]!.command, all);
      coordinator!.run(spanning, (end) =>
        done(sharedAnswerOf(end === "committed" ? spanning.takeReply() : end, all.length)),
      );
    };
    let answer: SharedAnswer;
    const wait = (resume: () => void): void => {
      const answered = (given: SharedAnswer): void => {
        answer = given;
        connection.cancel = undefined;
        resume();
      };
      connection.cancel = hotKeys.wait(hotKey, { commands, run, answered });
    };
    execution.suspend(wait, () => this.replyToAll(commands, answer));
  }

  private watch(command: Command): void {
    const { connection, execution } = this;
    execution.suspend(
      (resume) => watchOverGroups(connection, keysOf(connection, command), () => resume()),
      () => {
        connection.reply.ok();
        execution.answered(command, 0);
      },
    );
  }

  /** EXEC runs only if no watched key has changed. */
  private execWatched(command: Command): void {
    const spanning = this.newSpanning(command);
    const start = (ended: Ended): void =>
      watchOverGroups(this.connection, [], (watched) => {
        if (watched.hasChanged) ended("refused");
        else watched.run(spanning, ({ kind }) => ended(kind));
      });
    this.suspend(spanning, start, (answer) => this.reply(command, answer));
  }

  private newSpanning(command: Command, together?: readonly PipelinedCommand[]): SpanningCommand {
    const { connection } = this;
    const newStandIn = (evaluator: Evaluator): RequestRunner =>
      connection.server.standInOn(evaluator, connection.id);
    return new SpanningCommand(connection, command, newStandIn, together);
  }

  /** Runs no further command of the client until the transaction has ended. Then calls `answered`, unless the client has left. */
  private suspend(
    spanning: SpanningCommand,
    start: (ended: Ended) => void,
    answered: (answer: Answer) => void,
  ): void {
    const { connection, execution } = this;
    let answer: Answer;
    execution.suspend(
      (resume) =>
        start((end) => {
          // The stand-in must end, even if the client has left.
          answer = end === "committed" ? spanning.takeReply() : end;
          connection.cancel = undefined;
          this.leaveKey?.();
          this.leaveKey = undefined;
          resume();
        }),
      () => answered(answer),
    );
  }

  private reply(command: Command, answer: Answer): void {
    const { connection, execution } = this;
    if (typeof answer === "string") {
      assert(answer !== "waiting", "only a blocking command waits");
      if (answer === "leaderless" && execution.waits.outlastsElection(command)) return;
      if (answer === "refused") this.replyUnchanged(command);
      else this.refuse(command, ERRORS[answer]);
      return;
    }
    if (!("kind" in answer)) {
      answer.reply(connection.reply);
      connection.server.accounting.watcher?.ran(command, connection.args, connection.database);
      return execution.answered(command, 0);
    }
    const { database, reply, replies } = answer;
    if (replies === 0) return this.refuse(command, ERR_NOT_PROPOSED);
    connection.reply.bytesFrom(reply, 0, reply.length);
    if (command.spec.name === "exec") {
      connection.database = database;
      connection.transaction.discard();
    }
    execution.answeredElsewhere(command);
  }

  private replyToAll(commands: readonly PipelinedCommand[], answer: SharedAnswer): void {
    const { connection, execution } = this;
    const { reply } = connection;
    if (answer === "unknown" || answer === "leaderless") {
      for (const { command } of commands) this.refuse(command, ERRORS[answer]);
      return;
    }
    if (answer === "alone") {
      // Together, they read or write too much, or one of them cannot run at all.
      this.commandsToRunAlone = commands.length;
      connection.server.statistics.commandsTotal -= commands.length;
      return connection.repeat(Buffer.concat(commands.map(({ args }) => encodeArguments(args))));
    }
    commands.forEach(({ command }, at) => {
      reply.bytesFrom(answer[at]!, 0, answer[at]!.length);
      execution.answeredElsewhere(command);
    });
  }

  /** A watched key has changed, so EXEC has done nothing. */
  private replyUnchanged(command: Command): void {
    const { connection, execution } = this;
    connection.transaction.discard();
    connection.reply.nullArray();
    execution.answered(command, 0);
  }

  private refuse(command: Command, error: string): void {
    const { connection, execution } = this;
    if (command.spec.name === "exec") connection.transaction.discard();
    if (connection.isStandIn && error === ERR_NOT_PROPOSED) {
      // The client's node will send the command again. Nothing behind it may run before.
      connection.closeAfterReply();
      connection.replies.notRun();
    }
    connection.reply.error(error);
    execution.answered(command, 0);
  }
}

/** The name under which a command takes turns with those of other clients. Undefined if it does not. */
function hotKeyOf(
  connection: ExecutingClient,
  command: Command,
  { keys, short }: SpanningCommand,
): string | undefined {
  const { database, isRequest, isStandIn, protocol, user } = connection;
  const [key] = keys;
  if (key === undefined || short !== undefined || command.isRead || isStandIn || isRequest) return undefined;
  return mayShare(connection, command) ? `${database} ${protocol} ${user.name} ${key.userKey}` : undefined;
}

function sharedAnswerOf(answer: Answer, commands: number): SharedAnswer {
  if (answer === "unknown" || answer === "leaderless") return answer;
  return (
    (typeof answer === "object" && "kind" in answer ? repliesOf(answer, commands) : undefined) ?? "alone"
  );
}
