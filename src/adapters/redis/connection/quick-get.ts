// Runs the GETs of one connection as quick reads (forwarding/quick-reads/), where that pays.
//
// Later commands of the client must wait for such a GET, because it may be declined and run again. So it is only for clients that wait for
// each reply anyway.
import { Level } from "../../../base/index";
import { MAX_KEY_BYTES } from "../forwarding/quick-reads/messages";
import type { AnswerReader } from "../forwarding/quick-reads/messages";
import type { QuickReads } from "../forwarding/quick-reads/quick-reads";
import type { Command } from "../table/context";
import type { ExecutingClient } from "./executing-client";

/** After a GET that was declined or had commands behind it, this many are forwarded as usual. */
const USUAL_GETS = 32;

/** The execution of the connection's commands. */
export interface GetExecution {
  readonly startedMs: number;
  suspend(wait: (resume: () => void) => void, again: () => void): void;
  runAgain(command: Command): void;
  answeredElsewhere(command: Command): void;
}

export class QuickGet {
  private usualGets = 0;
  private to = 0;
  private resume: (() => void) | undefined;
  private found: ReturnType<AnswerReader["next"]> = "declined";
  /** The answer, and the place of the value in it. */
  private bytes: Buffer | undefined;
  private start = 0;
  private end = 0;

  constructor(
    private readonly connection: ExecutingClient,
    private readonly execution: GetExecution,
    private readonly reads: QuickReads,
    private readonly get: Command,
  ) {}

  /** Asks node `to` for the key of the present command. Returns false if the command must be forwarded as usual. */
  run(to: number): boolean {
    const { args, parser, replies, server, trace, tracking, user } = this.connection;
    if (parser.pendingBytes > 0) this.usualGets = USUAL_GETS;
    if (this.usualGets > 0) {
      this.usualGets--;
      return false;
    }
    // A question says nothing about its clients.
    const isPlain = user.allowsAll && tracking === undefined && trace === undefined;
    const isShort = args.end(1) - args.start(1) <= MAX_KEY_BYTES;
    if (!isPlain || !isShort || !replies.isUngated || !server.level.understands(Level.quickReads))
      return false;
    this.to = to;
    this.execution.suspend(this.ask, this.reply);
    return true;
  }

  private readonly ask = (resume: () => void): void => {
    const { args, database } = this.connection;
    this.resume = resume;
    this.reads.read(this.to, database, args, this.answered);
  };

  private readonly answered = (answer: AnswerReader): void => {
    this.found = answer.next();
    this.bytes = answer.bytes;
    this.start = answer.start;
    this.end = answer.end;
    this.resume!();
  };

  private readonly reply = (): void => {
    const { bytes, connection, execution, found, get } = this;
    const { parser, replies, reply, server } = connection;
    this.bytes = undefined;
    if (found === "declined" || parser.pendingBytes > 0) this.usualGets = USUAL_GETS;
    if (found === "declined") return execution.runAgain(get);
    if (found === "absent") reply.null();
    else reply.bulkFrom(bytes!, this.start, this.end);
    const elapsedUs = (server.clock.monotonicMs() - execution.startedMs) * 1000;
    server.accounting.forwarded(connection, get, replies.replyAt, elapsedUs);
    execution.answeredElsewhere(get);
  };
}
