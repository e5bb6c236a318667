// The HTTP server for monitoring: `/metrics` for Prometheus, `/health` and `/ready` for the system that starts and
// watches the node, and pages that show its state.
//
// Answers are small and come from memory. Slow clients are cut off by time limits, and the number of connections is
// limited, so monitoring cannot harm the database.
//
// With certificates, the port speaks both TLS and plain HTTP, because many probes know only the latter.
import type { IncomingMessage, ServerResponse } from "node:http";
import { BasaltError, errorText } from "../../../base/primitives/index";
import { badOption } from "../../../base/config/index";
import type { ServerConfig, TlsCertificates } from "../../../base/config/index";
import type { Logger, Metrics } from "../../../base/observability/index";
import {
  ApiPort,
  HTTP_LIMITS,
  HttpConnections,
  STRANGER_LIMITS,
  sendUncached as send,
} from "../../../protocols/listeners/index";
import type { PortLogin } from "../../../protocols/listeners/index";

/** The checks behind `/health` and `/ready`. Each returns undefined if all is well, otherwise the reason. */
export interface Probes {
  /** Why this process should be replaced. */
  whyUnhealthy(): string | undefined;
  /** Why this node cannot serve clients now. */
  whyNotReady(): string | undefined | Promise<string | undefined>;
}

/** If TLS is required, plain HTTP gets only the probes. */
export interface MetricsServerOptions extends Pick<ServerConfig, "host" | "metricsTls"> {
  /** With 0, the system chooses a free port. */
  readonly port: number;
  readonly metrics: Pick<Metrics, "contentType" | "text">;
  readonly probes: Probes;
  /** Further pages by path, as JSON. */
  readonly pages: Readonly<Record<string, () => object>>;
  /** The port has TLS whenever the process has certificates for its clients. */
  readonly certificates: TlsCertificates | undefined;
  readonly logger: Logger;
}

export interface MetricsServer {
  readonly port: number;
  /** Also closes open connections. */
  close(): Promise<void>;
}

const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** No connection ever logs in, so a new one replaces one of the host with the most. Idle ones must not keep a health check out, or the node would be replaced. */
const PORT_LIMITS = { ...STRANGER_LIMITS, connections: 64, graceMs: LONGEST_TIMER_MS };
const LIMITS = {
  ...HTTP_LIMITS,
  stallMs: 10_000,
  requestMs: 10_000,
  idleMs: 5000,
  pipelined: { stranger: 4, known: 4 },
};

/** Throws BasaltError BAD_OPTION or PORT_UNAVAILABLE. */
export async function startMetricsServer(options: MetricsServerOptions): Promise<MetricsServer> {
  const { host, port, certificates, metricsTls, logger } = options;
  if (metricsTls === "required" && certificates === undefined)
    throw badOption("--metrics-tls required needs TLS on a port for clients, whose certificate it uses.");
  const http = new HttpConnections<PortLogin>(LIMITS, (request, response, connection) => {
    if (!http.begin(connection, response)) return;
    answer(options, request, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else send(response, 500, "text/plain", `${errorText(error)}\n`);
    });
  });
  // A probe may hang, too.
  http.server.timeout = LIMITS.stallMs;
  const listener = new ApiPort<PortLogin>({
    newLogin: () => ({ isKnown: false }),
    isPublic: true,
    certificates,
    alpn: ["http/1.1"],
    limits: PORT_LIMITS,
    logger,
    // The stop waits for no scraper.
    load: () => Promise.resolve({ serve: http.serve.bind(http), close: () => Promise.resolve() }),
  });
  const close = async (): Promise<void> =>
    void (await Promise.all([listener.close(), http.close(() => false)]));
  try {
    return { port: await listener.listen(host, port), close };
  } catch (error) {
    await close();
    const cause = (error as Error).cause as NodeJS.ErrnoException;
    const why = cause.code === "EADDRINUSE" ? "is in use" : `cannot be opened (${errorText(cause)})`;
    const sentence = `The metrics port ${port} on ${host} ${why}. Choose another one with --router-metrics-port, or set that option to off.`;
    throw new BasaltError("PORT_UNAVAILABLE", sentence, { cause });
  }
}

async function answer(
  { metrics, probes, pages, metricsTls }: MetricsServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  request.resume();
  if (request.method !== "GET" && request.method !== "HEAD") {
    response.setHeader("Allow", "GET, HEAD");
    return send(response, 405, "text/plain", "only GET and HEAD are allowed\n");
  }
  const [path = "/"] = (request.url ?? "/").split("?", 1);
  if (
    metricsTls === "required" &&
    !("encrypted" in request.socket) &&
    path !== "/health" &&
    path !== "/ready"
  )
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
