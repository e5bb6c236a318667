// Represents a client of another node on the leader. A stand-in is the socket of an ordinary Connection, but requests
// and outcomes take the place of the network:
//
//   request  →  StandIn.run    →  Connection.chunk      the commands, as if a client had sent them
//   outcome  ←  StandIn.write  ←  Connection            the replies
//
// Requests are pipelined like the commands of a client: the next one runs while the replies to the last one wait for their
// commit. The stand-in keeps the state that commands need: database, protocol, watched keys. The rest of the client (name,
// subscriptions, address) stays on the client's own node.
//
// A stand-in that has refused a command ends, and refuses everything behind it. The client's node then begins again with a
// new one. This also limits memory: when the replies to one request become too long, its remaining commands are refused.
import { RingQueue, assert } from "../../../base/index";
import { ReplyCounter } from "../../../resp/index";
import type { OutputBlock, OutputBlockPool } from "../../../resp/index";
import type { Connection } from "../connection/connection";
import { ENOUGH_ANSWER_BYTES } from "../connection/replies/output-pace";
import type { ClientSocket } from "../sockets/socket-layer";
import type { ClientName, ForwardAnswer, ForwardedRequest, NodeReceipts } from "../../../dispatch/index";
import { ReplyLog } from "./reply-log";

/** A reply is sent in one piece, so its length is limited. */
const MAX_REPLY_BYTES = 128 * 1024 * 1024;
const TOO_LONG = Buffer.from(
  "-ERR The reply exceeds 128 MiB, the limit for forwarded commands. Connect to the leader and send the command again\r\n",
  "latin1",
);
const NOTHING = Buffer.alloc(0);

type Done = (outcome: ForwardAnswer) => void;

/** A request that runs, and its replies so far. */
class Running {
  replies = 0;
  /** Complete replies, and the beginning of the next one. */
  private parts: Buffer[] = [];
  bytes = 0;
  /** The length of the complete replies. */
  completeBytes = 0;

  constructor(
    readonly request: ForwardedRequest,
    readonly done: Done,
  ) {}

  get isComplete(): boolean {
    return this.replies === this.request.preludeCommands + this.request.count;
  }

  /** Adds a copy of reply bytes. Those of the prelude are dropped. */
  add(bytes: Buffer, start: number, end: number): void {
    if (end === start || this.replies < this.request.preludeCommands) return;
    const part = Buffer.allocUnsafe(end - start);
    // Usually the bytes are one whole reply, which needs no view.
    part.set(part.length === bytes.length ? bytes : bytes.subarray(start, end));
    this.parts.push(part);
    this.bytes += end - start;
  }

  outcome(database: number, last: Buffer = NOTHING): ForwardAnswer {
    const { parts, completeBytes, request } = this;
    let reply = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    if (reply.length > completeBytes) reply = reply.subarray(0, completeBytes);
    if (last.length > 0) reply = Buffer.concat([reply, last]);
    const replies = Math.max(0, this.replies - request.preludeCommands) + (last.length > 0 ? 1 : 0);
    return { kind: "answered", reply, replies, database };
  }
}

export class StandIn implements ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress = "";
  readonly fileDescriptor = -1;
  readonly bufferedBytes = 0;
  private readonly pool: OutputBlockPool;
  readonly connection: Connection;
  private readonly counter = new ReplyCounter();
  /** The request whose replies come next, and those behind it. */
  private running: Running | undefined;
  private readonly behind = new RingQueue<Running>(2);
  /** The number of the last request. */
  private lastNumber = 0;
  isClosed = false;

  constructor(client: ClientName, pool: OutputBlockPool, accept: (socket: ClientSocket) => Connection) {
    this.remoteAddress = `node-${client.node}:${client.connection}`;
    this.pool = pool;
    this.connection = accept(this);
    this.connection.authenticated = true;
  }

  /** From now on, the replies to requests with tickets are logged. */
  logReplies(receipts: NodeReceipts): void {
    this.connection.replyLog = new ReplyLog(this.connection, receipts);
  }

  get isBusy(): boolean {
    return this.running !== undefined;
  }

  get isWatching(): boolean {
    return this.connection.transaction.watcher !== undefined;
  }

  /** A new stand-in could not take its place. */
  get hasState(): boolean {
    const { execution, transaction } = this.connection;
    return this.isBusy || transaction.hasWatched || !execution.waits.isEmpty;
  }

  /** Whether this request is the next one of its client. Others are late, or one before them is missing. */
  expects({ isFirst, number }: ForwardedRequest): boolean {
    return isFirst ? number > this.lastNumber : number === this.lastNumber + 1;
  }

  /** Runs a request. `done` is called exactly once, possibly before this method returns. */
  run(request: ForwardedRequest, done: Done): void {
    assert(!this.isClosed && this.expects(request), "a stand-in runs the requests of its client in order");
    const { connection } = this;
    this.lastNumber = request.number;
    if (request.isFirst) {
      assert(!this.isBusy, "the first request finds nothing under way");
      const { transaction } = connection;
      if (request.watched === "dropped" && (transaction.isOpen || transaction.hasWatched))
        transaction.discard();
      connection.database = request.database;
      connection.reply.protocol = request.protocol;
      connection.author = request.author;
      connection.readyKey = request.readyKey;
      connection.hasWaited = request.hasWaited;
      connection.user = connection.server.access.userOfOtherNode(request.user);
    }
    connection.replyLog?.expect(request);
    const running = new Running(request, done);
    if (this.running === undefined) this.running = running;
    else this.behind.push(running);
    if (request.preludeCommands > 0) connection.chunk(request.prelude);
    if (!this.isClosed) connection.chunk(request.command);
  }

  write(block: OutputBlock): void {
    const bytes = block.filled();
    for (let at = 0; at < bytes.length && this.running !== undefined;)
      at = this.take(this.running, bytes, at);
    this.pool.release(block);
  }

  /** Takes the reply that begins or continues at `start`, and returns its end. */
  private take(running: Running, bytes: Buffer, start: number): number {
    const { counter } = this;
    const { replies } = counter;
    if (replies === this.connection.replies.firstNotRun) {
      this.refuse();
      return bytes.length;
    }
    const end = counter.next(bytes, start);
    running.add(bytes, start, end);
    if (counter.replies > replies) {
      running.replies++;
      running.completeBytes = running.bytes;
      if (running.isComplete) this.answer(running.outcome(this.connection.database));
      else if (running.bytes >= ENOUGH_ANSWER_BYTES) this.connection.closeAfterReply();
    } else if (running.bytes - running.completeBytes > MAX_REPLY_BYTES) {
      this.answer(running.outcome(this.connection.database, TOO_LONG));
      this.refuse();
    }
    return end;
  }

  private answer(outcome: ForwardAnswer): void {
    const { running } = this;
    this.running = this.behind.shift();
    const isHandedBack = running !== undefined && this.connection.replyLog?.handedBack === running.request;
    if (outcome.kind === "answered") this.connection.server.standInRepliesTotal += outcome.replies;
    running?.done(isHandedBack ? { kind: "severalGroups" } : outcome);
  }

  /** Ends the stand-in. Commands without a reply certainly do not run. */
  private refuse(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    while (this.running !== undefined) this.answer(this.running.outcome(this.connection.database));
    this.connection.closed();
  }

  /** Ends the stand-in. Requests that are still running end as `unknown`, since they may take effect. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    while (this.running !== undefined) this.answer({ kind: "unknown" });
    this.connection.closed();
  }

  /** Called when the connection has sent its last reply. Commands behind that one have not begun. */
  end(): void {
    this.refuse();
  }

  destroy(): void {
    this.close();
  }
}
