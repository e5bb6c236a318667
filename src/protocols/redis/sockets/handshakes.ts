// Limits the connections whose handshake of TLS is not complete. They are no clients yet, but each has a file descriptor.
import type { Socket } from "node:net";
import { WaitingRoom } from "../../../base/primitives/index";

/** Node's own timeout only reports the delay, and each byte of the client starts it again. */
const HANDSHAKE_MS = 10_000;
const MAX_HANDSHAKES = 1000;
/** So many fit beyond the limit for clients. A full server can then still say why it refuses a client. */
const SPARE_HANDSHAKES = 32;

export class Handshakes {
  private readonly room = new WaitingRoom<Socket>((socket) => socket.destroy());
  /** TLS wraps the socket, so only the addresses lead from the one to the other. */
  private readonly ends = new Map<string, () => void>();

  constructor(
    /** How many more clients the server may have. */
    private readonly freePlaces: () => number = () => Infinity,
    private readonly timeoutMs = HANDSHAKE_MS,
  ) {}

  began(socket: Socket): void {
    const name = nameOf(socket);
    const timer = setTimeout(() => socket.destroy(), this.timeoutMs).unref();
    const end = (): void => {
      clearTimeout(timer);
      this.room.leave(socket);
      if (this.ends.get(name) === end) this.ends.delete(name);
    };
    this.ends.set(name, end);
    socket.once("close", end);
    this.room.enter(socket, socket.remoteAddress ?? "", this.capacity);
  }

  completed(socket: Socket): void {
    this.ends.get(nameOf(socket))?.();
  }

  /** A client has taken a place. */
  trim(): void {
    this.room.shrinkTo(this.capacity);
  }

  close(): void {
    this.room.shrinkTo(0);
  }

  private get capacity(): number {
    return Math.min(MAX_HANDSHAKES, Math.max(0, this.freePlaces()) + SPARE_HANDSHAKES);
  }
}

function nameOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
