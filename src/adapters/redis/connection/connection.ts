// One client connection. It parses requests and runs them in order. command-execution.ts runs a single command, and
// reply-stream.ts holds each reply back until it is true.
//
// input-pace.ts and replies/output-pace.ts bound its memory: they say when it stops reading its socket, and when its commands wait.
import type { SeededRandom } from "../../../base/index";
import { laterOf } from "../../../kv/index";
import type {
  Announcement,
  AwaitedBatch,
  Evaluator,
  Placement,
  Reader,
  Session,
  Site,
  Steps,
} from "../../../kv/index";
import { CommandParser, ParseStatus } from "../../../resp/index";
import type { Arguments, OutputBlockPool, ReplyWriter } from "../../../resp/index";
import type { User } from "../../../access/index";
import { CommandRuns } from "../accounting/command-runs";
import { ClientState } from "./client-state";
import { CommandExecution } from "./command-execution";
import { CommandIntake } from "./command-intake";
import type { IntakeClient } from "./command-intake";
import type { ConnectionServer } from "./executing-client";
import { InputPace } from "./input-pace";
import type { ReplyLog } from "../forwarding/reply-log";
import type { Command, CommandContext, ScriptLimits } from "../table/context";
import { Recovery } from "./recovery/recovery";
import type { Loss } from "./replies/lost-replies";
import { OutputPace } from "./replies/output-pace";
import { ReplyStream } from "./replies/reply-stream";
import type { ClientSocket, SocketHandler } from "../sockets/socket-layer";
import { QuietCommand } from "./quiet-command";
import { TracedIntake } from "./traced-intake";
import { TransactionState } from "./transaction-state";
import { runInner } from "./inner-steps";
import { lineOf } from "../clients/client-listing";
import { refusalInScript } from "../scripting/script-refusal";

/** If more of a value is expected, the socket is told its size, so that it can read the value in one piece. */
const LARGE_VALUE_BYTES = 64 * 1024;

export class Connection extends ClientState implements SocketHandler, IntakeClient {
  readonly connection: Connection = this;
  readonly parser: CommandParser;
  /** The parser of the next command: `parser`, or one with commands that are repeated. */
  private input: CommandParser;
  /** The parsers that continue when `input` has no more commands. */
  private readonly laterInputs: CommandParser[] = [];
  readonly replies: ReplyStream;
  readonly reply: ReplyWriter;
  readonly createdAtMs: number;
  /** The words of the present command: the parser's last command, or a queued one during EXEC. */
  args: Arguments;
  /** The group that runs the present command. */
  site: Site;
  /** That group's evaluator, if this node has one. */
  evaluator: Evaluator;
  session: Session;
  reader: Reader;
  /** When bytes were last received or sent; monotonic. */
  lastInteractionMs: number;
  user: User;
  /** The client has logged in, or has connected when that was not necessary. */
  authenticated: boolean;
  /** MULTI's queue and WATCH's keys. */
  readonly transaction: TransactionState<CommandContext>;
  readonly execution: CommandExecution;
  /** Only for the stand-in of another node's client. */
  replyLog: ReplyLog | undefined = undefined;
  /** Set while the outcome of earlier commands is in doubt. */
  recovery: Recovery | undefined = undefined;
  /** Created when the first command on data is forwarded. */
  private quiet: QuietCommand | undefined = undefined;
  private readonly intake: CommandIntake;
  private readonly pace = new OutputPace(this);
  private readonly reading = new InputPace(this, this.pace);
  /** Short commands that were answered but not timed yet. They share the time that all of them took. */
  readonly timedTogether = new CommandRuns();
  private running = false;
  private closing = false;
  /** After the next command that arrives later than this, the connection ends. */
  private leavesAfterMs = Number.POSITIVE_INFINITY;
  private endSent = false;
  isClosed = false;

