// A gRPC server for clients, directly on Node's `http2`. It gets its connections from a port (protocols/listeners/).
//
// It is not that of @grpc/grpc-js for two reasons. That one adds CPU time to every call (perf-reports/replication.md). And it receives a whole
// request before anybody can check the caller, and has no limit on the memory of all calls together.
import { createServer } from "node:http2";
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiLogin, LoginFailure } from "../../../database/access/index";
import { BusySet, assert } from "../../../base/primitives/index";
import type { Clock, Tracer } from "../../../base/primitives/index";
import type { CallStatistics } from "../../../base/observability/index";
import type { Method, StatusName } from "./method";
import { ServerCall, respondWithStatus, statusOfLogin } from "./server-call";
import type { CallConnection, CallLimits, CallScope } from "./server-call";

const MiB = 1024 * 1024;

export const CALL_LIMITS: CallLimits = { openCalls: 10_000, heldBytes: 256 * MiB, stallMs: 60_000 };

const STREAMS_PER_CONNECTION = 1000;
/**
 * A client resets the stream of each call that it cancels, or whose deadline it has missed. By default, Node ends a connection after 1,000
 * resets. This limit lets a client reset all its open calls five times a second.
 */
const RESETS_PER_SECOND = 5 * STREAMS_PER_CONNECTION;
const MAX_HEADER_BYTES = 16 * 1024;
/** A known caller may send this much ahead. Others keep HTTP/2's 64 KiB. */
const WINDOW_BYTES = 4 * MiB;
/** A connection is closed after this many calls in a row that have not logged in. */
const MAX_FAILED_LOGINS = 256;
/** Calls of all connections that wait until a starting node knows its users. None has logged in, and a reset does not end the wait. */
const MAX_WAITING_LOGINS = 1000;
const TOO_MANY_WAITING: LoginFailure = {
  failure: "unavailable",
  message: "This node is starting, and too many calls wait for it. Try again.",
};
/** A quiet stream ends within this time after its login has ended. */
const CHECK_MS = 1000;
/** How long open calls may take when the server stops. */
const STOP_MS = 2000;
const STOP_POLL_MS = 10;

const TIMEOUT_UNITS_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

export interface GrpcServerOptions {
  readonly clock: Clock;
  readonly statistics: CallStatistics;
  readonly limits?: CallLimits;
  readonly tracer?: Tracer | undefined;
}

interface Connection extends CallConnection {
  readonly session: ServerHttp2Session;
  hasWideWindows: boolean;
  failedLogins: number;
}

export class GrpcServer {
  private readonly methods: ReadonlyMap<string, Method>;
  private readonly scope: CallScope;
  private readonly sessions = new Set<ServerHttp2Session>();
  private readonly checks: NodeJS.Timeout;
  private waitingLogins = 0;
  private readonly http2 = createServer({
    settings: { maxConcurrentStreams: STREAMS_PER_CONNECTION, maxHeaderListSize: MAX_HEADER_BYTES },
    // In MB. Node's own limit would reset streams without a status, so `heldBytes` is reached first.
    maxSessionMemory: (2 * CALL_LIMITS.heldBytes) / MiB,
    streamResetBurst: RESETS_PER_SECOND,
    streamResetRate: RESETS_PER_SECOND,
    // Node counts a reset stream as open until the turn ends, and refuses the calls for which that leaves no room. By default, 100 refusals
    // in a row end the connection, although its client has kept to the limit.
    maxSessionRejectedStreams: RESETS_PER_SECOND + STREAMS_PER_CONNECTION,
  });

  constructor(
    methods: readonly Method[],
    { clock, statistics, tracer, limits = CALL_LIMITS }: GrpcServerOptions,
  ) {
    this.methods = new Map(methods.map((method) => [method.path, method]));
    this.scope = { limits, clock, statistics, tracer, calls: new BusySet(), heldBytes: 0 };
    const check = (): void => {
      const nowMs = clock.monotonicMs();
      for (const call of this.scope.calls) if (call.checkLogin()) call.checkStall(nowMs);
    };
    this.checks = setInterval(check, Math.min(CHECK_MS, limits.stallMs / 4)).unref();
  }

