// Clients that the server does not accept. Each one is told the reason before its connection ends.
import type { Scheduler } from "../../../base/primitives/index";
import { ReplyWriter } from "../../../formats/resp/index";
import type { OutputBlockPool } from "../../../formats/resp/index";
import type { ClientSocket, SocketHandler } from "../sockets/socket-layer";

/** How long a client may take to read the reason. */
const TIMEOUT_MS = 1000;
/** Each has a file descriptor. Beyond this number, the oldest is disconnected at once. */
const MAX_LINGERING = 64;

export class RefusedClients {
  /** Those that have not disconnected yet. */
  private readonly sockets = new Set<ClientSocket>();

  constructor(
    private readonly pool: OutputBlockPool,
    private readonly scheduler: Scheduler,
  ) {}

  refuse(socket: ClientSocket, error: string): SocketHandler {
    const writer = new ReplyWriter(this.pool);
    writer.error(error);
    const block = writer.take();
    if (block !== undefined) socket.write(block);
    socket.end();
    this.sockets.add(socket);
    if (this.sockets.size > MAX_LINGERING) {
      const [oldest] = this.sockets;
      this.sockets.delete(oldest!);
      oldest!.destroy();
    }
    const cancel = this.scheduler.after(TIMEOUT_MS, () => socket.destroy());
    return {
      chunk: () => undefined,
      drained: () => undefined,
      closed: () => {
        cancel();
        this.sockets.delete(socket);
      },
    };
  }

  disconnect(): void {
    for (const socket of this.sockets) socket.destroy();
  }
}