  constructor(
    readonly server: ConnectionServer,
    readonly id: number,
    readonly socket: ClientSocket,
    pool: OutputBlockPool,
    readonly placement: Placement = server.placement,
  ) {
    super();
    const { clock, statistics } = server;
    this.site = placement.all[0]!;
    const evaluator = this.site.evaluator ?? server.evaluator;
    this.evaluator = evaluator;
    this.input = new CommandParser(server.parserLimits);
    this.parser = this.input;
    this.args = this.parser.args;
    const stream = {
      clock,
      pool,
      socket,
      statistics,
      roomMade: () => this.roomMade(),
      brokenOff: () => this.cutOff(),
      hasSeveralGroups: () => placement.only === undefined,
      stateLost: () => this.closeAfterReply(),
      recovers: (loss: Loss) => this.recovers(loss),
      lost: (error: string) => server.accounting.lost(error),
    };
    this.replies = new ReplyStream(stream, evaluator);
    this.reply = this.replies.writer;
    this.reader = evaluator.session;
    this.session = evaluator.session;
    this.transaction = new TransactionState();
    this.execution = new CommandExecution(this);
    this.intake =
      server.tracer === undefined ? new CommandIntake(this) : new TracedIntake(this, server.tracer);
    this.createdAtMs = clock.wallMs();
    this.lastInteractionMs = clock.monotonicMs();
    const { users } = server.access;
    this.user = users.defaultUser;
    this.authenticated = users.areOptional;
  }

  get random(): SeededRandom {
    return this.execution.evaluation.random;
  }

  get protocol(): 2 | 3 {
    return this.reply.protocol;
  }

  sendsDirectly(parts: readonly Buffer[]): boolean {
    // Within EXEC or a script, the reply is not the client's yet. The replies to a pipeline leave together.
    const isAlone = this.lastCommand === "get" && this.parser.pendingBytes === 0;
    const isTrue = this.evaluator.session.observedSequence <= this.evaluator.releasedSequence;
    return isAlone && isTrue && this.replies.sendBorrowed(parts);
  }

  get listing(): string {
    return lineOf(this);
  }

  get mustAuthenticate(): boolean {
    return !this.authenticated && !this.server.access.users.areOptional;
  }

  get isClosing(): boolean {
    return this.closing;
  }

  /** A command is running, waits for its commit, or was sent to the leader. */
  get isBusy(): boolean {
    return this.isWaiting || !this.replies.isUngated || this.execution.pipeline?.isEmpty === false;
  }

  /** The present command has not ended, so no later one may run. */
  get isWaiting(): boolean {
    return this.execution.isSuspended || this.quiet?.command !== undefined;
  }

  get isRepeating(): boolean {
    return this.input !== this.parser;
  }

  get isQuiet(): boolean {
    const { execution, parser, replies, transaction } = this;
    if (execution.isSuspended || execution.pipeline?.isEmpty === false || this.recovery !== undefined)
      return false;
    if (this.isRepeating || parser.pendingBytes > 0 || this.reply.length > 0 || this.reading.isPaused)
      return false;
    if (transaction.isOpen || transaction.hasWatched || !replies.mode.isOn || this.acceptsStaleReads)
      return false;
    const staysOpen = !this.inputEnded && this.leavesAfterMs === Number.POSITIVE_INFINITY;
    return staysOpen && this.authenticated && !this.isRequest && this.server.tracer === undefined;
  }

  get isReading(): boolean {
    return !this.reading.isPaused;
  }

  /** Runs no further command. Replies that are written are still sent, then the connection ends. */
  closeAfterReply(): void {
    this.closing = true;
  }

  /**
   * Ends the connection behind the next reply, when the client has no transaction open and no other command has begun to
   * arrive.
   */
  leave(): void {
    if (this.execution.waits.cancel()) return this.finishAndClose();
    this.leavesAfterMs = this.isBusy ? 0 : this.server.clock.monotonicMs();
    this.quiet?.review();
  }

  private get mayLeave(): boolean {
    if (this.lastInteractionMs <= this.leavesAfterMs) return false;
    return !this.transaction.isOpen && this.parser.pendingBytes === 0;
  }

  /** `closeAfterReply` for callers outside this connection's commands. A command under way still gets its reply. */
  finishAndClose(): void {
    this.closing = true;
    this.execution.waits.cancel();
    this.recovery?.cancel();
    if (!this.running) this.flush();
  }

  /** Ends the connection at once. Replies that were not sent are dropped. */
  cutOff(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.closing = true;
    this.replies.close();
    this.socket.destroy();
  }

  refuseInput(error: string): void {
    this.reading.refuse(error);
  }

  refusePipeline(): void {
    this.reading.refusePipeline();
  }

  // ── Messages from other clients ───────────────────────────────────────────────────────────────────────────────────

  /** Sends a message between replies, once the awaited batch is committed. */
  push(bytes: Buffer, awaited?: AwaitedBatch): void {
    if (this.isClosed || this.endSent) return;
    this.replies.push(bytes, awaited);
    this.pace.check();
    this.server.clientMemory.count(this);
    if (!this.running) this.server.flushAtTurnEnd(this);
  }

