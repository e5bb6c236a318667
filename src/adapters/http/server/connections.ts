// Limits what the connections of one port may hold. The port itself limits their number (server/api-ports/).
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Call, HttpLogin } from "./call";

export interface HttpLimits {
  /** The bodies of all open requests. */
  readonly heldBytes: number;
  /** For a request to arrive, and for a reply to leave. */
  readonly stallMs: number;
}

export const HTTP_LIMITS: HttpLimits = { heldBytes: 256 * 1024 * 1024, stallMs: 60_000 };

/** Open requests of one connection. Node's parser would go on reading a pipeline for ever. */
const MAX_PIPELINED = { stranger: 8, known: 1024 } as const;

export class Connection<U> {
  openRequests = 0;
  heldBytes = 0;
  /** The bytes that had left at the last check, or -1 if none were waiting. */
  private sentBytes = -1;

  constructor(
    readonly socket: Socket,
    readonly login: HttpLogin<U>,
  ) {}

  /** Whether bytes have waited since the last check, and none have left. */
  hasStalled(): boolean {
    const { bytesWritten, writableLength } = this.socket;
    const before = this.sentBytes;
    this.sentBytes = writableLength === 0 ? -1 : bytesWritten - writableLength;
    return before >= 0 && before === this.sentBytes;
  }
}

export class Connections<U> {
  private readonly bySocket = new Map<Socket, Connection<U>>();
  private readonly stallChecks: NodeJS.Timeout;
  private heldBytes = 0;

  constructor(private readonly limits: HttpLimits) {
    this.stallChecks = setInterval(() => {
      for (const connection of this.bySocket.values())
        if (connection.hasStalled()) connection.socket.destroy();
    }, limits.stallMs).unref();
  }

  get areIdle(): boolean {
    return [...this.bySocket.values()].every(({ openRequests }) => openRequests === 0);
  }

  add(socket: Socket, login: HttpLogin<U>): void {
    const connection = new Connection(socket, login);
    this.bySocket.set(socket, connection);
    socket.once("close", () => {
      this.hold(connection, -connection.heldBytes);
      this.bySocket.delete(socket);
    });
  }

  /** undefined if it has closed. */
  of({ socket }: IncomingMessage): Connection<U> | undefined {
    return this.bySocket.get(socket);
  }

  /** Counts a request until its reply has left. Returns false, and closes the connection, if that has too many. */
  begin(request: IncomingMessage, response: ServerResponse): boolean {
    const connection = this.of(request);
    if (connection === undefined) return false;
    if (++connection.openRequests > MAX_PIPELINED[connection.login.isKnown ? "known" : "stranger"]) {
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
  reserve({ request, response }: Pick<Call, "request" | "response">, bytes: number): boolean {
    if (bytes <= UNCOUNTED_BYTES) return true;
    const connection = this.of(request);
    if (connection === undefined || this.heldBytes + bytes > this.limits.heldBytes) return false;
    heldBy.set(response, (heldBy.get(response) ?? 0) + bytes);
    this.hold(connection, bytes);
    return true;
  }

  stop(): void {
    clearInterval(this.stallChecks);
  }

  private hold(connection: Connection<U>, bytes: number): void {
    const change = Math.max(bytes, -connection.heldBytes);
    connection.heldBytes += change;
    this.heldBytes += change;
  }
}

/** A smaller body takes less memory than the objects of its request. */
const UNCOUNTED_BYTES = 4096;
const heldBy = new WeakMap<ServerResponse, number>();
