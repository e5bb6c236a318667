// Runs kept commands again, on a connection of their own whose socket is this object. That connection forwards, waits and blocks like any
// other, while the client's own keeps its state and the order of its replies.
import { ReplyCounter } from "../../../../resp/index";
import type { OutputBlock, OutputBlockPool } from "../../../../resp/index";
import { encodeArguments, preludeOf } from "../../forwarding/command-forwarder";
import type { ClientSocket, SocketHandler } from "../../sockets/socket-layer";
import type { KeptCommand } from "../replies/reply-gate";

export class Repetition implements ClientSocket {
  readonly remoteAddress = "";
  readonly localAddress = "";
  readonly fileDescriptor = -1;
  readonly bufferedBytes = 0;
  private readonly counter = new ReplyCounter();
  private readonly replies: Buffer[] = [];
  private parts: Buffer[] = [];
  /** The replies to MULTI and the queued commands that have been dropped for the present command. */
  private dropped = 0;
  private readonly connection: SocketHandler;
  private isClosed = false;

  /** The commands must agree in the state of their client. `done` gets fewer replies if the connection has broken off. */
  constructor(
    readonly commands: readonly KeptCommand[],
    private readonly pool: OutputBlockPool,
    private readonly done: (replies: readonly Buffer[]) => void,
    accept: (socket: ClientSocket) => SocketHandler,
  ) {
    this.connection = accept(this);
  }

  start(): void {
    const bytes = this.commands.flatMap((each) => [
      preludeOf(each.queued?.map(({ args }) => args)),
      encodeArguments(each.args),
    ]);
    this.connection.chunk(Buffer.concat(bytes));
  }

  write(block: OutputBlock): void {
    const bytes = block.filled();
    for (let at = 0; at < bytes.length;) {
      const before = this.counter.replies;
      const end = this.counter.next(bytes, at);
      this.parts.push(Buffer.from(bytes.subarray(at, end)));
      if (this.counter.replies > before) this.replied();
      at = end;
    }
    this.pool.release(block);
    if (this.replies.length === this.commands.length) this.destroy();
  }

  private replied(): void {
    const { queued } = this.commands[this.replies.length]!;
    if (queued !== undefined && this.dropped <= queued.length) {
      this.dropped++;
    } else {
      this.dropped = 0;
      this.replies.push(Buffer.concat(this.parts));
    }
    this.parts = [];
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.connection.closed();
    this.done(this.replies);
  }
}
