// Parses the commands of one client, and runs them in order. It knows no socket: an origin feeds it bytes, and takes its replies.
// This object is also the context that every command function receives.
import { SeededRandom, assert } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Retries } from "../../../database/dispatch/index";
import { laterOf } from "../../../database/kv/index";
import type {
  Announcement,
  AwaitedBatch,
  Evaluator,
  Placement,
  Reader,
  Session,
  Site,
  Steps,
} from "../../../database/kv/index";
import { CommandParser, ParseStatus } from "../../../formats/resp/index";
import type { Arguments, ReplyWriter } from "../../../formats/resp/index";
import type { User } from "../../../database/access/index";
import { mayReadKey } from "../access/permission";
import { CommandRuns } from "../accounting/command-runs";
import { lineOf } from "../clients/client-listing";
import { refusalInScript } from "../scripting/script-refusal";
import type { Command, CommandContext, ScriptLimits } from "../table/context";
import { Admission } from "./admission/admission";
import type { Caller, Client, Origin, PathServer } from "./client";
import { ClientState } from "./client-state";
import type { Peer } from "./client-state";
import { CommandLife } from "./command-life";
import { traceCommand } from "./command-trace";
import { runInner } from "./execution/inner-steps";
import type { Loss } from "./replies/lost-replies";
import { ReplyStream } from "./replies/reply-stream";
import { Router } from "./routing/router";
import { reaches } from "./routing/sites";
import { TransactionState } from "./transaction-state";

export interface ClientParts {
  readonly server: PathServer;
  readonly id: number;
  readonly pool: ReplyWriter["pool"];
  readonly newCaller: (client: ClientLoop) => Caller;
  /** Default: the server's. */
  readonly placement?: Placement | undefined;
}

const HELD_REPLY_BYTES = 16 * 1024;

export class ClientLoop extends ClientState implements Client {
  readonly connection: ClientLoop = this;
  readonly server: PathServer;
  readonly id: number;
  readonly peer: Peer;
  readonly placement: Placement;
  readonly createdAtMs: number;
  readonly parser: CommandParser;
  /** The parser of the next command: `parser`, or one with commands that are repeated. */
  private input: CommandParser;
  /** The parsers that continue when `input` has no more commands. */
  private readonly laterInputs: CommandParser[] = [];
  readonly replies: ReplyStream;
  readonly reply: ReplyWriter;
  args: Arguments;
  site: Site;
  evaluator: Evaluator;
  session: Session;
  reader: Reader;
  user: User;
  authenticated: boolean;
  readonly transaction = new TransactionState<CommandContext>();
  readonly timedTogether = new CommandRuns();
  readonly life: CommandLife;
  readonly router: Router;
  readonly admission: Admission;
  readonly caller: Caller;
  recovery: Client["recovery"] = undefined;
  /** Undefined until a command has to be repeated. */
  ownRetries: Retries | undefined = undefined;
  isClosing = false;
  isClosed = false;
  private isRunning = false;
  /** Commands wait until there is room for their replies. */
  private lacksRoom = false;
  /** After the next command that arrives later than this, the client ends. */
  private leavesAfterMs = Number.POSITIVE_INFINITY;
  private isEndSent = false;

  constructor(
    readonly origin: Origin,
    { server, id, pool, newCaller, placement = server.placement }: ClientParts,
  ) {
    super();
    const { access, clock } = server;
    this.server = server;
    this.id = id;
    this.peer = origin.peer;
    this.placement = placement;
    this.site = placement.all[0]!;
    this.evaluator = this.site.evaluator ?? server.evaluator;
    this.session = this.evaluator.session;
    this.reader = this.session;
    this.parser = new CommandParser(server.parserLimits);
    this.input = this.parser;
    this.args = this.parser.args;
    const stream = {
      clock,
      pool,
      origin,
      roomMade: () => this.roomMade(),
      brokenOff: () => this.cutOff(),
      hasSeveralGroups: () => placement.only === undefined,
      stateLost: () => this.closeAfterReply(),
      recovers: (loss: Loss) => this.caller.recovers(loss),
      lost: (error: string) => server.accounting.lost(error),
    };
    this.replies = new ReplyStream(stream, this.evaluator);
    this.reply = this.replies.writer;
    this.createdAtMs = clock.wallMs();
    this.lastInteractionMs = clock.monotonicMs();
    this.user = access.users.defaultUser;
    this.authenticated = access.users.areOptional;
    this.life = new CommandLife(this);
    this.router = new Router(this, this.life);
    this.admission = new Admission(this, this.life, this.router);
    this.caller = newCaller(this);
  }