  checkOutput(): void {
    this.pace.review();
  }

  /**
   * Announces the present command to other clients when it has succeeded. `act` receives the batch that must be
   * committed before the announcement is true. Within an EXEC, `act` runs when the EXEC has succeeded.
   */
  announce(act: Announcement): void {
    const { replies } = this;
    if (!this.transaction.isRunning) act(replies.lastAwaited);
    else this.session.announce((awaited) => act(laterOf(awaited, replies.lastAwaited)));
  }

  /**
   * Sends the command to clients in MONITOR mode. For EXEC, `database` is the one that was selected when the EXEC
   * began.
   */
  tellMonitors(command: Command, database = this.database): void {
    const { monitors } = this.server;
    const line = monitors.lineOf(this, command, this.args, database);
    if (line !== undefined) this.announce((awaited) => monitors.tell(line, awaited));
  }

  // ── Long reads ────────────────────────────────────────────────────────────────────────────────────────────────────

  get hasLeft(): boolean {
    return this.isClosed;
  }

  /**
   * Sends the written part of a long read's reply. `next` runs immediately if the client keeps up. Otherwise it runs
   * when the client has caught up or has left.
   */
  sendPart(next: () => void): void {
    this.pace.sendPart(next);
  }

  // ── Socket ────────────────────────────────────────────────────────────────────────────────────────────────────────

  chunk(bytes: Buffer, start = 0, end = bytes.length): void {
    const { statistics, clock } = this.server;
    statistics.readsTotal++;
    statistics.netInputBytesTotal += end - start;
    if (this.closing || this.isClosed || this.parser.hasFailed) return;
    const nowMs = clock.monotonicMs();
    this.lastInteractionMs = nowMs;
    if (this.quiet?.takes(bytes, start, end, nowMs) === true) return;
    const { authenticated } = this;
    if (!authenticated) this.parser.setAuthenticated(!this.mustAuthenticate);
    this.parser.push(bytes, start, end);
    this.run(nowMs);
    if (!authenticated) this.server.strangers.heard(this);
  }

  /** Commands that have arrived are still answered, then the connection ends. */
  peerEnded(): void {
    this.inputEnded = true;
    // As in Redis, a client that waits for data has left when it closes its side.
    if (this.execution.waits.cancel()) this.closing = true;
    this.recovery?.cancel();
    this.run();
  }

  drained(): void {
    this.lastInteractionMs = this.server.clock.monotonicMs();
    if (!this.pace.isOverLimit) this.pace.resume();
    this.run();
  }

  closed(): void {
    this.isClosed = true;
    this.closing = true;
    this.replies.close();
    this.transaction.discard();
    this.execution.waits.end();
    this.recovery?.close();
    this.trace?.check();
    this.server.forget(this);
    this.cancel?.();
    this.pace.count();
    this.pace.resume();
  }

  // ── A lost leadership ─────────────────────────────────────────────────────────────────────────────────────────────

  private recovers(loss: Loss): boolean {
    if (this.replyLog?.hasTickets === true) {
      // The client's node will ask the next leader which commands have run.
      this.socket.destroy();
      return true;
    }
    if (this.isStandIn || !this.server.repeatsCommands || loss.source.doubt === undefined) return false;
    this.recovery ??= new Recovery(this);
    this.recovery.hold(loss);
    return true;
  }

  recovered(): void {
    this.recovery = undefined;
    this.server.scheduler.atTurnEnd("evaluate", () => this.run());
  }

  // ── Running commands ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Continues a suspended command with `step`, then runs the commands after it. */
  runCommand(step: () => void): void {
    this.running = true;
    this.replies.held = true;
    this.replies.beginReply();
    step();
    this.replies.settle();
    this.running = false;
    // A client that is served by the command of another one continues later. Otherwise they could go on for ever.
    if (!this.evaluator.keyWaits.isServing) return this.run();
    this.server.scheduler.atTurnEnd("evaluate", () => this.run());
    // One entry of a stream may be copied for a thousand clients before that.
    this.server.clientMemory.count(this);
  }

