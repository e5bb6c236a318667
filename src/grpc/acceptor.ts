// The gRPC server of a node. It accepts streams from other nodes, checks their hellos and connects them to the lanes.
import type { ServerHttp2Stream } from "node:http2";
import { Server } from "@grpc/grpc-js";
import { BasaltError, errorText } from "../base/index";
import type { LaneName } from "../proto/index";
import type { PortService } from "./admin/unary-service";
import { HANDSHAKE_TIMEOUT_MS, greetingOf, helloTo } from "./handshake";
import type { Identity } from "./handshake";
import { introductionHandler } from "./introductions";
import type { Introduced } from "./introductions";
import type { Lane } from "./lane";
import type { LinkLog } from "./link-log";
import { CONNECTION_OPTIONS, PEER_SERVICE } from "./peer-service";
import { acceptCall, divertLaneCalls } from "./lane-calls";
import { serverCredentials } from "./tls";
import type { TlsFiles } from "../config/index";

export interface AcceptorOptions {
  readonly identity: Identity;
  readonly introduced: Introduced;
  /** The lane to a node, and its log. The node may be new. */
  readonly laneTo: (node: number, name: LaneName) => { readonly lane: Lane; readonly log: LinkLog };
  /** For refused streams. Their node ids prove nothing. */
  readonly strangers: LinkLog;
  /** Further services on the same port. */
  readonly services: readonly PortService[];
  readonly tls: TlsFiles | undefined;
}

export class Acceptor {
  private readonly server = new Server(CONNECTION_OPTIONS);
  private isClosed = false;

  constructor(private readonly options: AcceptorOptions) {
    const { identity, introduced } = options;
    this.server.addService(PEER_SERVICE, {
      meet: introductionHandler("meet", identity, introduced),
      join: introductionHandler("join", identity, introduced),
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
          divertLaneCalls(this.server, (stream) => this.accept(stream));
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
    return new Promise((resolve) => {
      this.server.tryShutdown(() => resolve());
      this.server.forceShutdown();
    });
  }

  private accept(stream: ServerHttp2Stream): void {
    const { identity, laneTo, strangers } = this.options;
    const socket = stream.session?.socket;
    const address =
      socket?.remoteAddress === undefined ? "unknown" : `${socket.remoteAddress}:${socket.remotePort ?? 0}`;
    const limit = setTimeout(() => call.end("There was no hello in time."), HANDSHAKE_TIMEOUT_MS).unref();
    let log = strangers;
    const received = (first: Buffer): void => {
      clearTimeout(limit);
      const greeting = greetingOf(first, identity);
      if (typeof greeting === "string") return call.end(greeting);
      const { from, lane: name } = greeting;
      const to = laneTo(from, name);
      log = to.log;
      call.write(helloTo(from, name, identity));
      to.lane.connect(call);
      log.connected();
    };
    const call = acceptCall(stream, { received }, (reason) => {
      clearTimeout(limit);
      if (!this.isClosed) log.failed(address, reason);
    });
  }
}
