// The origin of a client whose commands come in requests instead of through a socket: a stand-in, or the repetition of lost commands.
//
// Requests are pipelined: the next one runs while the replies to the last one wait for their commit. Once a command is refused, the client
// ends, and refuses everything behind it. This also limits memory: when the replies to one request become too long, the rest is refused.
import { RingQueue } from "../../../base/primitives/index";
import type { ForwardAnswer } from "../../../database/dispatch/index";
import { ReplyCounter } from "../../../formats/resp/index";
import type { OutputBlock } from "../../../formats/resp/index";
import type { Origin, Runner, Submission } from "./client";
import { ClientLoop } from "./client-loop";
import type { ClientParts } from "./client-loop";
import type { Peer } from "./client-state";

/** A leader cannot see how fast a client of another node reads. So an answer ends at this size, and that node asks for the rest. */
export const ENOUGH_ANSWER_BYTES = 1024 * 1024;
/** A reply is sent in one piece, so its length is limited. */
const MAX_REPLY_BYTES = 128 * 1024 * 1024;
const TOO_LONG = Buffer.from(
  "-ERR The reply exceeds 128 MiB, the limit for forwarded commands. Connect to the leader and send the command again\r\n",
  "latin1",
);

export function peerWithoutSocket(remoteAddress: string): { -readonly [Field in keyof Peer]: Peer[Field] } {
  return { remoteAddress, localAddress: "", fileDescriptor: -1, bufferedBytes: 0 };
}

/** A request that runs, and its replies so far. */
class Running {
  /** Those of the prelude count from below 0. */
  replies: number;
  /** Complete replies, and the beginning of the next one. */
  readonly parts: Buffer[] = [];
  bytes = 0;
  /** The length of the complete replies. */
  completeBytes = 0;

  constructor(
    readonly commands: Submission,
    readonly done: (outcome: ForwardAnswer) => void,
  ) {
    this.replies = -commands.preludeCommands;
  }

  add(bytes: Buffer, start: number, end: number): void {
    if (end === start || this.replies < 0) return;
    const part = Buffer.allocUnsafe(end - start);
    // Usually the bytes are one whole reply, which needs no view.
    part.set(part.length === bytes.length ? bytes : bytes.subarray(start, end));
    this.parts.push(part);
    this.bytes += end - start;
  }

  outcome(database: number, last?: Buffer): ForwardAnswer {
    const { parts, completeBytes } = this;
    let reply = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    if (reply.length > completeBytes) reply = reply.subarray(0, completeBytes);
    if (last !== undefined) reply = Buffer.concat([reply, last]);
    return {
      kind: "answered",
      reply,
      replies: Math.max(0, this.replies) + (last === undefined ? 0 : 1),
      database,
    };
  }
}

export class DetachedClient implements Origin, Runner {
  readonly gathersReplies = true;
  readonly peer: Peer;
  readonly client: ClientLoop;
  private readonly counter = new ReplyCounter();
  /** The oldest one gets the next replies. */
  private readonly running = new RingQueue<Running>(2);
  isClosed = false;

  constructor(remoteAddress: string, parts: ClientParts) {
    this.peer = peerWithoutSocket(remoteAddress);
    this.client = new ClientLoop(this, parts);
    this.client.authenticated = true;
    this.client.seesAllShards = true;
  }

  get isBusy(): boolean {
    return this.running.length > 0;
  }

  run(commands: Submission, done: (outcome: ForwardAnswer) => void): void {
    this.running.push(new Running(commands, done));
    if (this.isClosed) return this.answerAll(true);
    if (commands.preludeCommands > 0) this.client.feed(commands.prelude);
    this.client.feed(commands.command);
  }

  get limitBytes(): number {
    return Math.min(ENOUGH_ANSWER_BYTES, this.client.server.settings.outputLimitBytes);
  }

  write(block: OutputBlock): void {
    const bytes = block.filled();
    for (let at = 0; at < bytes.length && this.isBusy;) at = this.take(this.running.peek()!, bytes, at);
    this.client.reply.pool.release(block);
  }

  /** Takes the reply that begins or continues at `start`, and returns its end. */
  private take(running: Running, bytes: Buffer, start: number): number {
    const { client, counter } = this;
    const { replies } = counter;
    if (replies === client.replies.firstNotRun) {
      this.end();
      return bytes.length;
    }
    const end = counter.next(bytes, start);
    running.add(bytes, start, end);
    if (counter.replies > replies) {
      running.completeBytes = running.bytes;
      if (++running.replies === running.commands.count)
        this.running.shift()!.done(running.outcome(client.database));
      else if (running.bytes >= ENOUGH_ANSWER_BYTES) client.closeAfterReply();
    } else if (running.bytes - running.completeBytes > MAX_REPLY_BYTES) {
      this.running.shift()!.done(running.outcome(client.database, TOO_LONG));
      this.end();
    }
    return end;
  }

  outputChanged(): void {
    const { homeNode, server } = this.client;
    // This node's own stand-ins run transactions. One that waited for the reply of another might hold the locks that it needs.
    if (homeNode !== undefined && homeNode !== server.nodeId) server.replyBacklog.count(this.client);
  }

  /** The command will be sent again. Nothing behind it may run before. */
  refused(): void {
    this.client.closeAfterReply();
  }

  /** Commands without a reply have not begun. */
  end(): void {
    this.stop(true);
  }

  destroy(): void {
    this.stop(false);
  }

  close(): void {
    this.stop(false);
  }

  private stop(isCertain: boolean): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.answerAll(isCertain);
    this.client.closed();
  }

  private answerAll(isCertain: boolean): void {
    for (let each = this.running.shift(); each !== undefined; each = this.running.shift())
      each.done(isCertain ? each.outcome(this.client.database) : { kind: "unknown" });
  }
}
