// The HTTP server behind the router's and the manager's port. It gets its connections from a port (protocols/listeners/).
//
//   headers ──▶ route ──▶ caller and right ──▶ room for the body ──▶ body ──▶ schemas ──▶ handler
//
// No step waits for a promise, except the first request of a connection with a new token.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { Type } from "@sinclair/typebox";
import Fastify from "fastify";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { RIGHTS } from "../../../database/access/index";
import type { LoginFailure, User } from "../../../database/access/index";
import { assert, spanOfRequest, within } from "../../../base/primitives/index";
import type { Tracer } from "../../../base/primitives/index";
import { HTTP_LIMITS, HttpConnections, closeIfStranger, rawReply } from "../../listeners/index";
import type { HttpLimits } from "../../listeners/index";
import { Call } from "./call";
import type { CallObservers, HttpLogin } from "./call";
import { HttpError, badRequest, forbidden, notFound, tooLarge } from "./http-error";
import { tooManyRequests, unauthenticated, unavailable } from "./http-error";
import { noRoom, parseBody } from "./json-body";
import { openApiOf } from "./openapi";
import { callbackRoute, probeRoute } from "./route";
import type { Route } from "./route";
import { checkerOf } from "./schemas";

export interface HttpServerOptions<U> extends CallObservers {
  /** Of the OpenAPI description. */
  readonly title: string;
  /** `/health` and `/openapi.json` are added. */
  readonly routes: readonly Route<U>[];
  /** Why this process should be replaced, for `/health`. */
  readonly whyUnhealthy: () => string | undefined;
  /** Gets a GET or HEAD that no route has, without a login. Returns false if it has no such file. */
  readonly files?: (request: IncomingMessage, response: ServerResponse) => boolean;
  /** Hears of a request that has not reached its handler. */
  readonly refused?: (route: Route<U>, call: Call<U>, error: HttpError, failure?: LoginFailure) => void;
  readonly limits?: HttpLimits;
  readonly tracer?: Tracer | undefined;
}

type Request<U> = FastifyRequest & { call: Call<U> | null };

const BODY_BYTES = { public: 4096, known: 64 * 1024 } as const;

export function errorOfLogin({ failure, message, retryAfterMs }: LoginFailure): HttpError {
  if (retryAfterMs !== undefined) return tooManyRequests(message, retryAfterMs);
  if (failure === "unavailable") return unavailable(message);
  return failure === "forbidden" ? forbidden(message) : unauthenticated(message);
}

export class HttpServer<U extends object = User> {
  private connections!: HttpConnections<HttpLogin<U>>;
  private readonly app: FastifyInstance;
  private isStopping = false;

  /** Rejects if a route declares no right. */
  static async create<U extends object = User>(options: HttpServerOptions<U>): Promise<HttpServer<U>> {
    const server = new HttpServer(options);
    await server.app.ready();
    return server;
  }

  private constructor(private readonly options: HttpServerOptions<U>) {
    const { limits = HTTP_LIMITS } = options;
    const unused = () => (): never => assert(false, "Fastify is given no schemas") as never;
    this.app = Fastify({
      serverFactory: (handle) => {
        this.connections = new HttpConnections(limits, (request, response, connection) => {
          if (this.connections.begin(connection, response)) handle(request, response);
        });
        return this.connections.server;
      },
      // `checkerOf` checks the requests. This keeps Fastify from loading compilers of its own.
      schemaController: { compilersFactory: { buildValidator: unused, buildSerializer: unused } },
      routerOptions: { maxParamLength: 1024 },
      frameworkErrors: (_, request, reply) =>
        this.refuse(request, reply, badRequest("The URL is malformed.")),
      clientErrorHandler: refuseMalformed,
    });
    const { app } = this;
    app.decorateRequest("call", null);
    app.removeAllContentTypeParsers();
    for (const type of ["application/json", "*"])
      app.addContentTypeParser(type, { parseAs: "buffer" }, (_, bytes, done) => done(null, bytes));
    const routes = [...options.routes, ...this.commonRoutes(() => routes)] as readonly Route<U>[];
    for (const each of routes) this.register(each);
    // An unknown path is answered before its body is read.
    app.addHook("onRequest", (request, reply, next) =>
      request.is404 ? this.serveUnknown(request, reply, routes) : next(),
    );
  }

  serve(socket: Socket, login: HttpLogin<U>): void {
    this.connections.serve(socket, login);
  }

  /** Lets open requests finish for a moment. */
  close(): Promise<void> {
    this.isStopping = true;
    return this.connections.close();
  }

  private commonRoutes(all: () => readonly Route<U>[]): Route<U>[] {
    const { title, whyUnhealthy } = this.options;
    const common = { method: "GET", right: "public" } as const;
    const health = { path: "/health", name: "getLiveness", summary: "Whether this process works" };
    const openApi = { ...common, path: "/openapi.json", name: "getOpenApi", summary: "This description" };
    let description: string | undefined;
    return [
      probeRoute(health, "ok", whyUnhealthy),
      callbackRoute({ ...openApi, reply: Type.Object({}) }, (call: Call<U>) => {
        description ??= JSON.stringify(openApiOf(title, all()));
        call.send(200, description);
      }),
    ];
  }

