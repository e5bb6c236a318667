// Limits the connections to the gRPC port until their callers have shown the cluster's secret.
//
// A caller becomes known by a hello, by an introduction, or by the metadata of a call. Its connection then has none of these limits.
import { constants } from "node:http2";
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import { WaitingRoom } from "../../../base/primitives/index";
import type { LinkLog } from "./link-log";

export interface StrangerLimits {
  readonly connections: number;
  /** The next three count for each connection. */
  readonly openCalls: number;
  readonly receivedBytes: number;
  /** Includes the handshake of TLS. */
  readonly lifetimeMs: number;
}

/** A node opens up to three connections at once. Its hello has about ten bytes for each group. */
export const STRANGER_LIMITS: StrangerLimits = {
  connections: 64,
  openCalls: 8,
  receivedBytes: 256 * 1024,
  lifetimeMs: 10_000,
};

interface Stranger {
  readonly address: string;
  readonly socket: Socket;
  readonly timer: NodeJS.Timeout;
  session?: ServerHttp2Session;
  openCalls: number;
  receivedBytes: number;
}

/** The other side of a connection, in the form in which gRPC names the peer of a call. */
export function callerOf(socket: Pick<Socket, "remoteAddress" | "remotePort"> | undefined): string {
  return socket?.remoteAddress === undefined
    ? "unknown"
    : `${socket.remoteAddress}:${socket.remotePort ?? 0}`;
}

export class Strangers {
  /** TLS and HTTP/2 each wrap the socket, so only the address leads from a call to its connection. */
  private readonly byAddress = new Map<string, Stranger>();
  private readonly room = new WaitingRoom<Stranger>((stranger) =>
    this.drop(stranger, "Too many connections have not shown the cluster's secret."),
  );

  constructor(
    private readonly limits: StrangerLimits,
    private readonly log: LinkLog,
    /** Called once for each connection whose caller has become known. */
    private readonly admitted: (session: ServerHttp2Session) => void,
  ) {}

  connected(socket: Socket): void {
    const address = callerOf(socket);
    if (socket.remoteAddress === undefined || this.byAddress.has(address)) return void socket.destroy();
    const timeout = (): void => {
      // gRPC's clients leave idle connections behind, which is not worth a warning.
      if (stranger.openCalls === 0) this.end(stranger);
      else this.drop(stranger, "The caller has not shown the cluster's secret in time.");
    };
    const timer = setTimeout(timeout, this.limits.lifetimeMs).unref();
    const stranger: Stranger = { address, socket, timer, openCalls: 0, receivedBytes: 0 };
    socket.once("close", () => this.forget(stranger));
    this.byAddress.set(address, stranger);
    this.room.enter(stranger, socket.remoteAddress, this.limits.connections);
  }

  sessionBegan(session: ServerHttp2Session): void {
    const stranger = this.byAddress.get(callerOf(session.socket));
    if (stranger === undefined) this.admitted(session);
    else stranger.session = session;
  }

  /** The caller at this address has shown the secret. */
  admit(address: string): void {
    const stranger = this.byAddress.get(address);
    if (stranger === undefined) return;
    this.forget(stranger);
    if (stranger.session?.destroyed === false) this.admitted(stranger.session);
  }

  /** Calls `serve`, unless the call exceeds a limit. */
  called(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, serve: () => void): void {
    const stranger = this.byAddress.get(callerOf(stream.session?.socket));
    // Its connection has just been dropped.
    if (stream.session?.destroyed !== false) return void stream.on("error", () => undefined);
    if (stranger === undefined) return serve();
    // A compressed request could unpack to a thousand times its size.
    const isCompressed = (headers["grpc-encoding"] ?? "identity") !== "identity";
    if (isCompressed || stranger.openCalls >= this.limits.openCalls) {
      // The caller gets the error. It means nothing on this side.
      return stream.on("error", () => undefined).close(constants.NGHTTP2_REFUSED_STREAM);
    }
    stranger.openCalls++;
    stream.once("close", () => stranger.openCalls--);
    serve();
    // This comes last, because a listener would start a stream that `serve` has not paused yet.
    this.limitBytes(stranger, stream);
  }

  wireBegan(socket: Socket): void {
    const stranger = this.byAddress.get(callerOf(socket));
    if (stranger === undefined) return;
    stranger.openCalls++;
    this.limitBytes(stranger, socket);
  }

  private limitBytes(stranger: Stranger, stream: Readable): void {
    const count = (chunk: Buffer): void => {
      if (!this.room.has(stranger)) return void stream.off("data", count);
      stranger.receivedBytes += chunk.length;
      if (stranger.receivedBytes <= this.limits.receivedBytes) return;
      this.drop(stranger, "The caller has sent too much without showing the cluster's secret.");
    };
    stream.on("data", count);
  }

  /** Ends the connections of all strangers. gRPC does not know those that are still in the handshake of TLS. */
  close(): void {
    for (const stranger of this.room) this.end(stranger);
  }

  private drop(stranger: Stranger, reason: string): void {
    this.log.failed(stranger.address, reason);
    this.end(stranger);
  }

  private end(stranger: Stranger): void {
    this.forget(stranger);
    // When gRPC stops, it would wait for ever for a session that is destroyed but not closed.
    stranger.session?.close();
    stranger.session?.destroy();
    stranger.socket.destroy();
  }

  private forget(stranger: Stranger): void {
    clearTimeout(stranger.timer);
    this.room.leave(stranger);
    if (this.byAddress.get(stranger.address) === stranger) this.byAddress.delete(stranger.address);
  }
}
