// The HTTP server for monitoring: `/metrics` for Prometheus, `/health` and `/ready` for the system that starts and
// watches the node, and pages that show its state.
//
// Answers are small and come from memory. Slow clients are cut off by time limits, and the number of connections is
// limited, so monitoring cannot harm the database.
//
// With certificates, the port speaks both TLS and plain HTTP, because many probes know only the latter.
import { createServer } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer as createListener } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";
import { BasaltError, WaitingRoom, errorText } from "../base/index";
import type { Metrics } from "./metrics";

/** The checks behind `/health` and `/ready`. Each returns undefined if all is well, otherwise the reason. */
export interface Probes {
  /** Why this process should be replaced. */
  whyUnhealthy(): string | undefined;
  /** Why this node cannot serve clients now. */
  whyNotReady(): string | undefined | Promise<string | undefined>;
}

export interface MetricsServerOptions {
  readonly host: string;
  /** With 0, the system chooses a free port. */
  readonly port: number;
  readonly metrics: Pick<Metrics, "contentType" | "text">;
  readonly probes: Probes;
  /** Further pages by path, as JSON. */
  readonly pages: Readonly<Record<string, () => object>>;
  readonly tls?: MetricsTls | undefined;
}

interface MetricsTls {
  /** Calls `ready` after the handshake, or `plain` if the client speaks no TLS. */
  readonly handshakes: { begin(socket: Socket, ready: (secure: Socket) => void, plain: () => void): void };
  /** Plain HTTP gets only the probes. */
  readonly isRequired: boolean;
}

export interface MetricsServer {
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

const MAX_CONNECTIONS = 64;
const REQUEST_TIMEOUT_MS = 10_000;
const IDLE_TIMEOUT_MS = 5_000;
const TIMEOUT_CHECK_MS = 1000;
/** Requests of one connection whose answers have not left. */
const MAX_PIPELINED = 4;

export async function startMetricsServer(options: MetricsServerOptions): Promise<MetricsServer> {
  const server = createServer({
    requestTimeout: REQUEST_TIMEOUT_MS,
    headersTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: TIMEOUT_CHECK_MS,
  });
  server.keepAliveTimeout = IDLE_TIMEOUT_MS;
  server.timeout = REQUEST_TIMEOUT_MS;
  // Idle connections must not keep a health check out, or the node would be replaced.
  const connections = new WaitingRoom<Socket>((socket) => socket.destroy());
  const listener = createListener({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true }, (socket) => {
    const timer = setTimeout(() => socket.destroy(), REQUEST_TIMEOUT_MS).unref();
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      clearTimeout(timer);
      connections.leave(socket);
    });
    connections.enter(socket, socket.remoteAddress ?? "", MAX_CONNECTIONS);
    const serve = (stream: Socket): void => {
      clearTimeout(timer);
      server.emit("connection", stream);
      stream.resume();
    };
    if (options.tls === undefined) serve(socket);
    else options.tls.handshakes.begin(socket, serve, () => serve(socket));
  });
  const unanswered = new WeakMap<Socket, number>();
  server.on("request", (request, response) => {
    const { socket } = request;
    const earlier = unanswered.get(socket) ?? 0;
    if (earlier >= MAX_PIPELINED) return void socket.destroy();
    unanswered.set(socket, earlier + 1);
    response.once("finish", () => unanswered.set(socket, unanswered.get(socket)! - 1));
    answer(options, request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else send(response, 500, "text/plain", `${errorText(error)}\n`);
    });
  });
  await listen(listener, options.host, options.port);
  // Node enforces its time limits only from this event on.
  server.emit("listening");
  return {
    port: (listener.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close();
        listener.close(() => resolve());
        connections.shrinkTo(0);
      }),
  };
}

async function answer(
  { metrics, probes, pages, tls }: MetricsServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  request.resume();
  if (request.method !== "GET" && request.method !== "HEAD") {
    response.setHeader("Allow", "GET, HEAD");
    return send(response, 405, "text/plain", "only GET and HEAD are allowed\n");
  }
  const [path = "/"] = (request.url ?? "/").split("?", 1);
  if (tls?.isRequired === true && !("encrypted" in request.socket) && path !== "/health" && path !== "/ready")
    return send(response, 403, "text/plain", "this page needs TLS; use https://\n");
  switch (path) {
    case "/metrics":
      return send(response, 200, metrics.contentType, await metrics.text());
    case "/health":
      return sendStatus(response, probes.whyUnhealthy());
    case "/ready":
      return sendStatus(response, probes.whyUnhealthy() ?? (await probes.whyNotReady()));
    default: {
      const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
      if (page !== undefined) return send(response, 200, "application/json", `${JSON.stringify(page())}\n`);
      const others = ["/metrics", "/health", ...Object.keys(pages)].join(", ");
      return send(response, 404, "text/plain", `not found; this server has ${others} and /ready\n`);
    }
  }
}

function sendStatus(response: ServerResponse, whyNot: string | undefined): void {
  const body = whyNot === undefined ? { status: "ok" } : { status: "unavailable", reason: whyNot };
  send(response, whyNot === undefined ? 200 : 503, "application/json", `${JSON.stringify(body)}\n`);
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  const bytes = Buffer.from(body);
  response.writeHead(status, {
    "Content-Type": type,
    "Content-Length": bytes.length,
    "Cache-Control": "no-store",
  });
  response.end(bytes);
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const why = error.code === "EADDRINUSE" ? "is in use" : `cannot be opened (${errorText(error)})`;
      const sentence = `The metrics port ${port} on ${host} ${why}. Choose another one with --router-metrics-port, or set that option to off.`;
      reject(new BasaltError("PORT_UNAVAILABLE", sentence, { cause: error }));
    });
    server.listen(port, host, () => {
      server.removeAllListeners("error");
      // If a connection cannot be accepted, for example because file descriptors ran out,
      // only that client is affected.
      server.on("error", () => undefined);
      resolve();
    });
  });
}