  serve(socket: Socket, login: ApiLogin): void {
    // With TLS, a client must have asked for HTTP/2. Node has no session for others.
    if ("alpnProtocol" in socket && socket.alpnProtocol !== "h2") return void socket.destroy();
    let began: ServerHttp2Session | undefined;
    this.http2.once("session", (session) => {
      began = session;
    });
    this.http2.emit("connection", socket);
    const session = began;
    assert(session !== undefined, "a connection gets its session at once");
    const connection: Connection = { session, login, hasWideWindows: false, failedLogins: 0 };
    this.sessions.add(session);
    session.on("close", () => this.sessions.delete(session));
    session.on("stream", (stream, headers) =>
      this.called(connection, stream.on("error", ignoreReset), headers),
    );
  }

  /** Tells clients to go elsewhere, and lets their open calls finish. */
  async close(): Promise<void> {
    const { calls, clock } = this.scope;
    clearInterval(this.checks);
    for (const session of this.sessions) session.close();
    for (const call of calls) if (call.isStreaming) call.fail("UNAVAILABLE", "The node is stopping.");
    const untilMs = clock.monotonicMs() + STOP_MS;
    while (calls.size > 0 && clock.monotonicMs() < untilMs) await sleep(STOP_POLL_MS);
    for (const call of calls) call.fail("UNKNOWN", "The node has stopped. A write may still take effect.");
    // The last statuses need a turn to reach the sockets.
    if (this.sessions.size > 0) await sleep(STOP_POLL_MS);
    for (const session of this.sessions) session.destroy();
  }

  private called(connection: Connection, stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const { scope } = this;
    const { login, session } = connection;
    const method = this.methods.get(headers[":path"] ?? "");
    headers.host = headers[":authority"] ?? headers.host;
    const again = (): void => {
      this.waitingLogins--;
      if (!stream.destroyed) this.called(connection, stream, headers);
    };
    const user =
      this.waitingLogins >= MAX_WAITING_LOGINS
        ? TOO_MANY_WAITING
        : (login.awaitUsers(again) ?? login.identify(headers));
    if (user === "held") return void this.waitingLogins++;
    if ("failure" in user) {
      this.refuse(stream, method, statusOfLogin(user), user.message);
      if (++connection.failedLogins >= MAX_FAILED_LOGINS) session.destroy();
      return;
    }
    connection.failedLogins = 0;
    if (headers[":method"] !== "POST" || !isGrpc(headers["content-type"])) {
      if (!stream.closed && !stream.destroyed) stream.respond({ ":status": 415 }, { endStream: true });
      return;
    }
    const timeoutMs = timeoutOf(headers["grpc-timeout"]);
    if (method === undefined)
      return this.refuse(stream, method, "UNIMPLEMENTED", "This port has no such method.");
    if (Number.isNaN(timeoutMs))
      return this.refuse(stream, method, "INVALID_ARGUMENT", "grpc-timeout is malformed.");
    if (scope.calls.size >= scope.limits.openCalls) {
      return this.refuse(
        stream,
        method,
        "RESOURCE_EXHAUSTED",
        "The server has too many open calls. Try again.",
      );
    }
    if (!connection.hasWideWindows && !session.destroyed) {
      connection.hasWideWindows = true;
      session.settings({ initialWindowSize: WINDOW_BYTES });
      session.setLocalWindowSize(WINDOW_BYTES);
    }
    new ServerCall(scope, stream, method, connection, user, timeoutMs, headers);
  }

  /** Nobody reads the stream, so Node resets it after the status. */
  private refuse(
    stream: ServerHttp2Stream,
    method: Method | undefined,
    status: StatusName,
    message: string,
  ): void {
    respondWithStatus(stream, status, message);
    this.scope.statistics.record(method?.path ?? "other", status, 0);
  }
}

/** A stream fails when its client resets it or disappears. The event `close` follows, and ends the call. */
function ignoreReset(): void {}

function isGrpc(contentType: string | undefined): boolean {
  return (
    contentType === "application/grpc" || /^application\/grpc(?:\+proto)?(?:;|$)/.test(contentType ?? "")
  );
}

/** NaN if the header is malformed. */
function timeoutOf(header: string | string[] | undefined): number | undefined {
  if (header === undefined) return undefined;
  const [, digits, unit = ""] = /^(\d{1,8})([HMSmun])$/.exec(String(header)) ?? [];
  return Number(digits) * (TIMEOUT_UNITS_MS[unit] ?? NaN);
}