  private register(route: Route<U>): void {
    const { method, path, right, params, query, body } = route;
    assert(right === "public" || RIGHTS.includes(right), `the route ${method} ${path} declares a right`);
    const bodyLimit = route.maxBodyBytes ?? BODY_BYTES[right === "public" ? "public" : "known"];
    const { tracer } = this.options;
    const checkParams = params && checkerOf(params, "path");
    const checkQuery = query && checkerOf(query, "query");
    const checkBody = body && checkerOf(body, "body");
    const refuse = (call: Call<U>, error: unknown, failure?: LoginFailure): void => {
      if (error instanceof HttpError) this.options.refused?.(route, call, error, failure);
      call.fail(error);
    };
    const serve = (call: Call<U>, parsed: unknown): void => {
      try {
        checkParams?.(call.params);
        checkQuery?.(call.query);
        if (checkBody !== undefined) {
          call.body = parsed;
          checkBody(parsed);
        }
      } catch (error) {
        return refuse(call, error);
      }
      try {
        if (tracer === undefined || right === "public") route.serve(call);
        else serveTraced(tracer, route, call);
      } catch (error) {
        call.fail(error);
      }
    };
    this.app.route({
      method,
      url: path.replaceAll(/\{(\w+)\}/g, ":$1"),
      bodyLimit,
      onRequest: (request, reply, next) => {
        const call = this.callOf(request, reply, route.name);
        if (call === undefined) return;
        (request as Request<U>).call = call;
        this.admit(route, call, bodyLimit, next, refuse);
      },
      handler: (request) => {
        const call = (request as Request<U>).call!;
        call.query = request.query;
        if (checkBody === undefined) return serve(call, undefined);
        parseBody(request.body as Buffer | undefined, {
          reserve: (bytes) => this.connections.reserve(call.request, call.response, bytes),
          parsed: (parsed) => serve(call, parsed),
          failed: (error) => refuse(call, error),
        });
      },
      errorHandler: ({ statusCode = 500, message }, request) => {
        const call = (request as Request<U>).call!;
        if (statusCode === 413) refuse(call, bodyTooLarge(bodyLimit));
        else refuse(call, badRequest(`The body cannot be read: ${message}.`));
      },
    });
  }

  /** Judges the headers, and calls `next` if the body may be read. */
  private admit(
    { right }: Route<U>,
    call: Call<U>,
    bodyLimit: number,
    next: () => void,
    refuse: (call: Call<U>, error: unknown, failure?: LoginFailure) => void,
  ): void {
    const { request, login } = call;
    const proceed = (user: U | LoginFailure | undefined): void => {
      if (user !== undefined && "failure" in user) return refuse(call, errorOfLogin(user), user);
      call.user = user!;
      if (this.connections.of(request) === undefined) return;
      const { "content-length": length = 0, "transfer-encoding": encoding } = request.headers;
      const bytes = encoding === undefined ? Number(length) : bodyLimit;
      if (bytes > bodyLimit) return refuse(call, bodyTooLarge(bodyLimit));
      if (this.connections.reserve(call.request, call.response, bytes)) return next();
      refuse(call, noRoom());
    };
    if (this.isStopping) return call.fail(unavailable("This process is stopping."));
    if (right === "public") {
      closeIfStranger(call.login, call.response);
      return proceed(undefined);
    }
    const judge = (): void => {
      const user = login.awaitUsers?.(judge, right) ?? login.authorize(request.headers, right);
      if (user instanceof Promise) user.then(proceed).catch((error: unknown) => call.fail(error));
      else if (user !== "held") proceed(user);
    };
    judge();
  }

  /** undefined if the connection has closed. */
  private callOf(request: FastifyRequest, reply: FastifyReply, name: string): Call<U> | undefined {
    const login = this.connections.of(request.raw)?.login;
    if (login === undefined) return undefined;
    const call = new Call(request.raw, reply.raw, login, name, this.options);
    call.params = request.params;
    return call;
  }

  private refuse(request: FastifyRequest, reply: FastifyReply, error: HttpError): void {
    this.callOf(request, reply, "unknown")?.fail(error);
  }

  private serveUnknown(request: FastifyRequest, reply: FastifyReply, routes: readonly Route<U>[]): void {
    const { method, url, raw } = request;
    const call = this.callOf(request, reply, "unknown");
    if (call === undefined) return;
    closeIfStranger(call.login, call.response);
    if ((method === "GET" || method === "HEAD") && this.options.files?.(raw, reply.raw) === true) return;
    const methods = [...new Set(routes.map((each) => each.method))];
    const allow = methods.filter((each) => this.app.findRoute({ method: each, url }) !== null).join(", ");
    if (allow === "") return call.fail(notFound("There is no such call. /openapi.json lists all calls."));
    call.fail(new HttpError(405, "METHOD_NOT_ALLOWED", `This path takes only ${allow}.`, { allow }));
  }
}

function serveTraced<U>(tracer: Tracer, route: Route<U>, call: Call<U>): void {
  const { method, path } = route;
  const facts = { "http.request.method": method, "http.route": path };
  call.span = spanOfRequest(tracer, `${method} ${path}`, call.request.headers["traceparent"], facts);
  if (call.span === undefined) route.serve(call);
  else within(tracer, call.span, () => route.serve(call));
}

function bodyTooLarge(limit: number): HttpError {
  return tooLarge(`The body of this call may have ${limit} bytes at most.`);
}

function refuseMalformed({ code }: NodeJS.ErrnoException, socket: Duplex): void {
  const [status, name, message] =
    code === "HPE_HEADER_OVERFLOW"
      ? ["431 Request Header Fields Too Large", "TOO_LARGE", "The URL or the headers are too large."]
      : code === "ERR_HTTP_REQUEST_TIMEOUT"
        ? ["408 Request Timeout", "TIMEOUT", "The request has taken too long to arrive."]
        : ["400 Bad Request", "BAD_REQUEST", "The request is not valid HTTP."];
  if (socket.writable) socket.write(rawReply(status, { error: { code: name, message } }));
  socket.destroy();
}
