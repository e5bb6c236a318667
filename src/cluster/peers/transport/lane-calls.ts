// The two sides of the gRPC call `Peer.Connect`, which carries a lane. Both use Node's `http2` directly (message-stream.ts says why).
//
// The accepting side shares its port with the services of @grpc/grpc-js. Version 1.14 gives no access to its HTTP/2 servers, so this
// file takes them from a private field. If that field changes, no node can start (test/unit/cluster/peers/private-fields.test.ts).
import { EventEmitter } from "node:events";
import { connect } from "node:http2";
import type {
  ClientHttp2Session,
  Http2Server,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
  Settings,
} from "node:http2";
import type { Socket } from "node:net";
import { escape, unescape } from "node:querystring";
import { Server as TlsServer } from "node:tls";
import { status as Status } from "@grpc/grpc-js";
import type { Server } from "@grpc/grpc-js";
import { assert } from "../../../base/primitives/index";
import type { TlsFiles } from "../../../base/config/index";
import { MessageStream } from "./message-stream";
import { CONNECT_PATH, PING_EVERY_MS, RECEIVE_WINDOW_BYTES } from "./peer-service";
import { RELAY_PREFACE } from "../connecting/relay";
import { connectionOptions } from "./tls";
import { TRUNK_PREFACE } from "./trunk";
import type { MessageListener } from "./wires";

const CONTENT_TYPE = "application/grpc+proto";
/** With HTTP/2's default window of 64 KiB, a command of 40 MB would need 640 round trips. */
const SETTINGS: Settings = { initialWindowSize: RECEIVE_WINDOW_BYTES };
/** Enough for the window and for the longest message. Node's default of 10 is not. */
const SESSION_MEMORY_MB = 64;

type Ended = (reason: string) => void;

/** Opens a call on a TCP connection of its own. Otherwise a heartbeat would wait behind log entries in the socket. */
export function openCall(
  address: string,
  tls: TlsFiles | undefined,
  listener: MessageListener,
  ended: Ended,
): MessageStream {
  const options = {
    settings: SETTINGS,
    maxSessionMemory: SESSION_MEMORY_MB,
    ...(tls && connectionOptions(tls)),
  };
  const session = connect(`${tls === undefined ? "http" : "https"}://${address}`, options);
  const stream = session.request({
    ":method": "POST",
    ":path": CONNECT_PATH,
    "content-type": CONTENT_TYPE,
    te: "trailers",
  });
  const pings = pingRegularly(session, () => call.end("It does not answer pings."));
  const call = new MessageStream(stream, listener, (reason) => {
    clearInterval(pings);
    session.destroy();
    ended(reason);
  });
  session.on("error", (error: Error) => call.end(`The connection has failed: ${error.message}.`));
  session.once("connect", () => {
    if (!session.destroyed) session.setLocalWindowSize(RECEIVE_WINDOW_BYTES);
  });
  // A call that ends before its first message may have its status in the response.
  for (const event of ["response", "trailers"]) {
    stream.on(event, ({ "grpc-message": reason }: IncomingHttpHeaders) => {
      if (typeof reason === "string") call.end(unescape(reason));
    });
  }
  return call;
}

function pingRegularly(session: ClientHttp2Session, unanswered: () => void): NodeJS.Timeout {
  let isAnswered = true;
  const ping = (): void => {
    if (!isAnswered || session.destroyed) return unanswered();
    isAnswered = false;
    session.ping((error) => {
      isAnswered = error === null;
    });
  };
  return setInterval(ping, PING_EVERY_MS).unref();
}

/** Answers a call. When it ends, the other side gets the reason as its status. */
export function acceptCall(
  stream: ServerHttp2Stream,
  listener: MessageListener,
  ended: Ended,
): MessageStream {
  if (!stream.closed && !stream.destroyed)
    stream.respond({ "content-type": CONTENT_TYPE }, { waitForTrailers: true });
  return new MessageStream(stream, listener, (reason) => {
    const status = { "grpc-status": Status.FAILED_PRECONDITION, "grpc-message": escape(reason) };
    stream.once("wantTrailers", () => stream.sendTrailers(status));
    stream.end();
    ended(reason);
  });
}

/** Lets the other side send at full speed. A connection has a window for each of its streams, and one for all of them. */
export function widenWindows(session: ServerHttp2Session): void {
  session.settings(SETTINGS);
  session.setLocalWindowSize(RECEIVE_WINDOW_BYTES);
}

export interface PortListener {
  /** A TCP connection was accepted. */
  connected(socket: Socket): void;
  /** It begins like a trunk or a relay, and is paused. gRPC never sees it. */
  wireBegan(socket: Socket, firstByte: number): void;
  sessionBegan(session: ServerHttp2Session): void;
  /** `leaveToGrpc` serves any call but that of a lane. */
  called(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, leaveToGrpc: () => void): void;
}

/** Shows all connections and calls to `listener` before gRPC serves them. Call it when the server has opened its port. */
export function interceptPort(server: Server, listener: PortListener): void {
  const field: unknown = Reflect.get(server, "http2Servers");
  assert(field instanceof Map && field.size > 0, "gRPC keeps its HTTP/2 servers in a map");
  const listening: ReadonlyMap<unknown, unknown> = field;
  for (const each of listening.keys()) {
    assert(isHttp2Server(each), "the keys of this map are the servers");
    divertTrunks(each, listener);
    each.prependListener("connection", (socket: Socket) => listener.connected(socket));
    each.on("session", (session) => listener.sessionBegan(session));
    const [serveOther] = each.listeners("stream");
    assert(serveOther !== undefined, "gRPC listens for streams");
    each.removeAllListeners("stream");
    each.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      listener.called(stream, headers, () => void Reflect.apply(serveOther, each, [stream, headers]));
    });
  }
}

/** Lets HTTP/2 see a connection only when its first byte shows that it is neither a trunk nor a relay. */
function divertTrunks(server: EventEmitter, listener: PortListener): void {
  const event = server instanceof TlsServer ? "secureConnection" : "connection";
  const others = server.listeners(event);
  server.removeAllListeners(event);
  server.on(event, (socket: Socket) => {
    const giveUp = (): void => void socket.destroy();
    socket.on("error", giveUp).once("end", giveUp);
    socket.once("data", (first: Buffer) => {
      socket.off("end", giveUp).pause().unshift(first);
      if (first[0] === TRUNK_PREFACE[0] || first[0] === RELAY_PREFACE[0])
        listener.wireBegan(socket, first[0]!);
      else for (const other of others) Reflect.apply(other, server, [socket]);
    });
  });
}

function isHttp2Server(value: unknown): value is Http2Server {
  return value instanceof EventEmitter && "updateSettings" in value;
}
