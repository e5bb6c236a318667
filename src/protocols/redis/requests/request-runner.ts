// The origin of a client that runs the requests of the HTTP router, one at a time.
//
// A client is used again only after a complete reply. No command that changes a client is let in (parsed-command.ts), and user,
// database and consistency are set for each request. So nothing passes from one request to the next.
import type { ByteString } from "../../../base/primitives/index";
import type { User } from "../../../database/access/index";
import { ReplyError, ReplyParser, encodeCommand } from "../../../formats/resp/index";
import type { OutputBlock, OutputBlockPool, Reply } from "../../../formats/resp/index";
import { denialText } from "../clients/denials";
import { ALL_OR_NOTHING } from "../commands/transactions/all-or-nothing";
import type { ClientLoop } from "../path/client-loop";
import type { Origin } from "../path/client";
import { peerWithoutSocket } from "../path/detached-client";
import { ParsedCommand } from "./parsed-command";
import { failure, outcomeOfCommand, outcomeOfTransaction } from "./request-outcome";
import type { RequestOutcome } from "./request-outcome";

export interface CommandRequest {
  /** One, unless it is a transaction. */
  readonly commands: readonly ParsedCommand[];
  readonly isTransaction: boolean;
  readonly user: User;
  /** Without a port. */
  readonly remoteAddress: string;
  readonly database: number;
  /** A node whose replica may answer this read. Absent: the leader does. */
  readonly replica?: number | undefined;
  /** A blocking command stops waiting for data after this time. Any other request is given up. */
  readonly timeoutMs: number;
}

/** The state that the runners of a server share. */
export interface RequestScope {
  readonly pool: OutputBlockPool;
  /** Of replies that are not complete. */
  heldBytes: number;
  /** Creates a client that is not yet in the server's list of clients. */
  connect(origin: Origin): ClientLoop;
  newClientId(): number;
  /** The request has ended. */
  ended(runner: RequestRunner, isReusable: boolean): void;
}

export const MAX_REPLY_BYTES = 16 * 1024 * 1024;
/** A parsed element takes more memory and time than its few bytes. */
const MAX_REPLY_ELEMENTS = 1_000_000;
const ELEMENT_BYTES = 32;
const PARSING = { typedStatuses: true, maxElements: MAX_REPLY_ELEMENTS } as const;
/** Beyond this, only small replies are accepted. */
const MAX_HELD_BYTES = 256 * 1024 * 1024;
/** A connection that has seen more is not used again, because its parsers would keep their buffers. */
const SMALL_BYTES = 64 * 1024;
/** When the time of a blocking command is over, its last try may still be under way. */
const LAST_TRY_MS = 1000;

const [MARK, EXEC, READONLY] = [ALL_OR_NOTHING.word, "EXEC", "READONLY"].map((word) => encodeCommand([word]));

export class RequestRunner implements Origin {
  readonly peer = peerWithoutSocket("");
  readonly client: ClientLoop;
  private readonly parser = new ReplyParser(PARSING);
  private request: CommandRequest | undefined;
  private done: ((outcome: RequestOutcome) => void) | undefined;
  private replies: Reply[] = [];
  private replyBytes = 0;
  /** This reply's part of the scope's bytes. */
  private heldBytes = 0;
  private isLarge = false;
  private cancelTimer: (() => void) | undefined;
  /** The stand-ins that read from replicas stay in READONLY mode, so they have a client id of their own. */
  private replicaClientId = 0;
  private isClosed = false;

  constructor(private readonly scope: RequestScope) {
    this.client = scope.connect(this);
  }

  /** `done` is called once, possibly within this call. */
  run(request: CommandRequest, done: (outcome: RequestOutcome) => void): void {
    const { client } = this;
    const { clock, nodeId, scheduler } = client.server;
    const { commands, isTransaction, remoteAddress, replica, timeoutMs } = request;
    const mayBlock = !isTransaction && commands[0]!.mayBlock;
    this.request = request;
    this.done = done;
    this.peer.remoteAddress = remoteAddress.includes(":") ? `[${remoteAddress}]:0` : `${remoteAddress}:0`;
    client.user = request.user;
    client.database = request.database;
    client.acceptsStaleReads = replica === nodeId;
    client.waitsUntilMs = mayBlock ? clock.monotonicMs() + timeoutMs : Infinity;
    if (isTransaction) this.runTransaction(commands);
    else if (replica === undefined || replica === nodeId) this.send(commands[0]!.args.buffer);
    else this.askReplica(replica, request);
    if (this.request !== request || timeoutMs === Infinity) return;
    this.cancelTimer = scheduler.after(timeoutMs + (mayBlock ? LAST_TRY_MS : 0), () =>
      this.giveUp("The time of the request is over.", client.phase === "paused"),
    );
  }

  /** The caller has left. A blocking command must not take data for it. */
  cancel(request: CommandRequest): void {
    if (this.request === request) this.destroy();
  }

  private send(bytes: Buffer): void {
    this.isLarge = bytes.length > SMALL_BYTES;
    this.client.feed(bytes);
  }

