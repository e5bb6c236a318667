// The connections of a port that have not logged in. Serving one takes memory, so only some are served at a time. The others wait, unread.
//
//   queued ──a place is free──▶ served ──a request logs in──▶ known
//                                 └──its graces are over──▶ overdue: it gives way as soon as another connection waits
//
// So hundreds of clients can log in at once, and idle connections delay a real client by no more than `graceMs`. The newest connection of the
// host with the fewest is served first, because a flood is older or larger.
import type { Socket } from "node:net";
import { WaitingRoom } from "../../base/primitives/index";

export interface StrangerLimits {
  /** Served at a time. */
  readonly strangers: number;
  readonly queuedStrangers: number;
  /** A grace is the time for which a served connection keeps its place while others wait. */
  readonly graceMs: number;
  /** In the queue, and again for the login with its handshake of TLS. */
  readonly strangerMs: number;
}

export const STRANGER_LIMITS: StrangerLimits = {
  strangers: 256,
  queuedStrangers: 4096,
  graceMs: 2000,
  strangerMs: 10_000,
};

/**
 * A connection that sends bytes during a grace gets another grace. A login with TLS takes up to three round trips, and a busy node needs
 * seconds for each when hundreds come at once. With one grace, the node would end all these connections before any had logged in.
 */
const MAX_GRACES = 3;

interface Stranger {
  readonly host: string;
  readonly serve: () => Promise<void>;
  readonly timeout: NodeJS.Timeout;
  grace?: NodeJS.Timeout;
}

export class Strangers {
  private readonly all = new Map<Socket, Stranger>();
  private readonly queued = new WaitingRoom<Socket>((socket) => this.drop(socket));
  private readonly served = new WaitingRoom<Socket>((socket) => this.drop(socket));
  /** A part of `served`. */
  private readonly overdue = new WaitingRoom<Socket>((socket) => this.drop(socket));

  constructor(
    private readonly limits: StrangerLimits,
    /** Must end the connection. */
    private readonly end: (socket: Socket) => void,
  ) {}

  /** The grace begins when `serve` resolves, because the first connection waits for the protocol's code. */
  enter(socket: Socket, host: string, serve: Stranger["serve"]): void {
    const timeout = setTimeout(() => socket.destroy(), this.limits.strangerMs).unref();
    this.all.set(socket, { host, serve, timeout });
    this.queued.enter(socket, host, this.limits.queuedStrangers);
    this.serveQueued();
  }

  /** The caller is known, or the connection has ended. */
  leave(socket: Socket): void {
    if (this.forget(socket)) this.serveQueued();
  }

  /** The connection may stay for as long as no other one needs its place. */
  tolerate(socket: Socket): void {
    clearTimeout(this.all.get(socket)?.timeout);
  }

  /** Ends one connection, if there is any. */
  makeRoom(): void {
    const room = [this.overdue, this.queued, this.served].find(({ size }) => size > 0);
    room?.shrinkTo(room.size - 1);
  }

  close(): void {
    for (const socket of this.all.keys()) this.drop(socket);
  }

  private serveQueued(): void {
    const { queued, served, overdue, limits } = this;
    while (queued.size > 0) {
      if (served.size >= limits.strangers) overdue.shrinkTo(overdue.size - 1);
      if (served.size >= limits.strangers) return;
      this.serve(queued.takeBest()!);
    }
  }

  private serve(socket: Socket): void {
    const stranger = this.all.get(socket)!;
    this.served.enter(socket, stranger.host, Infinity);
    stranger.timeout.refresh();
    void stranger.serve().then(() => this.beginGrace(socket, stranger, 1, 0));
  }

  private beginGrace(socket: Socket, stranger: Stranger, grace: number, bytesRead: number): void {
    if (!this.served.has(socket)) return;
    const endGrace = (): void => {
      if (!this.served.has(socket)) return;
      if (grace < MAX_GRACES && socket.bytesRead > bytesRead)
        return this.beginGrace(socket, stranger, grace + 1, socket.bytesRead);
      this.overdue.enter(socket, stranger.host, Infinity);
      this.serveQueued();
    };
    // After a busy moment, timers run before input is read. A login that has arrived must come first.
    stranger.grace = setTimeout(() => setImmediate(endGrace), this.limits.graceMs).unref();
  }

  private drop(socket: Socket): void {
    this.forget(socket);
    this.end(socket);
  }

  private forget(socket: Socket): boolean {
    const stranger = this.all.get(socket);
    if (stranger === undefined) return false;
    clearTimeout(stranger.timeout);
    clearTimeout(stranger.grace);
    for (const room of [this.queued, this.served, this.overdue]) room.leave(socket);
    return this.all.delete(socket);
  }
}
