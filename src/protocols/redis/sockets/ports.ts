// The ports of a server: one for plain connections, one for clients that use TLS, and a Unix socket. Each may be missing.
import type { Server } from "node:net";
import type { Scheduler } from "../../../base/primitives/index";
import type { OutputBlockPool } from "../../../formats/resp/index";
import { Handshakes } from "./handshakes";
import { listenNative } from "./native-sockets";
import { listenNet, listenTls, unixServer } from "./net-sockets";
import type { ClientSocket, Listener, SocketHandler, SocketLayerName, TlsCertificates } from "./socket-layer";

export interface PortOptions {
  readonly pool: OutputBlockPool;
  readonly scheduler: Scheduler;
  /** The layer of plain connections. TLS always uses Node's. */
  readonly layer: SocketLayerName;
  /** The number of I/O threads for plain connections. */
  readonly threads: number;
  readonly accept: (socket: ClientSocket) => SocketHandler;
  /** How many more clients the server may have. */
  readonly freePlaces: () => number;
}

export class Ports {
  private plain: Listener | undefined;
  private encrypted: Listener | undefined;
  private unix: Server | undefined;
  private closed: Promise<void> | undefined;
  private readonly handshakes: Handshakes;

  constructor(private readonly options: PortOptions) {
    this.handshakes = new Handshakes(options.freePlaces);
  }

  private readonly accept = (socket: ClientSocket): SocketHandler => {
    const handler = this.options.accept(socket);
    this.handshakes.trim();
    return handler;
  };

  /** Throws BasaltError LISTEN_FAILED. */
  async listen(host: string, port: number): Promise<Listener> {
    const { accept } = this;
    const { layer, pool, scheduler, threads } = this.options;
    this.plain =
      layer === "net"
        ? await listenNet(host, port, pool, accept)
        : await listenNative(host, port, { pool, scheduler, accept, threads, batches: layer === "native" });
    return this.plain;
  }

  /** Throws BasaltError LISTEN_FAILED. */
  async listenTls(host: string, port: number, certificates: TlsCertificates): Promise<Listener> {
    this.encrypted = await listenTls(
      host,
      port,
      certificates,
      this.options.pool,
      this.accept,
      this.handshakes,
    );
    return this.encrypted;
  }

  /** See `unixServer`. */
  serveUnix(path: string): Server {
    this.unix = unixServer(path, this.options.pool, this.accept);
    return this.unix;
  }

  /** 0 if the port is closed. */
  get port(): number {
    return this.plain?.port ?? 0;
  }

  /** 0 if the port is closed. */
  get tlsPort(): number {
    return this.encrypted?.port ?? 0;
  }

  /** The system interface that serves the sockets, such as epoll. */
  get api(): string {
    return (this.plain ?? this.encrypted)?.api ?? "none";
  }

  /** Sends everything that was written to clients in this turn. */
  flush(): void {
    this.plain?.flush();
  }

  /** Stops accepting. Resolves when the last connection has ended. */
  close(): Promise<void> {
    this.handshakes.close();
    const { plain, encrypted, unix } = this;
    this.closed ??= Promise.all([
      plain?.close(),
      encrypted?.close(),
      unix && new Promise((resolve) => unix.close(resolve)),
    ]).then(() => undefined);
    return this.closed;
  }
}
