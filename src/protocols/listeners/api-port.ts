// A port for an API other than Redis. README.md has the rules that all such ports keep.
//
//   accepted ──▶ TLS, if any ──▶ the protocol serves it ──a request logs in──▶ known
//   └────────────── a stranger: few of them, and not for long ─────────────┘
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";
import type { TlsCertificates } from "../../base/config/index";
import { errorText, listenFailure, withoutIpv4Mapping } from "../../base/primitives/index";
import type { Logger } from "../../base/observability/index";
import { rawReply } from "./http-replies";
import { Strangers } from "./strangers";
import type { StrangerLimits } from "./strangers";
import { TlsHandshakes } from "./tls-handshakes";

export interface PortLogin {
  /** Some request of this connection has logged in. */
  readonly isKnown: boolean;
}

export interface ApiProtocol<Login> {
  /** Must ask `login` about every request before it reads the request's body. */
  serve(socket: Socket, login: Login): void;
  /** Lets open requests finish for a moment. */
  close(): Promise<void>;
}

export interface ConnectionLimits extends StrangerLimits {
  readonly connections: number;
}

export interface ApiPortOptions<Login> {
  /** The login calls `known` when a request of its connection has succeeded in logging in. */
  readonly newLogin: (remoteAddress: string, known: () => void) => Login;
  readonly certificates: TlsCertificates | undefined;
  /** The protocols that TLS offers, such as "h2". */
  readonly alpn: readonly string[];
  /** The port has no logins. So its connections stay strangers, but need not hurry. It also speaks plain HTTP beside TLS. */
  readonly isPublic?: boolean;
  readonly limits: ConnectionLimits;
  readonly logger: Logger;
  /** Called for the first connection. So a node whose clients use only Redis never loads the protocol's code. */
  readonly load: () => Promise<ApiProtocol<Login>>;
}

/** A machine that disappears without a word must not keep its place for ever. */
const KEEP_ALIVE_MS = 60_000;

/** The answer to plain HTTP. The router's clients read `error`, and DynamoDB's read `message`. */
const message = "This port needs TLS. Use an address with https://.";
const TLS_REQUIRED = rawReply("400 Bad Request", { error: { code: "TLS_REQUIRED", message }, message });

export class ApiPort<Login extends PortLogin> {
  readonly server: Server;
  private readonly sockets = new Set<Socket>();
  private readonly strangers: Strangers;
  private readonly tls: TlsHandshakes | undefined;
  private protocol: Promise<ApiProtocol<Login>> | undefined;

  constructor(private readonly options: ApiPortOptions<Login>) {
    const { certificates, alpn, limits } = options;
    this.strangers = new Strangers(limits, (socket) => {
      this.sockets.delete(socket);
      socket.destroy();
    });
    this.tls = certificates && new TlsHandshakes(certificates, alpn);
    const settings = {
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
      pauseOnConnect: true,
    };
    this.server = createServer(settings, (socket) => this.accept(socket));
  }

  get connections(): number {
    return this.sockets.size;
  }

  /** Returns the port. Throws BasaltError LISTEN_FAILED. */
  async listen(host: string, port: number): Promise<number> {
    const { server, options } = this;
    const error = await whyNotListening(
      server.listen({ host, port, backlog: options.limits.queuedStrangers }),
    );
    if (error !== undefined) throw listenFailure(host, port, error.code, errorText(error), error);
    // If a connection cannot be accepted, for example because file descriptors ran out, only that client is affected.
    server.on("error", (err) => options.logger.warn({ err }, "a connection could not be accepted"));
    return (server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    this.server.close();
    this.strangers.close();
    await (await this.protocol)?.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(socket: Socket): void {
    const { newLogin, limits } = this.options;
    const { remoteAddress } = socket;
    if (this.sockets.size >= limits.connections) this.strangers.makeRoom();
    if (remoteAddress === undefined || this.sockets.size >= limits.connections) return void socket.destroy();
    this.sockets.add(socket);
    // A broken connection is closed, and concerns only its client.
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      this.strangers.leave(socket);
      this.sockets.delete(socket);
    });
    const login = newLogin(withoutIpv4Mapping(remoteAddress), () => this.strangers.leave(socket));
    if (login.isKnown && this.tls === undefined) void this.serve(socket, login);
    else this.strangers.enter(socket, remoteAddress, () => this.serve(socket, login));
  }

  private async serve(socket: Socket, login: Login): Promise<void> {
    const { isPublic = false } = this.options;
    this.protocol ??= this.options.load();
    const protocol = await this.protocol;
    const ready = (stream: Socket): void => {
      if (!this.server.listening) stream.destroy();
      if (stream.destroyed) return;
      if (login.isKnown) this.strangers.leave(socket);
      if (isPublic) this.strangers.tolerate(socket);
      protocol.serve(stream, login);
      // The socket was accepted paused. Node's HTTP/2 takes it over, but does not start to read.
      stream.read(0);
    };
    if (this.tls === undefined) ready(socket);
    else if (!socket.destroyed)
      this.tls.begin(socket, ready, () => (isPublic ? ready(socket) : this.refusePlain(socket)));
  }

  private refusePlain(socket: Socket): void {
    if (this.options.alpn.includes("http/1.1")) socket.end(TLS_REQUIRED).resume();
    else socket.destroy();
  }
}

function whyNotListening(server: Server): Promise<NodeJS.ErrnoException | undefined> {
  return once(server, "listening").then(
    () => undefined,
    (error: Error) => error,
  );
}

/** Opens a port for a moment. undefined if it is free. */
export async function whyTaken(host: string, port: number): Promise<NodeJS.ErrnoException | undefined> {
  const server = createServer((socket) => socket.destroy());
  const error = await whyNotListening(server.listen(port, host));
  if (error === undefined) await once(server.close(), "close");
  return error;
}
