// A client command that travels alone: EXEC, WATCH, and commands that may wait for long. Builds the request, and turns the
// outcome into the client's reply and the new state of its transaction. pipeline.ts sends all others.
//
// The client's own node decides everything that it can decide alone, such as permissions and the queue of MULTI. The
// leader does not decide it again.
import { roomFor } from "../../../resp/index";
import { waitOfReply } from "../blocking/key-wait";
import type { RemoteWait } from "../blocking/key-wait";
import type { Command } from "../table/context";
import { answersAlone } from "../commands/transactions/transactions";
import { ERR_FORWARD_CHANGES_CLIENT, ERR_LEADER_LOST, ERR_NOT_PROPOSED } from "../dispatch-errors";
import { encodeArguments } from "./command-forwarder";
import { mayShareRun } from "./shared/run-sharer";
import { keysOf } from "./spanning-command";
import type { CommandForwarder } from "./command-forwarder";
import type { ForwardOutcome, WatchedState } from "../../../dispatch/index";
import type { ClientContext } from "../connection/client-context";

const PLUS = 0x2b;

export class ForwardedCommand {
  private readonly to: number;
  private readonly isExec: boolean;
  private readonly isWatch: boolean;
  private outcome: ForwardOutcome | undefined;

  constructor(
    private readonly connection: ClientContext,
    private readonly command: Command,
    private readonly forwarder: CommandForwarder,
    to: number,
  ) {
    this.to = to;
    this.isExec = command.spec.name === "exec";
    this.isWatch = command.spec.name === "watch";
  }

  /** Answers the command if this node can do that alone. Returns false if the command must be sent. */
  answeredHere(): boolean {
    const { connection, isExec, isWatch } = this;
    const { reply, transaction } = connection;
    if (!isExec && !isWatch) return false;
    if (answersAlone(connection, isExec)) return true;
    if (transaction.hasLostWatch(this.to)) {
      // The keys are not watched any more, which counts as a change.
      if (isWatch) {
        transaction.loseWatch();
        reply.ok();
      } else {
        transaction.discard();
        reply.nullArray();
      }
      return true;
    }
    if (isExec && transaction.needsOwnNode) {
      transaction.discard();
      reply.error(ERR_FORWARD_CHANGES_CLIENT);
      return true;
    }
    return false;
  }

  /** Sends the command. `arrived` is called on a later turn; `answer` then writes the reply. */
  send(arrived: () => void): void {
    const { connection, to } = this;
    const { transaction } = connection;
    const outgoing = {
      watched: this.watchedState,
      queued: this.isExec ? transaction.queued.map(({ args }) => args) : undefined,
      command: encodeArguments(connection.args),
      count: 1,
    };
    const done = (outcome: ForwardOutcome): void => {
      this.outcome = outcome;
      arrived();
    };
    if (this.mayShare()) this.forwarder.share(to, connection.site, connection, outgoing, false, done);
    else this.forwarder.send(to, connection.site, connection, outgoing, done);
  }

  private mayShare(): boolean {
    const { hasWatched, queued } = this.connection.transaction;
    if (!this.isExec || hasWatched) return false;
    const bytes = queued.reduce((sum, { args }) => sum + roomFor(args), 0);
    const commands = queued.map(({ command }) => command);
    return mayShareRun(this.connection, this.forwarder.nodes.level, commands, bytes, true);
  }

  private get watchedState(): WatchedState {
    if (!this.isExec && !this.isWatch) return "any";
    return this.connection.transaction.watchedAt === this.to ? "kept" : "dropped";
  }

  /** Why the command has certainly not run. */
  get refusal(): Extract<ForwardOutcome, { kind: "notRun" }>["reason"] | undefined {
    return this.outcome?.kind === "notRun" ? this.outcome.reason : undefined;
  }

  /** The entry of a change of users or settings, if the reply comes from a receipt. Only such an answer has an index. Otherwise 0. */
  get unannouncedIndex(): number {
    const { command, connection, isExec, outcome } = this;
    if (outcome?.kind !== "done" || outcome.index === 0) return 0;
    const commands = isExec ? connection.transaction.queued.map((each) => each.command) : [command];
    return commands.some((each) => each.changesFirstGroup) ? outcome.index : 0;
  }

  /** Set if the command has found no data and has to wait. A script may return the same error, but it never waits. */
  get wait(): RemoteWait | undefined {
    const { command, outcome } = this;
    return command.mayBlock && outcome?.kind === "done" ? waitOfReply(outcome.value.reply) : undefined;
  }

  answer(): void {
    const { connection, outcome, isExec, isWatch } = this;
    const { reply, transaction } = connection;
    if (outcome?.kind === "done") {
      const { database, reply: bytes } = outcome.value;
      reply.bytesFrom(bytes, 0, bytes.length);
      if (isExec) connection.database = database;
      if (isWatch && bytes[0] === PLUS)
        transaction.watchElsewhere(this.to, connection.site.group, keysOf(connection, this.command));
    } else if (this.refusal === "stateLost" && isExec) {
      reply.nullArray();
    } else if (this.refusal === "stateLost" && isWatch) {
      transaction.loseWatch();
      reply.ok();
    } else {
      reply.error(outcome?.kind === "unknown" ? ERR_LEADER_LOST : ERR_NOT_PROPOSED);
    }
    if (isExec) transaction.discard();
  }
}
