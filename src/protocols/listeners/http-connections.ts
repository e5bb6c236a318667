// Runs Node's HTTP server on the connections that a port hands over, and limits what they may hold. The port itself limits their number.
import { createServer } from "node:http";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { PortLogin } from "./api-port";
import { fitsInto } from "./held-limit";
import type { HeldLimit } from "./held-limit";

/** The bodies of open requests count as held, as far as they are reserved. */
export interface HttpLimits extends HeldLimit {
  /** For a reply to make progress. */
  readonly stallMs: number;
  /** For a request to arrive, and between two requests. 0 is no limit. */
  readonly requestMs: number;
  readonly idleMs: number;
  /** Open requests of one connection. Node's parser would go on reading a pipeline for ever. */
  readonly pipelined: { readonly stranger: number; readonly known: number };
}

/** The idle time is longer than that of common load balancers, so that they close first. */
export const HTTP_LIMITS: HttpLimits = {
  heldBytes: 256 * 1024 * 1024,
  stallMs: 60_000,
  requestMs: 60_000,
  idleMs: 620_000,
  pipelined: { stranger: 8, known: 1024 },
};

/** How long open requests may take when the server stops. */
const STOP_MS = 2000;
const STOP_POLL_MS = 10;

export class HttpConnection<Login> {
  openRequests = 0;
  heldBytes = 0;
  /** Requests in a row that have not logged in, if the protocol counts them. */
  failedLogins = 0;
  /** The bytes that had left at the last check, or -1 if none were waiting. */
  private sentBytes = -1;

  constructor(
    readonly socket: Socket,
    readonly login: Login,
  ) {}

  /** Whether bytes have waited since the last check, and none have left. */
  hasStalled(): boolean {
    const { bytesWritten, writableLength } = this.socket;
    const before = this.sentBytes;
    this.sentBytes = writableLength === 0 ? -1 : bytesWritten - writableLength;
    return before >= 0 && before === this.sentBytes;
  }
}

export class HttpConnections<Login extends PortLogin> {
  /** It never listens. */
  readonly server: Server;
  private readonly bySocket = new Map<Socket, HttpConnection<Login>>();
  private stallChecks: NodeJS.Timeout | undefined;
  private heldBytes = 0;

  constructor(
    private readonly limits: HttpLimits,
    requested: (
      request: IncomingMessage,
      response: ServerResponse,
      connection: HttpConnection<Login>,
    ) => void,
  ) {
    const { requestMs, idleMs, stallMs } = limits;
    const times = {
      keepAliveTimeout: idleMs,
      requestTimeout: requestMs,
      headersTimeout: requestMs,
      connectionsCheckingInterval: Math.ceil(stallMs / 10),
    };
    this.server = createServer(times, (request, response) => {
      const { "content-length": length = 0, "transfer-encoding": encoding } = request.headers;
      if (encoding !== undefined || Number(length) > UNCOUNTED_BYTES) limits.onLarge?.();
      const connection = this.of(request);
      if (connection !== undefined) requested(request, response, connection);
    });
  }

  serve(socket: Socket, login: Login): void {
    if (this.stallChecks === undefined) this.beginChecks();
    const connection = new HttpConnection(socket, login);
    this.bySocket.set(socket, connection);
    socket.once("close", () => {
      this.hold(connection, -connection.heldBytes);
      this.bySocket.delete(socket);
    });
    this.server.emit("connection", socket);
    socket.resume();
  }

  /** undefined if it has closed. */
  of({ socket }: IncomingMessage): HttpConnection<Login> | undefined {
    return this.bySocket.get(socket);
  }

  /** Counts a request until its reply has left. Returns false, and closes the connection, if that has too many. */
  begin(connection: HttpConnection<Login>, response: ServerResponse): boolean {
    if (++connection.openRequests > this.limits.pipelined[connection.login.isKnown ? "known" : "stranger"]) {
      connection.socket.destroy();
      return false;
    }
    response.on("finish", () => {
      if (--connection.openRequests === 0) this.hold(connection, -connection.heldBytes);
      else this.hold(connection, -(heldBy.get(response) ?? 0));
    });
    return true;
  }

  /** Makes room for a body, or for its parsed values, until its reply has left. Returns false if there is none, or if the client has left. */
  reserve(request: IncomingMessage, response: ServerResponse, bytes: number): boolean {
    if (bytes <= UNCOUNTED_BYTES) return true;
    const connection = this.of(request);
    const ownBytes = (heldBy.get(response) ?? 0) + bytes;
    if (connection === undefined || !fitsInto(this.limits, this.heldBytes + bytes, ownBytes)) return false;
    heldBy.set(response, ownBytes);
    this.hold(connection, bytes);
    return true;
  }

  /** Lets open requests finish for a moment. A protocol that counts them by itself gives `isBusy`. */
  async close(
    isBusy = () => [...this.bySocket.values()].some(({ openRequests }) => openRequests > 0),
  ): Promise<void> {
    clearInterval(this.stallChecks);
    for (let ms = 0; ms < STOP_MS && isBusy(); ms += STOP_POLL_MS) await sleep(STOP_POLL_MS);
    this.server.close();
  }

  /** The checks end when there are no connections, because they would wake an idle node. */
  private beginChecks(): void {
    // Node enforces the time for a request from this event until `close`.
    if (this.limits.requestMs > 0) this.server.emit("listening");
    this.stallChecks = setInterval(() => {
      for (const connection of this.bySocket.values())
        if (connection.hasStalled()) connection.socket.destroy();
      if (this.bySocket.size > 0) return;
      clearInterval(this.stallChecks);
      this.stallChecks = undefined;
      this.server.close();
    }, this.limits.stallMs).unref();
  }

  private hold(connection: HttpConnection<Login>, bytes: number): void {
    const change = Math.max(bytes, -connection.heldBytes);
    connection.heldBytes += change;
    this.heldBytes += change;
  }
}

/** For a request that needs no login. The port closes a stranger's connection after a few seconds, which could cross its next request. */
export function closeIfStranger({ isKnown }: PortLogin, response: ServerResponse): void {
  if (!isKnown) response.shouldKeepAlive = false;
}

/** A smaller body takes less memory than the objects of its request. */
const UNCOUNTED_BYTES = 4096;
const heldBy = new WeakMap<ServerResponse, number>();
