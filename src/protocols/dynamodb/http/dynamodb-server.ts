// The HTTP server of `--dynamodb-port`. It gets its connections from a port (protocols/listeners/).
import { randomBytes } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiLogin } from "../../../database/access/index";
import { BusySet } from "../../../base/primitives/index";
import type { CallStatistics, Logger } from "../../../base/observability/index";
import { HTTP_LIMITS, HttpConnections, TurnEndReplies, closeIfStranger } from "../../listeners/index";
import type { HttpConnection } from "../../listeners/index";
import { ACTIONS } from "../actions/all-actions";
import { DynamoDbApi } from "../dynamodb-api";
import { DynamoError, unavailable } from "../store/index";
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
const LAST_REPLIES_MS = 10;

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

type Connection = HttpConnection<ApiLogin>;

export class DynamoDbServer {
  private readonly scope: ExchangeScope;
  private readonly keys = new KnownKeys();
  private readonly stallChecks: NodeJS.Timeout;
  // Idle connections stay open. Closing one could cross a request, which the SDK would then repeat.
  // Each exchange checks its own time.
  private readonly http = new HttpConnections<ApiLogin>(
    { ...HTTP_LIMITS, idleMs: 0, requestMs: 0, onLarge: () => this.scope.limits.onLarge?.() },
    this.requested.bind(this),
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
      unsent: new TurnEndReplies(),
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
    this.http.serve(socket, login);
  }

  /** Lets open requests finish for a moment. */
  async close(): Promise<void> {
    const { scope } = this;
    scope.isStopping = true;
    clearInterval(this.stallChecks);
    await this.http.close(() => scope.open.size > 0);
    for (const exchange of scope.open) exchange.abort();
    // The last replies need a turn to reach the sockets.
    if (scope.open.size > 0) await sleep(LAST_REPLIES_MS);
    for (const exchange of scope.open) exchange.abort();
    scope.api.stop();
  }

  private requested(request: IncomingMessage, response: ServerResponse, connection: Connection): void {
    const { origin } = request.headers;
    const isNamedOrigin = origin !== undefined && this.options.origins.includes(origin);
    if (isNamedOrigin) allowOrigin(response, origin);
    if (request.method === "OPTIONS" || isHealthCheck(request))
      return this.serveOpenly(connection, request, response, isNamedOrigin);
    const target = String(request.headers["x-amz-target"] ?? "");
    const action = request.method === "POST" ? ACTIONS.get(target) : undefined;
    const { login } = connection;
    const early = login.awaitUsers(() => {
      if (!request.socket.destroyed) this.requested(request, response, connection);
    });
    if (early === "held") return;
    const caller =
      early === undefined
        ? callerOf(request, login, this.keys, this.scope.clock.wallMs(), isNamedOrigin)
        : unavailable(early.message);
    const exchange = new Exchange(this.scope, request, response, action, !login.isKnown);
    if (caller instanceof DynamoError) {
      if (++connection.failedLogins >= MAX_FAILED_LOGINS) request.socket.destroy();
      return exchange.answer(caller);
    }
    if (login.isKnown) connection.failedLogins = 0;
    else if (!this.admitsStranger(connection, response)) return void request.socket.destroy();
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
    if (!connection.login.isKnown && !this.admitsStranger(connection, response))
      return void request.socket.destroy();
    closeIfStranger(connection.login, response);
    if (request.method === "OPTIONS") answerPreflight(request, response, isNamedOrigin);
    else
      answerHealthCheck(
        response,
        this.scope.isStopping ? "The node is stopping." : this.options.whyNotReady(),
      );
  }

  /** Until it has logged in, a connection cannot fill the port with requests that wait for their access key. */
  private admitsStranger(connection: Connection, response: ServerResponse): boolean {
    return this.http.begin(connection, response) && ++connection.failedLogins < MAX_FAILED_LOGINS;
  }
}
