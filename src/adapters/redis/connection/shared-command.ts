// Sends a command of one connection in a shared request (forwarding/shared/), where that pays.
//
// Later commands of the client must wait for it, because it may be declined and run again. So it is only for clients that wait for each reply anyway.
import { Level } from "../../../base/index";
import { ERR_LEADER_LOST } from "../dispatch-errors";
import type { SharedRequests, Sharer } from "../forwarding/shared/shared-requests";
import type { Command } from "../table/context";
import type { ExecutingClient } from "./executing-client";

/** After a command that was declined or had others behind it, this many are forwarded as usual. */
const USUAL_COMMANDS = 32;
/** A longer command would delay those of other clients, and gains little. */
const MAX_COMMAND_BYTES = 20 * 1024;
const LOST_REPLY = Buffer.from(`-${ERR_LEADER_LOST}\r\n`, "latin1");

/** The execution of the connection's commands. */
export interface SharingExecution {
  readonly startedMs: number;
  readonly current: Command | undefined;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  runAgain(command: Command): void;
  answeredElsewhere(command: Command): void;
}

export class SharedCommand implements Sharer {
  private usualCommands = 0;
  private resume: (() => void) | undefined;
  /** The answer, and the place of the reply in it. undefined if the command has not run. */
  private answer: Buffer | undefined;
  private start = 0;
  private end = 0;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: SharingExecution,
    private readonly requests: SharedRequests,
  ) {}

  /** Sends the present command to node `to`. Returns false if it must be forwarded as usual. */
  run(command: Command, to: number): boolean {
    const { connection } = this;
    const { args, placement, replies, server, site, trace, tracking } = connection;
    if (connection.hasCommandsAhead) this.usualCommands = USUAL_COMMANDS;
    if (this.usualCommands > 0) {
      this.usualCommands--;
      return false;
    }
    // A shared request says nothing about its clients. This node has checked their rights.
    if (tracking !== undefined || trace !== undefined || connection.author !== undefined) return false;
    const isShort = args.end(args.count - 1) - args.start(0) <= MAX_COMMAND_BYTES;
    if (!isShort || !replies.isUngated || server.level.current < Level.sharedRequests) return false;
    // A connection keeps its site while there is only one group.
    this.requests.add(to, command.isRead ? undefined : (placement.only ?? site), connection, this);
    this.execution.suspend(this.wait, this.reply);
    return true;
  }

  replied(answer: Buffer, start: number, end: number): void {
    this.answer = answer;
    this.start = start;
    this.end = end;
    this.resume!();
  }

  failed(outcome: "notRun" | "unknown"): void {
    if (outcome === "unknown") this.replied(LOST_REPLY, 0, LOST_REPLY.length);
    else this.resume!();
  }

  private readonly wait = (resume: () => void): void => {
    this.resume = resume;
  };

  private readonly reply = (): void => {
    const { answer, connection, execution } = this;
    const { replies, reply, server } = connection;
    const command = execution.current!;
    this.answer = undefined;
    if (answer === undefined || connection.hasCommandsAhead) this.usualCommands = USUAL_COMMANDS;
    if (answer === undefined) return execution.runAgain(command);
    reply.bytesFrom(answer, this.start, this.end);
    const elapsedUs = (server.clock.monotonicMs() - execution.startedMs) * 1000;
    server.accounting.forwarded(connection, command, replies.replyAt, elapsedUs);
    execution.answeredElsewhere(command);
  };
}
