// The socket layer over Node's `net`. It works wherever Node does, but each reply block is a write of its own.
//
// The port with TLS and the Unix socket always use it, also if the plain port uses the addon.
import * as net from "node:net";
import * as tls from "node:tls";
import { errorText, listenFailure, withoutIpv4Mapping } from "../../../base/primitives/index";
import type { OutputBlock, OutputBlockPool } from "../../../formats/resp/index";
import type { AcceptSocket, ClientSocket, Listener, TlsCertificates } from "./socket-layer";
import { certificateNamesOf } from "./certificate-names";
import { Handshakes } from "./handshakes";

class NetSocket implements ClientSocket {
  private readonly socket: net.Socket;
  private readonly pool: OutputBlockPool;
  readonly remoteAddress: string;
  readonly localAddress: string;
  readonly isEncrypted: boolean;

  /** `path` is that of a Unix socket. As in Redis, both its ends have that address, with the port 0. */
  constructor(socket: net.Socket, pool: OutputBlockPool, path?: string) {
    this.socket = socket;
    this.pool = pool;
    this.remoteAddress = path === undefined ? address(socket.remoteAddress, socket.remotePort) : `${path}:0`;
    this.localAddress = path === undefined ? address(socket.localAddress, socket.localPort) : `${path}:0`;
    this.isEncrypted = socket instanceof tls.TLSSocket;
  }

  get fileDescriptor(): number {
    const handle = (this.socket as { _handle?: { fd?: number } | null })._handle;
    return handle?.fd ?? -1;
  }

  get bufferedBytes(): number {
    return this.socket.writableLength;
  }

  write(block: OutputBlock): void {
    // A stream reports a write after its end as an error, and then drops the bytes that it still holds.
    if (this.socket.writableEnded || this.socket.destroyed) return this.pool.release(block);
    this.socket.write(block.filled(), () => this.pool.release(block));
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  end(): void {
    this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }
}

const SOCKET_OPTIONS = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: 300_000,
  allowHalfOpen: true,
} as const;

function serve(socket: net.Socket, pool: OutputBlockPool, accept: AcceptSocket, path?: string): void {
  const client = new NetSocket(socket, pool, path);
  const handler = accept(client);
  socket.on("data", (bytes: Buffer) => handler.chunk(bytes));
  socket.on("drain", () => handler.drained());
  socket.on("end", () => {
    if (handler.peerEnded === undefined) client.end();
    else handler.peerEnded();
  });
  // "close" follows every error, and a reset by the client needs no answer.
  socket.on("error", () => undefined);
  socket.on("close", () => handler.closed());
}

/** Listens on host and port; port 0 takes any free one. Throws a BasaltError LISTEN_FAILED that says what to do. */
export function listenNet(
  host: string,
  port: number,
  pool: OutputBlockPool,
  accept: AcceptSocket,
): Promise<Listener> {
  return open(
    host,
    port,
    net.createServer(SOCKET_OPTIONS, (socket) => serve(socket, pool, accept)),
  );
}

/** The server for a Unix socket, whose path must be absolute. The caller lets it listen, or hands it connections. */
export function unixServer(path: string, pool: OutputBlockPool, accept: AcceptSocket): net.Server {
  const shown = Buffer.from(path).toString("latin1").replace(/\s/g, "?");
  const server = net.createServer({ allowHalfOpen: true }, (socket) => serve(socket, pool, accept, shown));
  // Failing to accept one connection must not stop the server.
  return server.on("error", () => undefined);
}

function secureContext({ certificate, key, clientAuthority }: TlsCertificates): tls.SecureContextOptions {
  return { cert: certificate, key, ca: clientAuthority };
}

/** The same for clients that use TLS. */
export function listenTls(
  host: string,
  port: number,
  certificates: TlsCertificates,
  pool: OutputBlockPool,
  accept: AcceptSocket,
  handshakes = new Handshakes(),
): Promise<Listener> {
  const { clientAuthority, needsClientCertificate, userField } = certificates;
  const server = tls.createServer(
    {
      ...SOCKET_OPTIONS,
      ...secureContext(certificates),
      requestCert: clientAuthority !== undefined,
      rejectUnauthorized: needsClientCertificate,
    },
    (socket) => {
      handshakes.completed(socket);
      // A client may show no certificate if that is optional, but not a wrong one.
      const hasWrongOne = !socket.authorized && socket.getPeerX509Certificate() !== undefined;
      if (clientAuthority !== undefined && hasWrongOne) return void socket.destroy();
      const certifiedUsers = userField && certificateNamesOf(socket, userField);
      serve(socket, pool, (client) => accept(Object.assign(client, { certifiedUsers })));
    },
  );
  certificates.whenRenewed?.(() => server.setSecureContext(secureContext(certificates)));
  server.on("connection", (socket: net.Socket) => handshakes.began(socket));
  return open(host, port, server);
}

function open(host: string, port: number, server: net.Server): Promise<Listener> {
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      reject(listenFailure(host, port, error.code, errorText(error), error));
    });
    server.listen({ host, port, backlog: 511 }, () => {
      server.removeAllListeners("error");
      // Failing to accept one connection (no file descriptor or memory left) must not stop the server.
      server.on("error", () => undefined);
      const bound = server.address() as net.AddressInfo;
      resolve({
        api: "libuv",
        host,
        port: bound.port,
        server,
        // Node passes every write to the kernel immediately.
        flush: () => undefined,
        close: () => new Promise<void>((done) => server.close(() => done())),
      });
    });
  });
}

function address(host: string | undefined, port: number | undefined): string {
  if (host === undefined) return "?:0";
  return host.includes(":") ? withoutIpv4Mapping(`[${host}]:${port}`) : `${host}:${port}`;
}
