// The gRPC server of a node. It limits strangers, and passes the streams and trunks of other nodes to `admission.ts`.
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { Server, status } from "@grpc/grpc-js";
import { callerAddress } from "../../../database/access/index";
import { BasaltError, errorText } from "../../../base/primitives/index";
import { SECRET_HEADER, admitsCaller, secretsOf } from "../admin/cluster-secret";
import type { PortService } from "../admin/schema-file";
import type { Admission, Caller } from "../connecting/admission";
import { busyHandler } from "../busy/busy-call";
import type { Identity } from "../connecting/handshake";
import { introductionHandler } from "../introductions";
import type { Introduced } from "../introductions";
import type { LinkLog } from "../connecting/link-log";
import { CONNECTION_OPTIONS, CONNECT_PATH, PEER_SERVICE } from "./peer-service";
import { acceptCall, interceptPort, widenWindows } from "./lane-calls";
import { Strangers, callerOf } from "../connecting/strangers";
import type { StrangerLimits } from "../connecting/strangers";
import { serverCredentials } from "./tls";
import type { TlsFiles } from "../../../base/config/index";
import type { OpenCall } from "./wires";

export interface AcceptorOptions {
  readonly identity: Identity;
  readonly introduced: Introduced;
  /** A sign has come from a busy node. */
  readonly busy: (node: number) => void;
  readonly admission: Admission;
  readonly strangerLog: LinkLog;
  readonly strangerLimits: StrangerLimits;
  /** Further services on the same port. */
  readonly services: readonly PortService[];
  readonly tls: TlsFiles | undefined;
}

const LOOPBACK = "127.0.0.1";

/** Without a secret or TLS, the port serves only its own machine. A proxy there must not open it to others. */
function refuseProxied(stream: ServerHttp2Stream): void {
  const message = "A proxy has passed this call on. That needs a cluster with --cluster-secret or TLS.";
  const headers = {
    "content-type": "application/grpc",
    "grpc-status": status.PERMISSION_DENIED,
    "grpc-message": encodeURI(message),
  };
  // The caller may be gone already, which means nothing on this side.
  stream.on("error", () => undefined);
  if (!stream.closed && !stream.destroyed) stream.respond(headers, { endStream: true });
}

export class Acceptor {
  private readonly server = new Server(CONNECTION_OPTIONS);
  private readonly strangers: Strangers;

  constructor(private readonly options: AcceptorOptions) {
    const { identity, introduced } = options;
    this.strangers = new Strangers(options.strangerLimits, options.strangerLog, widenWindows);
    const admit = (caller: string): void => this.strangers.admit(caller);
    this.server.addService(PEER_SERVICE, {
      meet: introductionHandler("meet", identity, introduced, admit),
      join: introductionHandler("join", identity, introduced, admit),
      busy: busyHandler(identity, options.busy),
    });
    for (const { definition, implementation } of options.services) {
      this.server.addService(definition, implementation);
    }
  }

  /** Returns the port. */
  listen(host: string, port: number): Promise<number> {
    const address = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
    return new Promise((resolve, reject) => {
      this.server.bindAsync(address, serverCredentials(this.options.tls), (error, bound) => {
        if (error === null) {
          interceptPort(this.server, {
            connected: (socket) => this.strangers.connected(socket),
            wireBegan: (socket, firstByte) => this.acceptWire(socket, firstByte),
            sessionBegan: (session) => this.strangers.sessionBegan(session),
            called: (stream, headers, leaveToGrpc) => this.route(stream, headers, leaveToGrpc),
          });
          return resolve(bound);
        }
        const message = `Other nodes cannot connect, because ${address} cannot be opened: ${errorText(error)}.`;
        reject(new BasaltError("GRPC_PORT_UNAVAILABLE", message, { cause: error }));
      });
    });
  }

  /** Ends all streams and resolves when the port is free. */
  close(): Promise<void> {
    this.strangers.close();
    return new Promise((resolve) => {
      this.server.tryShutdown(() => resolve());
      this.server.forceShutdown();
    });
  }

  private route(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, leaveToGrpc: () => void): void {
    const address = callerOf(stream.session?.socket);
    const { identity, tls } = this.options;
    if (
      secretsOf(identity).includes("") &&
      tls === undefined &&
      callerAddress(LOOPBACK, headers) !== LOOPBACK
    )
      return this.strangers.called(stream, headers, () => refuseProxied(stream));
    if (headers[":path"] === CONNECT_PATH) {
      const open: OpenCall = (listener, ended) => acceptCall(stream, listener, ended);
      return this.strangers.called(stream, headers, () =>
        this.options.admission.acceptCall(open, this.callerAt(address)),
      );
    }
    if (admitsCaller(String(headers[SECRET_HEADER] ?? ""), identity)) this.strangers.admit(address);
    this.strangers.called(stream, headers, leaveToGrpc);
  }

  private acceptWire(socket: Socket, firstByte: number): void {
    this.options.admission.acceptWire(socket, firstByte, this.callerAt(callerOf(socket)));
    this.strangers.wireBegan(socket);
    socket.resume();
  }

  private callerAt(address: string): Caller {
    return { address, admit: () => this.strangers.admit(address) };
  }
}
