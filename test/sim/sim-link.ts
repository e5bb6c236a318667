// One client connection: the server's socket and the client's end in one object. It holds the bytes on their way in
// both directions, cut at random places, and the operations that they carry. Nothing moves unless the world moves it.
import { assert } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import { Connection } from "../../src/protocols/redis/path/connection/connection";
import type { RedisServer } from "../../src/protocols/redis/index";
import type { ClientSocket } from "../../src/protocols/redis/sockets/socket-layer";
import { ReplyParser, encodeCommand } from "../../src/formats/resp/index";
import type { OutputBlock, OutputBlockPool } from "../../src/formats/resp/index";
import type { Operation } from "./checks/history";
import { ReplyCount } from "./checks/reply-count";
import { replyText } from "./workload/workload";

export class SimLink implements ClientSocket {
  readonly remoteAddress = "127.0.0.1:40000";
  readonly localAddress = "127.0.0.1:6379";
  readonly fileDescriptor = 9;
  paused = false;
  /** The server has ended the connection. The client sees this after it has taken all bytes. */
  ended = false;
  isClosed = false;
  /** The commands that were sent on this connection, oldest first. The first `answered` ones have their replies. */
  readonly operations: Operation[] = [];
  answered = 0;
  /** The number of commands to which the server has written the reply. */
  private readonly replied: ReplyCount;
  private readonly toServer: Buffer[] = [];
  /** The output that the kernel has not taken yet, and, in `wire`, the output that it has. */
  private readonly fromServer: { block: OutputBlock; at: number }[] = [];
  private wire: Buffer = Buffer.alloc(0);
  private readonly parser = new ReplyParser();
  readonly connection: Connection["client"];
  private readonly handler: Connection;
  private needsDrain = false;

  constructor(
    readonly process: number,
    readonly database: number,
    server: RedisServer,
    private readonly pool: OutputBlockPool,
    /** The kernel takes all output at once, so the server never has to wait for a drain. */
    private readonly kernelTakesAll: boolean,
  ) {
    const handler = server.accept(this);
    assert(handler instanceof Connection, "the server has room for the simulation's clients");
    this.handler = handler;
    this.connection = handler.client;
    this.replied = new ReplyCount(handler.client, () => this.replying());
  }

  /** The server has run the command `running`, and writes its reply. */
  protected replying(): void {
    // Some worlds note it.
  }

  get outstanding(): number {
    return this.operations.length - this.answered;
  }

  /** The position of the operation that the server is running. */
  get runningAt(): number {
    return this.replied.value;
  }

  get running(): Operation {
    const operation = this.operations[this.runningAt];
    assert(operation !== undefined, "the server runs only commands that it was sent");
    return operation;
  }

  // ── The server's end ──────────────────────────────────────────────────────────────────────────────────────────────

  get bufferedBytes(): number {
    return this.fromServer.reduce((sum, { block, at }) => sum + block.length - at, 0);
  }

  write(block: OutputBlock): void {
    assert(!this.ended && !this.isClosed, "nothing is written after the end");
    if (this.kernelTakesAll) {
      this.wire = Buffer.concat([this.wire, block.filled()]);
      this.pool.release(block);
      return;
    }
    this.fromServer.push({ block, at: 0 });
    this.needsDrain = true;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  end(): void {
    this.ended = true;
  }

  destroy(): void {
    this.ended = true;
  }

  // ── Moved by the world ─────────────────────────────────────────────────────────────────────────────────────────────

  send(operation: Operation): void {
    this.operations.push(operation);
    this.toServer.push(encodeCommand(operation.words));
  }

  get hasInput(): boolean {
    return this.toServer.length > 0;
  }

  /** Delivers a chunk of the client's bytes to the server, and returns it. */
  deliverChunk(random: SeededRandom): void {
    const waiting = Buffer.concat(this.toServer.splice(0));
    const bytes = random.chance(0.6) ? waiting.length : random.between(1, waiting.length);
    if (bytes < waiting.length) this.toServer.push(waiting.subarray(bytes));
    this.handler.chunk(Buffer.from(waiting.subarray(0, bytes)));
  }

  get hasOutput(): boolean {
    return this.fromServer.length > 0 || this.wire.length > 0;
  }

  /** The client takes some of the server's output. Every complete reply goes to `answer`. */
  take(random: SeededRandom, answer: (operation: Operation, reply: string) => void): void {
    const waiting = this.bufferedBytes + this.wire.length;
    const bytes = this.takeBytes(random.chance(0.7) ? waiting : random.between(1, waiting));
    this.parser.push(Buffer.from(bytes));
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      const operation = this.operations[this.answered++];
      assert(operation !== undefined, "every reply belongs to a command");
      answer(operation, replyText(operation, reply));
    }
    if (this.fromServer.length === 0 && this.needsDrain && !this.isClosed) {
      this.needsDrain = false;
      this.handler.drained();
    }
  }

  private takeBytes(maxBytes: number): Buffer {
    const parts: Buffer[] = [this.wire.subarray(0, maxBytes)];
    let left = maxBytes - parts[0]!.length;
    this.wire = this.wire.subarray(parts[0]!.length);
    while (left > 0) {
      const first = this.fromServer[0];
      if (first === undefined) break;
      const end = Math.min(first.block.length, first.at + left);
      parts.push(Buffer.from(first.block.bytes.subarray(first.at, end)));
      left -= end - first.at;
      first.at = end;
      if (end < first.block.length) break;
      this.fromServer.shift();
      this.pool.release(first.block);
    }
    return Buffer.concat(parts);
  }

  /** The client disconnects. Output that it has not taken is lost, and the server notices. */
  disconnect(): void {
    this.isClosed = true;
    this.dropOutput();
    this.handler.closed();
  }

  /** The server is gone. The client may still read output that was on its way. */
  serverDied(): void {
    this.isClosed = true;
    this.toServer.length = 0;
  }

  private dropOutput(): void {
    for (const { block } of this.fromServer.splice(0)) this.pool.release(block);
    this.toServer.length = 0;
  }
}
