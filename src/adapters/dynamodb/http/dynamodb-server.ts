// The HTTP server of `--dynamodb-port`. It gets its connections from a port (server/api-ports/).
import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiLogin } from "../../../access/index";
import { BusySet } from "../../../base/index";
import type { CallStatistics, Logger } from "../../../observability/index";
import { ACTIONS } from "../actions/all-actions";
import { DynamoDbApi } from "../dynamodb-api";
import { DynamoError } from "../store/index";
import type { TaskScope } from "../store/index";
import { callerOf } from "./callers";
import { Exchange } from "./exchange";
import type { ExchangeLimits, ExchangeScope } from "./exchange";
import { KnownKeys } from "./known-keys";
import { allowOrigin, answerHealthCheck, answerPreflight, isHealthCheck } from "./open-requests";
import { ReplyBudget } from "./reply-budget";

export const EXCHANGE_LIMITS: ExchangeLimits = {
  openRequests: 10_000,
  heldBytes: 256 * 1024 * 1024,
  replyBytes: 512 * 1024 * 1024,
  stallMs: 60_000,
};

/** A connection is closed after this many requests in a row that have not logged in. */
const MAX_FAILED_LOGINS = 256;
/** Until it has logged in, a connection cannot fill the port with requests that wait for their access key. */
const MAX_STRANGER_REQUESTS = 8;
/** How long open requests may take when the server stops. */
const STOP_MS = 2000;
const STOP_POLL_MS = 10;

export interface DynamoDbServerOptions {
  readonly store: TaskScope;
  readonly statistics: CallStatistics;
  readonly logger: Logger;
  /** For `GET /`. */
  readonly whyNotReady: () => string | undefined;
  /** Web pages of these origins may call. */
  readonly origins: readonly string[];
  readonly limits?: ExchangeLimits;
}

interface Connection {
  readonly login: ApiLogin;
  failedLogins: number;
  /** Its open requests that came before any had logged in. */
  strangerRequests: number;
}

export class DynamoDbServer {
  private readonly scope: ExchangeScope;
  private readonly connections = new WeakMap<Socket, Connection>();
  private readonly keys = new KnownKeys();
  private readonly stallChecks: NodeJS.Timeout;
  // Idle connections stay open. Closing one could cross a request, which the SDK would then repeat.
  private readonly http = createServer({ keepAliveTimeout: 0 }, (request, response) =>
    this.requested(request, response),
  );

  constructor(private readonly options: DynamoDbServerOptions) {
    const { store, statistics, logger, limits = EXCHANGE_LIMITS } = options;
    const { clock } = store;
    const api = new DynamoDbApi(store, (err, action) =>
      logger.error({ err, action }, "a DynamoDB request has failed"),
    );
    const idPrefix = randomBytes(8).toString("hex");
    let requests = 0;
    const nextRequestId = (): string => `${idPrefix}-${++requests}`;
    this.scope = {
      api,
      store,
      limits,
      clock,
      statistics,
      open: new BusySet(),
      budget: new ReplyBudget(limits.replyBytes),
      unsent: [],
      heldBytes: 0,
      strangerBytes: 0,
      isStopping: false,
      nextRequestId,
    };
    const checkStalls = (): void => {
      const nowMs = clock.monotonicMs();
      for (const exchange of this.scope.open) exchange.checkStall(nowMs);
    };
    this.stallChecks = setInterval(checkStalls, limits.stallMs / 20).unref();
  }

  serve(socket: Socket, login: ApiLogin): void {
    this.connections.set(socket, { login, failedLogins: 0, strangerRequests: 0 });
    this.http.emit("connection", socket);
    socket.resume();
  }

  /** Lets open requests finish for a moment. */
  async close(): Promise<void> {
    const { scope } = this;
    scope.isStopping = true;
    clearInterval(this.stallChecks);
    const untilMs = scope.clock.monotonicMs() + STOP_MS;
    while (scope.open.size > 0 && scope.clock.monotonicMs() < untilMs) await sleep(STOP_POLL_MS);
    for (const exchange of scope.open) exchange.abort();
    // The last replies need a turn to reach the sockets.
    if (scope.open.size > 0) await sleep(STOP_POLL_MS);
    for (const exchange of scope.open) exchange.abort();
    scope.api.stop();
  }

  private requested(request: IncomingMessage, response: ServerResponse): void {
    const connection = this.connections.get(request.socket)!;
    const { origin } = request.headers;
    const isNamedOrigin = origin !== undefined && this.options.origins.includes(origin);
    if (isNamedOrigin) allowOrigin(response, origin);
    if (request.method === "OPTIONS" || isHealthCheck(request))
      return this.serveOpenly(connection, request, response, isNamedOrigin);
    const target = String(request.headers["x-amz-target"] ?? "");
    const action = request.method === "POST" ? ACTIONS.get(target) : undefined;
    const { login } = connection;
    const caller = callerOf(request, login, this.keys, this.scope.clock.wallMs(), isNamedOrigin);
    const exchange = new Exchange(this.scope, request, response, action, !login.isKnown);
    if (caller instanceof DynamoError) {
      if (++connection.failedLogins >= MAX_FAILED_LOGINS) request.socket.destroy();
      return exchange.answer(caller);
    }
    if (login.isKnown) connection.failedLogins = 0;
    else if (!admitsStranger(connection, response)) return void request.socket.destroy();
    if (this.scope.isStopping) return exchange.abort();
    if (action !== undefined) return exchange.serve(action, caller);
    const message =
      "This is Basalt's DynamoDB port. Send a POST request whose header X-Amz-Target names an action.";
    exchange.answer(
      new DynamoError("UnknownOperationException", target === "" ? message : `Unknown action: ${target}`),
    );
  }

  private serveOpenly(
    connection: Connection,
    request: IncomingMessage,
    response: ServerResponse,
    isNamedOrigin: boolean,
  ): void {
    if (!connection.login.isKnown) {
      if (!admitsStranger(connection, response)) return void request.socket.destroy();
      // The port closes a stranger's connection after a few seconds, which could cross its next request.
      response.shouldKeepAlive = false;
    }
    if (request.method === "OPTIONS") answerPreflight(request, response, isNamedOrigin);
    else
      answerHealthCheck(
        response,
        this.scope.isStopping ? "The node is stopping." : this.options.whyNotReady(),
      );
  }
}

/** Counts a request of a connection that has not logged in. Returns false if it has sent too many. */
function admitsStranger(connection: Connection, response: ServerResponse): boolean {
  response.once("close", () => connection.strangerRequests--);
  return (
    ++connection.strangerRequests <= MAX_STRANGER_REQUESTS && ++connection.failedLogins < MAX_FAILED_LOGINS
  );
}