  run(nowMs = this.server.clock.monotonicMs()): void {
    if (this.running || this.isClosed) return;
    const { execution, replies } = this;
    this.running = true;
    replies.held = true;
    if (!execution.isSuspended) this.commandStartedMs = nowMs;
    const startedMs = this.commandStartedMs;
    execution.isResumed = false;
    execution.evaluation.momentIsRead = false;
    this.reading.dropRefused();
    while (!this.isWaiting && !this.closing && this.recovery === undefined && this.pace.mayGoOn()) {
      const status = this.input.next();
      if (status === ParseStatus.needMore) {
        if (this.isRepeating) {
          this.endRepetition();
          continue;
        }
        if (this.reading.answersRefused()) continue;
        if ((this.inputEnded || this.mayLeave) && execution.pipeline?.isEmpty !== false) this.closing = true;
        const { expectedBytes } = this.parser;
        if (expectedBytes >= LARGE_VALUE_BYTES) this.socket.expect?.(expectedBytes);
        break;
      }
      execution.startedMs = nowMs;
      replies.beginReply();
      if (status === ParseStatus.command) this.intake.take();
      else if (execution.pipeline?.isEmpty === false) execution.pipeline.hold();
      else {
        this.reply.error(`ERR ${this.parser.error}`);
        execution.answered(this.server.protocolErrors, 0);
        this.closing = true;
      }
      replies.settle();
    }
    this.server.accounting.settle(this);
    execution.pipeline?.send();
    this.trace?.check();
    this.running = false;
    replies.held = false;
    // If a command was timed in this run, the clock was read when the last one had its reply.
    this.flush(this.commandStartedMs === startedMs ? undefined : this.commandStartedMs);
  }

  /**
   * Sends all replies that may be sent. Then ends the connection if it is closing and nothing is left, and starts or
   * stops reading. `readMs` is the clock, if it was just read.
   */
  flush(readMs?: number): void {
    if (this.isClosed || this.running) return;
    this.replies.send(readMs);
    if (this.replies.pendingBytes > 0) this.pace.check();
    this.pace.count();
    if (this.isClosed) return;
    if (this.closing && !this.endSent && !this.isBusy) {
      this.endSent = true;
      this.socket.end();
    }
    if (!this.isClosed) this.reading.adjust();
    this.quiet?.review();
  }

  /** Runs these commands before the client's next ones. */
  repeat(commands: Buffer): void {
    this.laterInputs.push(this.input);
    this.input = new CommandParser(this.server.parserLimits);
    this.input.push(commands);
    this.args = this.input.args;
  }

  private endRepetition(): void {
    this.input = this.laterInputs.pop() ?? this.parser;
    this.args = this.input.args;
  }

  get hasCommandsAhead(): boolean {
    return this.input.pendingBytes > 0;
  }

  /** A parser for the commands that have arrived behind the present one. Undefined if nothing has. */
  ahead(): CommandParser | undefined {
    return this.hasCommandsAhead ? this.input.ahead() : undefined;
  }

  /** Passes over commands that `ahead` has found. Something else runs them. */
  skip(count: number): void {
    for (let i = 0; i < count; i++) this.input.next();
    this.server.statistics.commandsTotal += count;
  }

  /** Gives the present command back, because it cannot run yet. */
  unread(): void {
    this.input.unread();
  }

  runInner(command: Command, mayStage: boolean): Steps | undefined {
    return runInner(this, command, mayStage);
  }

  refusalInScript(
    command: Command | undefined,
    limits: ScriptLimits,
    hasWritten: boolean,
  ): string | undefined {
    return refusalInScript(this, command, limits, hasWritten);
  }

  beginForwarding(): void {
    this.quiet = new QuietCommand(this, this.server.forwarder!.sharedRequests);
  }

  place(command: Command): string | undefined {
    return this.intake.place(command);
  }

  enter(site: Site): void {
    this.intake.enter(site);
  }

  include(sites: readonly Site[]): boolean {
    const host = this.evaluator;
    // A long read has a reader of its own, and a long write a session.
    if (this.reader !== this.session || this.session !== host.activeSession) return false;
    const areAllIn = sites.every(({ evaluator }) => evaluator && host.invite(evaluator, this.placement));
    this.reader = host.activeSession;
    this.session = host.activeSession;
    return areAllIn;
  }

  /**
   * Sending may have completed a closing connection, or made room for a paused one. Do not run commands here: this may
   * be inside a call of the evaluator.
   */
  private roomMade(): void {
    if (this.closing) {
      if (!this.running) this.flush();
    } else if (this.reading.isPaused && !this.isWaiting) {
      this.server.scheduler.atTurnEnd("evaluate", () => this.run());
    } else {
      this.quiet?.review();
    }
  }
}