  // ── Running commands ──────────────────────────────────────────────────────────────────────────────────────────────

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    if (this.isClosing || this.parser.hasFailed) return;
    const nowMs = this.server.clock.monotonicMs();
    this.lastInteractionMs = nowMs;
    this.parser.push(bytes, start, end);
    this.run(nowMs);
  }

  run(nowMs = this.server.clock.monotonicMs()): void {
    if (this.isRunning || this.isClosed) return;
    const { life, replies, server } = this;
    this.isRunning = true;
    replies.held = true;
    if (this.phase === "ready") this.commandStartedMs = nowMs;
    const startedMs = this.commandStartedMs;
    const hadNoReplies = this.reply.length === 0;
    life.isResumed = false;
    this.momentIsRead = false;
    while (this.phase === "ready" && !this.isClosing && this.recovery === undefined && this.hasRoom()) {
      const status = this.input.next();
      if (status === ParseStatus.needMore) {
        if (this.refill()) continue;
        break;
      }
      life.startedMs = nowMs;
      this.seed = undefined;
      replies.beginReply();
      if (status === ParseStatus.command) {
        if (server.tracer !== undefined) traceCommand(this, server.tracer);
        this.caller.take();
      } else if (this.refuseUnparsed(this.parser.error)) this.isClosing = true;
      this.settleReply();
    }
    server.accounting.settle(this);
    const fansOut = this.forwardedCount > 0 && this.router.pipeline.send();
    this.trace?.check();
    this.isRunning = false;
    replies.held = false;
    // The reads that this node has answered share one write with the rest of their pipeline.
    if (fansOut && hadNoReplies && this.reply.length < HELD_REPLY_BYTES) return this.origin.flushed?.();
    // If a command was timed in this run, the clock was read when the last one had its reply.
    this.flush(this.commandStartedMs === startedMs ? undefined : this.commandStartedMs);
  }

  private settleReply(): void {
    this.replies.settle();
    // A command can close its own client: its batch may reveal that the leadership is lost. A long one drops its reply when it ends.
    if (this.isClosed && this.phase !== "long") this.reply.discard();
  }

  private hasRoom(): boolean {
    const { limitBytes } = this.origin;
    const { reply } = this;
    // Sending makes room now. Later, room comes when a batch is committed or the peer has read.
    if (reply.length >= limitBytes) this.replies.send();
    this.lacksRoom =
      this.peer.bufferedBytes >= limitBytes || reply.length >= this.server.settings.outputLimitBytes;
    // The origin may have ended the client when it got those replies.
    return !this.lacksRoom && !this.isClosing;
  }

  /** The input has no complete command. Returns true if the loop should look again. */
  private refill(): boolean {
    if (this.isRepeating) {
      this.input = this.laterInputs.pop()!;
      this.args = this.input.args;
      return true;
    }
    if (this.origin.ranDry?.() === true) return true;
    const mayLeave =
      this.lastInteractionMs > this.leavesAfterMs &&
      !this.transaction.isOpen &&
      this.parser.pendingBytes === 0;
    if ((this.inputEnded || mayLeave) && this.forwardedCount === 0) this.isClosing = true;
    return false;
  }

  /** Replies with an error to input that does not run. Returns false if the client first waits for the replies of other nodes. */
  refuseUnparsed(error: string): boolean {
    if (this.forwardedCount > 0) {
      this.router.pipeline.hold();
      return false;
    }
    this.reply.error(`ERR ${error}`);
    this.life.answered(this.server.protocolErrors, 0);
    return true;
  }

  resume(step: () => void): void {
    this.isRunning = true;
    this.replies.held = true;
    this.replies.beginReply();
    step();
    this.settleReply();
    this.isRunning = false;
    // A client that is served by the command of another one continues later. Otherwise they could go on for ever.
    if (!this.evaluator.keyWaits.isServing) return this.run();
    this.runAtTurnEnd();
    // One entry of a stream may be copied for a thousand clients before that.
    this.origin.outputChanged?.();
  }

  runAtTurnEnd(): void {
    this.server.scheduler.atTurnEnd("evaluate", () => this.run());
  }

  get isRepeating(): boolean {
    return this.input !== this.parser;
  }

  repeat(commands: Buffer): void {
    this.laterInputs.push(this.input);
    this.input = new CommandParser(this.server.parserLimits);
    this.input.push(commands);
    this.args = this.input.args;
  }

  get hasCommandsAhead(): boolean {
    return this.input.pendingBytes > 0;
  }

  ahead(): CommandParser {
    return this.input.ahead();
  }

  skip(count: number): void {
    for (let i = 0; i < count; i++) this.input.next();
  }

  /** Gives the current command back, because it cannot run yet. */
  unread(): void {
    this.input.unread();
  }

  get retries(): Retries {
    this.ownRetries ??= new Retries(this.server.leaderWaits, () => this.replies.answeredCount);
    return this.ownRetries;
  }

  // ── Output ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Sends all replies that may be sent, and ends a closing client if nothing is left. `readMs` is the clock, if it was just read. */
  flush(readMs?: number): void {
    if (this.isClosed || this.isRunning) return;
    this.replies.send(readMs);
    this.origin.outputChanged?.();
    if (this.isClosing && !this.isClosed && !this.isEndSent && !this.isBusy) {
      this.isEndSent = true;
      this.origin.end();
    }
    if (!this.isClosed) this.origin.flushed?.();
  }

  /** Replies have left. Do not run commands here: this may be inside a call of the evaluator. */
  private roomMade(): void {
    if (this.isClosing) this.flush();
    else if ((this.lacksRoom || this.origin.isPaused === true) && this.phase === "ready") this.runAtTurnEnd();
  }

  push(bytes: Buffer, awaited?: AwaitedBatch): void {
    if (this.isClosed || this.isEndSent) return;
    this.replies.push(bytes, awaited);
    this.origin.outputChanged?.();
    if (!this.isRunning) this.server.flushAtTurnEnd(this);
  }

  /** Sends the written part of a long read's reply. `next` runs when the client has caught up or has left, usually at once. */
  sendPart(next: () => void): void {
    const { command, origin, replies } = this;
    assert(this.phase !== "ready" && command !== undefined, "parts are sent by a long read");
    // Earlier replies may still wait for a commit. And the reply to a command of a script is for the script, not for the client.
    const maySend = replies.isUngated && !this.isClosed && !this.transaction.isRunning;
    const partBytes = this.reply.length;
    if (maySend) replies.sendPart(command);
    if (maySend && origin.awaitReader !== undefined) return origin.awaitReader(partBytes, next);
    origin.outputChanged?.();
    next();
  }

  sendsDirectly(parts: readonly Buffer[]): boolean {
    // Within EXEC or a script, the reply is not the client's yet. The replies to a pipeline leave together.
    const isAlone = this.lastCommand === "get" && this.parser.pendingBytes === 0;
    const isTrue = this.evaluator.session.view.observedSequence <= this.evaluator.releasedSequence;
    return isAlone && isTrue && this.replies.sendBorrowed(parts);
  }

  // ── Ending ────────────────────────────────────────────────────────────────────────────────────────────────────────

  get isBusy(): boolean {
    return this.phase !== "ready" || !this.replies.isUngated || this.forwardedCount > 0;
  }

  get hasLeft(): boolean {
    return this.isClosed;
  }

  closeAfterReply(): void {
    this.isClosing = true;
  }

  /** Ends the client behind its next reply, when it has no transaction open and no other command has begun to arrive. */
  leave(): void {
    if (this.router.waits.cancel()) return this.finishAndClose();
    this.leavesAfterMs = this.isBusy ? 0 : this.server.clock.monotonicMs();
  }

  finishAndClose(): void {
    this.isClosing = true;
    this.router.waits.cancel();
    this.recovery?.cancel();
    this.flush();
  }

  cutOff(): void {
    if (this.isClosed) return;
    this.stop();
    this.origin.destroy();
  }

  /** The origin is gone. */
  closed(): void {
    this.stop();
    this.transaction.discard();
    this.endWait?.();
    this.recovery?.close();
    this.trace?.check();
    this.server.forget(this);
    this.cancel?.();
    this.origin.outputChanged?.();
  }

  private stop(): void {
    this.isClosed = true;
    this.isClosing = true;
    this.replies.close();
  }

  // ── Services for commands ─────────────────────────────────────────────────────────────────────────────────────────

  /** If the command runs again from its start, it draws the same numbers. Otherwise it would prefer elements whose rows are in memory. */
  get random(): SeededRandom {
    if (this.seed === undefined || this.draws === undefined) {
      this.seed ??= this.replay?.seed ?? this.server.random.next32();
      this.draws = new SeededRandom(this.seed);
    }
    return this.draws;
  }

  get isInTransaction(): boolean {
    return this.placement !== this.server.placement;
  }

  reaches(key: ByteString): boolean {
    return reaches(this, key);
  }

  mayRead(command: string, key: ByteString): boolean {
    return mayReadKey(this.user, command, key);
  }

  get protocol(): 2 | 3 {
    return this.reply.protocol;
  }

  get listing(): string {
    return lineOf(this);
  }

  get mustAuthenticate(): boolean {
    return !this.authenticated && !this.server.access.users.areOptional;
  }

  /** `act` receives the batch that must be committed before the announcement is true. Within an EXEC, it runs when the EXEC has succeeded. */
  announce(act: Announcement): void {
    const { replies } = this;
    if (!this.transaction.isRunning) act(replies.lastAwaited);
    else this.session.announce((awaited) => act(laterOf(awaited, replies.lastAwaited)));
  }

  /** For EXEC, `database` is the one that was selected when the EXEC began. */
  tellMonitors(command: Command, database = this.database): void {
    const { monitors } = this.server;
    const line = monitors.lineOf(this, command, this.args, database);
    if (line !== undefined) this.announce((awaited) => monitors.tell(line, awaited));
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
}