  private runTransaction(commands: readonly ParsedCommand[]): void {
    const { client } = this;
    // MULTI is not sent: if it were refused, the commands after it would run one by one.
    const multi = new ParsedCommand(client.server.table, ["MULTI"]);
    const denial = denialText(client, multi.command!, multi.args);
    if (denial !== undefined) return this.finish(failure("forbidden", denial));
    client.transaction.open();
    this.send(Buffer.concat([MARK!, ...commands.map(({ args }) => args.buffer), EXEC!]));
  }

  /** If the replica has no answer, the leader is asked. So it is after an error, which then counts on this node, too. */
  private askReplica(node: number, request: CommandRequest): void {
    const { database, user, server } = this.client;
    const { buffer } = request.commands[0]!.args;
    this.replicaClientId ||= this.scope.newClientId();
    const id = this.replicaClientId;
    const asking = {
      id,
      database,
      user,
      protocol: 2,
      author: undefined,
      readyKey: undefined,
      hasWaited: false,
    } as const;
    server.forwarder!.callStandIn(
      node,
      asking,
      { command: Buffer.concat([READONLY!, buffer]), count: 2 },
      (bytes) => {
        if (this.request !== request) return;
        const parser = new ReplyParser(PARSING);
        if (bytes !== undefined && bytes.length <= MAX_REPLY_BYTES) parser.push(bytes);
        const [, reply] = [parser.next(), parser.next()];
        if (reply === undefined || reply instanceof ReplyError) this.send(buffer);
        else this.finish(outcomeOfCommand(reply));
      },
    );
  }

  get limitBytes(): number {
    return this.client.server.settings.outputLimitBytes;
  }

  write(block: OutputBlock): void {
    const { request, scope } = this;
    const bytes = request && Buffer.from(block.filled());
    scope.pool.release(block);
    if (request === undefined || bytes === undefined) return;
    this.replyBytes += bytes.length;
    this.hold(this.replyBytes + ELEMENT_BYTES * this.parser.elements);
    this.isLarge ||= this.replyBytes > SMALL_BYTES;
    if (
      this.replyBytes > MAX_REPLY_BYTES ||
      (this.replyBytes > SMALL_BYTES && scope.heldBytes > MAX_HELD_BYTES)
    )
      return this.dropReply(request);
    this.parser.push(bytes);
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      // After a protocol error, such as a word above proto-max-bulk-len, the connection reads no further command.
      if (!request.isTransaction || isProtocolError(reply)) return this.finish(outcomeOfCommand(reply));
      if (this.replies.push(reply) === request.commands.length + 2)
        return this.finish(outcomeOfTransaction(this.replies.splice(0)));
    }
    if (this.parser.elements > MAX_REPLY_ELEMENTS) this.dropReply(request);
  }

  private hold(bytes: number): void {
    this.scope.heldBytes += bytes - this.heldBytes;
    this.heldBytes = bytes;
  }

  /** A reply leaves its connection only after the commit, so a write has taken effect. */
  private dropReply(request: CommandRequest): void {
    const isTooWide = this.parser.elements > MAX_REPLY_ELEMENTS;
    const isTooLarge = isTooWide || this.replyBytes > MAX_REPLY_BYTES;
    const why = isTooLarge
      ? `The reply exceeds ${isTooWide ? "a million elements" : "16 MiB"}.`
      : "The node holds too many large replies.";
    this.finish(
      isRead(request)
        ? failure(isTooLarge ? "tooLarge" : "overloaded", `${why} Read it in parts, or use the Redis port.`)
        : failure("unknown", `${why} The request has taken effect. Do not send it again.`),
      false,
    );
  }

  /** Ends a request that has no reply. */
  private giveUp(why: ByteString, hasNotBegun = false): void {
    const { request } = this;
    if (request === undefined) return this.close();
    this.finish(
      hasNotBegun || isRead(request)
        ? failure("notRun", `${why} It has changed nothing, so send it again.`)
        : failure(
            "unknown",
            `${why} It may or may not take effect, so check the data before you send it again.`,
          ),
      false,
    );
  }

  private finish(outcome: RequestOutcome, isComplete = true): void {
    const { done, scope } = this;
    this.cancelTimer?.();
    this.hold(0);
    this.replyBytes = 0;
    this.parser.elements = 0;
    this.request = undefined;
    this.done = undefined;
    this.cancelTimer = undefined;
    // This may be within a call of the client, so `done` must not get the same runner for another request.
    done!(outcome);
    scope.ended(this, isComplete && !this.isLarge && !this.client.isClosing);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    const { client } = this;
    // A handler must not be called from inside a call that it has made.
    client.cutOff();
    client.server.scheduler.atTurnEnd("evaluate", () => client.closed());
    if (this.replicaClientId !== 0) client.server.forwarder!.release(this.replicaClientId);
  }

  /** The connection has ended without a reply: the node stops, or the client was killed. A wait for data ends without effects. */
  end(): void {
    const { request, client } = this;
    const hasWaited = request?.isTransaction === false && request.commands[0]!.mayBlock;
    this.giveUp(ENDED, hasWaited && client.recovery === undefined);
  }

  destroy(): void {
    if (!this.isClosed) this.giveUp(ENDED);
  }
}

const ENDED = "The node has ended the request.";

function isRead({ commands }: CommandRequest): boolean {
  return commands.every((command) => command.isRead);
}

function isProtocolError(reply: Reply): boolean {
  return reply instanceof ReplyError && /^ERR Protocol error/.test(reply.message);
}
