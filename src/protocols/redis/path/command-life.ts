// The two things that every layer does with a client's current command: it lets the command wait, or ends it with a reply.
import { assert, waiting } from "../../../base/primitives/index";
import { answersAlone } from "../commands/transactions/transactions";
import { ERR_FORWARD_CHANGES_CLIENT, ERR_NOT_PROPOSED } from "../dispatch-errors";
import type { Command } from "../table/command";
import type { Client } from "./client";
import { WAITS } from "./client-state";
import type { Wait } from "./client-state";

export class CommandLife {
  /** The current command has waited, so its time is measured alone. */
  isResumed = false;
  /** When its bytes arrived; monotonic. */
  startedMs = 0;

  constructor(private readonly client: Client) {}

  /** Runs no further command of the client until `start` calls its argument. Then continues with `again`, unless the client has left. */
  wait(phase: Wait, start: (resume: () => void) => void, again: () => void): void {
    const { client, startedMs } = this;
    this.enter(phase);
    const goOn = (): void => {
      // The command must not overtake earlier ones that run again.
      if (client.recovery !== undefined && !client.isClosed)
        return client.recovery.waitFor(1, { released: goOn, lost: goOn });
      client.phase = "ready";
      if (!client.isClosed) this.resume(startedMs, again);
    };
    const span = WAITS[phase];
    start(span === undefined ? goOn : waiting(client.trace?.span, span, goOn));
  }

  /** Like `wait`, for a command that runs meanwhile, and may end within this call. `finished` gets the sequence that its reply waits for. */
  runLong(start: (done: (sequence: number) => void) => void, finished: (sequence: number) => void): void {
    const { client, startedMs } = this;
    this.enter("long");
    let isInside = true;
    start((sequence) => {
      assert(client.phase === "long", "a command is done once");
      client.phase = "ready";
      client.cancel = undefined;
      if (client.isClosed) client.reply.discard();
      else if (isInside) finished(sequence);
      else this.resume(startedMs, () => finished(sequence));
    });
    isInside = false;
  }

  private enter(phase: Wait): void {
    const { client } = this;
    client.phase = phase;
    client.server.accounting.settle(client);
  }

  private resume(startedMs: number, step: () => void): void {
    this.startedMs = startedMs;
    this.isResumed = true;
    this.client.momentIsRead = false;
    this.client.resume(step);
  }

  /** The reply is written. It waits for batch `sequence`, or for nothing if that is 0. */
  answered(command: Command, sequence: number, changesClient = false): void {
    const { client } = this;
    const goesOn = client.parser.pendingBytes > 0 && !this.isResumed;
    client.server.accounting.answered(client, command, client.replies.replyAt, goesOn);
    this.replied(command, sequence, changesClient);
  }

  /** The reply of another node is written, or one that needed no evaluation. */
  answeredAfter(command: Command, elapsedUs: number): void {
    const { reply, replies, server } = this.client;
    server.accounting.forwarded(reply, command, replies.replyAt, elapsedUs);
    this.replied(command, 0, false);
  }

  /** The reply is written, and the command is accounted for. */
  replied(command: Command, sequence = 0, changesClient = false): void {
    const { client } = this;
    client.caller.replying(command);
    client.replies.answered(command, sequence, this.startedMs, changesClient);
    client.endWait?.();
    if (client.tracking !== undefined) client.server.tracking.end(client.tracking, command);
  }

  /** Answers an EXEC or WATCH that must not leave its client's node. `at`: the node that would run it alone. Otherwise returns false. */
  endsAtHome(command: Command, at?: number): boolean {
    const { client } = this;
    const { name } = command.spec;
    if (name !== "exec" && name !== "watch") return false;
    if (answersAlone(client, name === "exec")) this.answered(command, 0);
    else if (at !== undefined && client.transaction.hasLostWatch(at)) this.watchedKeysChanged(command);
    else if (name === "exec" && client.transaction.needsOwnNode)
      this.refuse(command, ERR_FORWARD_CHANGES_CLIENT);
    else return false;
    return true;
  }

  /** Answers an EXEC or WATCH after a watched key has changed, or is no longer watched. */
  watchedKeysChanged(command: Command): void {
    const { reply, transaction } = this.client;
    if (command.spec.name === "watch") {
      transaction.loseWatch();
      reply.ok();
    } else {
      transaction.discard();
      reply.nullArray();
    }
    this.answered(command, 0);
  }

  /** Like `refuse`, for a command that may have begun on this client. */
  failed(command: Command, error: string): void {
    // An EXEC may have changed the client already (SELECT). The client cannot know that, so it has to reconnect.
    if (command.spec.name === "exec" && this.client.transaction.changesClient) this.client.closeAfterReply();
    this.refuse(command, error);
  }

  /** Replies with an error instead of the command. If it is EXEC, the transaction is dropped, too. */
  refuse(command: Command, error: string): void {
    const { client } = this;
    if (command.spec.name === "exec") client.transaction.discard();
    if (error === ERR_NOT_PROPOSED) {
      client.replies.notRun();
      client.origin.refused?.();
    }
    client.reply.error(error);
    this.answered(command, 0);
  }
}
