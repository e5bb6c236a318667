// One request, from its headers to its reply.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Span } from "../../../base/primitives/index";
import type { ApiLogin, LoginFailure, LoginHeaders, Right, User } from "../../../database/access/index";
import type { CallStatistics, Logger } from "../../../base/observability/index";
import { HttpError } from "./http-error";

/** Knows the callers of one connection. On a node, this is an `ApiLogin`. */
export interface HttpLogin<U = User> {
  readonly remoteAddress: string;
  /** Some request of this connection has logged in. */
  readonly isKnown: boolean;
  readonly awaitUsers?: ApiLogin["awaitUsers"];
  /** The caller, if it has the right. A promise is only for credentials that the connection has not shown before. */
  authorize(headers: LoginHeaders, right: Right): U | LoginFailure | Promise<U | LoginFailure>;
}

export interface CallObservers {
  readonly logger: Logger;
  /** Counts the calls by the names of their routes. */
  readonly statistics?: CallStatistics;
}

const JSON_TYPE = "application/json; charset=utf-8";

export class Call<U = User, P = unknown, Q = unknown, B = unknown> {
  /** Unset in a public route. */
  user!: U;
  params!: P;
  query!: Q;
  body!: B;
  span: Span | undefined = undefined;
  private isAnswered = false;
  private readonly startMs: number;

  constructor(
    readonly request: IncomingMessage,
    readonly response: ServerResponse,
    readonly login: HttpLogin<U>,
    /** Of its route. */
    private readonly name: string,
    private readonly observers: CallObservers,
  ) {
    this.startMs = observers.statistics === undefined ? 0 : performance.now();
  }

  /** Only the first answer of a call counts. */
  send(status: number, json: string | Buffer, type = JSON_TYPE): void {
    if (!this.isAnswered) this.write(status, "OK", json, type);
  }

  fail(cause: unknown): void {
    const error = cause instanceof HttpError ? cause : this.unexpected(cause);
    if (this.isAnswered) return;
    const { status, code, message, headers } = error;
    for (const name in headers) this.response.setHeader(name, headers[name]!);
    this.write(status, code, JSON.stringify({ error: { code, message } }));
  }

  private unexpected(err: unknown): HttpError {
    this.observers.logger.error({ err, call: this.name }, "an HTTP request has failed");
    return new HttpError(500, "INTERNAL", "The request has failed unexpectedly. The server's log says why.");
  }

  private write(status: number, outcome: string, json: string | Buffer, type = JSON_TYPE): void {
    this.isAnswered = true;
    this.span?.end(status < 400 ? undefined : `status ${status}`);
    const headers =
      status === 204 ? [] : ["content-type", type, "content-length", String(Buffer.byteLength(json))];
    this.response.writeHead(status, headers).end(json);
    this.observers.statistics?.record(this.name, outcome, performance.now() - this.startMs);
  }
}
