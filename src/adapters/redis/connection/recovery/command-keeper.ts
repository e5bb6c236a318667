// Keeps a copy of each command that this node has evaluated as a leader, until its reply is sent. If its batch is lost with the leadership,
// the command runs again from this copy (recovery.ts). The copy lies at the gate of its reply.
import type { Command } from "../../table/context";
import type { ExecutingClient } from "../executing-client";
import type { KeptCommand } from "../replies/reply-gate";

/** A longer command is not kept. If it is lost, its client gets TRYAGAIN. */
const MAX_BYTES = 16 * 1024 * 1024;

export class CommandKeeper {
  /** The present EXEC, as it was before it ran. */
  exec: KeptCommand | undefined = undefined;

  constructor(private readonly client: ExecutingClient) {}

  /** A stand-in keeps nothing: its client's node does. */
  private get isOn(): boolean {
    return this.client.server.repeatsCommands && !this.client.isStandIn;
  }

  /** EXEC is about to run, which will empty its queue. */
  beforeExec(): void {
    const { hasWatched, isAborted, isOpen, mustRunOnce, queued } = this.client.transaction;
    const kept = this.isOn && isOpen && !isAborted && !mustRunOnce ? this.copy(false) : undefined;
    this.exec = kept && { ...kept, queued, hasWatched };
  }

  /** The reply of the present command is about to be complete, and waits for batch `sequence`. */
  ran(command: Command, sequence: number): void {
    const { replies } = this.client;
    const { name, function: definition } = command.spec;
    if ((sequence === 0 && replies.isUngated) || definition.kind !== "evaluated" || !this.isOn) return;
    replies.kept = name === "exec" ? this.exec : this.copy(command.mayBlock);
  }

  /** A published message waits for the client's last write, and is lost with it. So `answer` puts the reply at that write's gate. */
  published(answer: () => void): void {
    const { replies } = this.client;
    const { lastAwaited, source } = replies;
    if (lastAwaited !== undefined && this.isOn) {
      replies.source = lastAwaited.source;
      replies.kept = this.copy(false);
    }
    answer();
    replies.source = source;
  }

  private copy(mayBlock: boolean): KeptCommand | undefined {
    const { args, author, database, isRequest, protocol, site, user } = this.client;
    if (args.end(args.count - 1) - args.start(0) > MAX_BYTES) return undefined;
    return {
      args: args.detach(),
      queued: undefined,
      hasWatched: false,
      mayBlock,
      site,
      database,
      protocol,
      user,
      author,
      isRequest,
      start: 0,
      end: 0,
    };
  }
}
