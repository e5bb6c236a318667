// One request, from its headers to its reply.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Span } from "../../../base/index";
import type { LoginFailure, LoginHeaders, Right, User } from "../../../access/index";
import { HttpError } from "./http-error";

/** Knows the callers of one connection. On a node, this is an `ApiLogin`. */
export interface HttpLogin<U = User> {
  readonly remoteAddress: string;
  /** Some request of this connection has logged in. */
  readonly isKnown: boolean;
  /** The caller, if it has the right. A promise is only for credentials that the connection has not shown before. */
  authorize(headers: LoginHeaders, right: Right): U | LoginFailure | Promise<U | LoginFailure>;
}

export interface CallListener {
  /** Returns the error to send for one that is no HttpError. */
  unexpected(error: unknown): HttpError;
  answered(status: number, error: HttpError | undefined): void;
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

  constructor(
    readonly request: IncomingMessage,
    readonly response: ServerResponse,
    readonly login: HttpLogin<U>,
    private readonly listener: CallListener,
  ) {}

  /** Only the first answer of a call counts. */
  send(status: number, json: string | Buffer, type = JSON_TYPE): void {
    if (this.isAnswered) return;
    this.write(status, json, type);
    this.listener.answered(status, undefined);
  }

  fail(cause: unknown): void {
    const error = cause instanceof HttpError ? cause : this.listener.unexpected(cause);
    if (this.isAnswered) return;
    const { status, code, message, headers } = error;
    for (const name in headers) this.response.setHeader(name, headers[name]!);
    this.write(status, JSON.stringify({ error: { code, message } }));
    this.listener.answered(status, error);
  }

  private write(status: number, json: string | Buffer, type = JSON_TYPE): void {
    this.isAnswered = true;
    this.span?.end(status < 400 ? undefined : `status ${status}`);
    const headers =
      status === 204 ? [] : ["content-type", type, "content-length", String(Buffer.byteLength(json))];
    this.response.writeHead(status, headers).end(json);
  }
}
