// Keeps a copy of each command that this node has evaluated as a leader, until its reply is sent. If its batch is lost with the leadership,
// the command runs again from this copy (recovery.ts). The copy lies at the gate of its reply.
import type { Arguments } from "../../../../formats/resp/index";
import type { Command } from "../../table/context";
import type { Client } from "../client";
import type { KeptCommand } from "../replies/reply-gate";

/** A longer command is not kept. If it is lost, its client gets TRYAGAIN. */
const MAX_BYTES = 16 * 1024 * 1024;

export function isTooLongToKeep(args: Arguments): boolean {
  return args.end(args.count - 1) - args.start(0) > MAX_BYTES;
}

/** Whether a second run could not replace the first one. An XREAD that waits keeps the ids for which `$` and `+` have stood. */
export function mustRunOnce({ spec: { name } }: Command, { args, transaction }: Client): boolean {
  if (name !== "xread") return name === "exec" && transaction.mustRunOnce;
  for (let at = 1; at < args.count; at++)
    if (args.end(at) - args.start(at) === 1 && "$+".includes(args.string(at))) return true;
  return false;
}

export class CommandKeeper {
  /** The current EXEC, as it was before it ran. */
  private exec: KeptCommand | undefined = undefined;

  constructor(private readonly client: Client) {}

  /** Call this for each command while MULTI is open. EXEC will empty the queue. */
  beforeExec(command: Command): void {
    if (command.spec.name !== "exec") return;
    const { hasWatched, isAborted, queued } = this.client.transaction;
    const kept = isAborted || mustRunOnce(command, this.client) ? undefined : this.copy(false);
    this.exec = kept && { ...kept, queued, hasWatched };
  }

  forgetExec(): void {
    this.exec = undefined;
  }

  /** The reply of the current command is about to be complete, and waits for batch `sequence`. */
  keep(command: Command, sequence: number): void {
    const { replies, server, site } = this.client;
    const { name, function: definition } = command.spec;
    if ((sequence === 0 && replies.isUngated) || !server.repeatsCommands) return;
    if (definition.kind === "evaluated") {
      replies.kept = name === "exec" ? this.exec && { ...this.exec, site } : this.copy(command.mayBlock);
    } else if (command.publishes && replies.lastAwaited !== undefined) {
      replies.source = replies.lastAwaited.source;
      replies.kept = this.copy(false);
    }
  }

  private copy(mayBlock: boolean): KeptCommand | undefined {
    const { args, author, database, seesAllShards, protocol, site, user } = this.client;
    if (isTooLongToKeep(args)) return undefined;
    return {
      args: args.detach(),
      queued: undefined,
      hasWatched: false,
      mayBlock,
      hasWaited: this.client.isWaitCertain,
      site,
      database,
      protocol,
      user,
      author,
      seesAllShards,
      start: 0,
      end: 0,
    };
  }
}
