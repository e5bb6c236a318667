// The gRPC server of a node. It accepts streams from other nodes, checks their hellos and connects them to the lanes.
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { Server } from "@grpc/grpc-js";
import { BasaltError, errorText } from "../base/index";
import type { LaneName } from "../proto/index";
import { SECRET_HEADER, isSameSecret } from "./admin/cluster-secret";
import type { PortService } from "./admin/unary-service";
import { busyHandler } from "./busy/busy-call";
import { HANDSHAKE_TIMEOUT_MS, greetingOf, helloTo } from "./handshake";
import type { Identity } from "./handshake";
import { introductionHandler } from "./introductions";
import type { Introduced } from "./introductions";
import type { Lane } from "./lane";
import type { OpenCall } from "./lane-call";
import type { LinkLog } from "./link-log";
import { CONNECTION_OPTIONS, CONNECT_PATH, PEER_SERVICE } from "./peer-service";
import { acceptCall, interceptPort, widenWindows } from "./lane-calls";
import { Strangers, callerOf } from "./strangers";
import type { StrangerLimits } from "./strangers";
import { serverCredentials } from "./tls";
import { Trunk } from "./trunk";
import type { TlsFiles } from "../config/index";

export interface AcceptorOptions {
  readonly identity: Identity;
  readonly introduced: Introduced;
  /** A sign has come from a busy node. */
  readonly busy: (node: number) => void;
  /** The lane to a node, and its log. The node may be new. */
  readonly laneTo: (node: number, name: LaneName) => { readonly lane: Lane; readonly log: LinkLog };
  /** For refused streams. Their node ids prove nothing. */
  readonly strangerLog: LinkLog;
  readonly strangerLimits: StrangerLimits;
  /** Further services on the same port. */
  readonly services: readonly PortService[];
  readonly tls: TlsFiles | undefined;
}

export class Acceptor {
  private readonly server = new Server(CONNECTION_OPTIONS);
  private readonly strangers: Strangers;
  private isClosed = false;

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
            trunkBegan: (socket) => this.acceptTrunk(socket),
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
    this.isClosed = true;
    this.strangers.close();
    return new Promise((resolve) => {
      this.server.tryShutdown(() => resolve());
      this.server.forceShutdown();
    });
  }

  private route(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, leaveToGrpc: () => void): void {
    const address = callerOf(stream.session?.socket);
    if (headers[":path"] === CONNECT_PATH) {
      const open: OpenCall = (listener, ended) => acceptCall(stream, listener, ended);
      return this.strangers.called(stream, headers, () => this.accept(open, address));
    }
    const { secret } = this.options.identity;
    if (secret === "" || isSameSecret(String(headers[SECRET_HEADER] ?? ""), secret))
      this.strangers.admit(address);
    this.strangers.called(stream, headers, leaveToGrpc);
  }

  private acceptTrunk(socket: Socket): void {
    const address = callerOf(socket);
    const trunk = new Trunk(socket, (channel) =>
      this.accept((listener, ended) => trunk.open(channel, listener, ended), address),
    );
    this.strangers.trunkBegan(socket);
    socket.resume();
  }

  private accept(open: OpenCall, address: string): void {
    const { identity, laneTo, strangerLog } = this.options;
    const limit = setTimeout(() => call.end("There was no hello in time."), HANDSHAKE_TIMEOUT_MS).unref();
    let log = strangerLog;
    const received = (first: Buffer): void => {
      clearTimeout(limit);
      const greeting = greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      this.strangers.admit(address);
      const { from, lane: name } = greeting;
      const to = laneTo(from, name);
      log = to.log;
      call.write(helloTo(from, name, identity));
      to.lane.connect(call);
      log.connected();
    };
    const call = open({ received }, (reason) => {
      clearTimeout(limit);
      if (!this.isClosed) log.failed(address, reason);
    });
  }
}
