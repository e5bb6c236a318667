// One gRPC call on a stream of Node's `http2`: its requests, its answers, its deadline and its memory.
import { constants } from "node:http2";
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { status as Status } from "@grpc/grpc-js";
import type { ApiLogin, DeniedCall, LoginFailure, User } from "../../../database/access/index";
import { putU32, spanOfRequest, within } from "../../../base/primitives/index";
import type { BusySet, Clock, Span, Tracer } from "../../../base/primitives/index";
import type { CallStatistics } from "../../../base/observability/index";
import type { Call, Method, StatusName } from "./method";
import { fitsInto } from "../../listeners/index";
import type { HeldLimit } from "../../listeners/index";
import { PREFIX_BYTES, RequestReader } from "./request-reader";

export interface CallLimits extends HeldLimit {
  /** Of all connections together. */
  readonly openCalls: number;
  /** How long a client may take to send its request, or to read a long answer. */
  readonly stallMs: number;
}

/** The state that the calls of a server share. */
export interface CallScope {
  readonly limits: CallLimits;
  readonly clock: Clock;
  readonly statistics: CallStatistics;
  readonly tracer: Tracer | undefined;
  /** The calls whose streams are open. */
  readonly calls: BusySet<ServerCall>;
  heldBytes: number;
}

/** The state that the calls of a connection share. */
export interface CallConnection {
  readonly login: ApiLogin;
}

/** A call without a deadline waits this long for a leader. With a later deadline, it waits for the longer time at most. */
const USUAL_WAIT_MS = 10_000;
const LONGEST_WAIT_MS = 60_000;
/** The call's own timer comes first, so that a missed deadline always has the same status. */
const TIMER_LEAD_MS = 50;
/** Such messages always find room, so large ones cannot stop them. The limit on calls bounds their sum. */
const SMALL_BYTES = 8192;
/** One chunk can hold thousands of requests, and all of them are answered before the stream pauses. */
const MAX_STREAMED_REQUESTS = 256;
/** The longest delay of a timer. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

const SPAN_FACTS = { "rpc.system": "grpc" } as const;
const HEADERS: OutgoingHttpHeaders = { ":status": 200, "content-type": "application/grpc" };
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false };
const ONLY_TRAILERS = { endStream: true, sendDate: false };
const OK: OutgoingHttpHeaders = { "grpc-status": Status.OK };

/** Ends a call that has sent nothing yet. */
export function respondWithStatus(stream: ServerHttp2Stream, status: StatusName, message: string): void {
  if (stream.destroyed || stream.closed) return;
  stream.respond(
    { ...HEADERS, "grpc-accept-encoding": "identity", ...trailersOf(status, message) },
    ONLY_TRAILERS,
  );
}

export function statusOfLogin({ failure }: LoginFailure): StatusName {
  if (failure === "unavailable") return "UNAVAILABLE";
  return failure === "forbidden" ? "PERMISSION_DENIED" : "UNAUTHENTICATED";
}

function trailersOf(status: StatusName, message: string): OutgoingHttpHeaders {
  const escaped = message.replace(/[^ -$&-~]/g, (char) => encodeURIComponent(char < "\x80" ? char : "?"));
  return { "grpc-status": Status[status], "grpc-message": escaped };
}

export class ServerCall implements Call {
  /** `ended`: the status is decided. The stream may still have bytes to send. */
  private phase: "receiving" | "serving" | "ended" = "receiving";
  private readonly beganMs: number;
  /** Since when the call has been waiting for its client. */
  private waitsSinceMs: number;
  private readonly reader: RequestReader;
  private request: Buffer | undefined;
  private work: { cancel(): void } | undefined;
  private timer: NodeJS.Timeout | undefined;
  private heldBytes = 0;
  private requests = 0;
  private span: Span | undefined;

  constructor(
    private readonly scope: CallScope,
    private readonly stream: ServerHttp2Stream,
    private readonly method: Method,
    private readonly connection: CallConnection,
    readonly user: User,
    private readonly timeoutMs: number | undefined,
    private readonly headers: IncomingHttpHeaders,
  ) {
    this.waitsSinceMs = scope.clock.monotonicMs();
    this.beganMs = this.waitsSinceMs;
    this.reader = new RequestReader(this, method.maxRequestBytes, (request) => this.received(request));
    scope.calls.add(this);
    stream.on("data", (chunk: Buffer) => {
      if (this.phase === "receiving") this.reader.take(chunk);
    });
    stream.on("end", () => this.requestsEnded());
    stream.on("close", () => this.closed());
    if (timeoutMs !== undefined && timeoutMs <= LONGEST_TIMEOUT_MS) {
      this.timer = setTimeout(() => this.expire(), Math.ceil(timeoutMs));
    }
  }

  get deadlineMs(): number {
    if (this.timeoutMs === undefined) return this.waitsSinceMs + USUAL_WAIT_MS;
    return Math.min(this.beganMs + this.timeoutMs + TIMER_LEAD_MS, this.waitsSinceMs + LONGEST_WAIT_MS);
  }

  /** Whether the call sends a stream of answers, and so may never end by itself. */
  get isStreaming(): boolean {
    return this.method.responseStreams;
  }

  header(name: string): string {
    return String(this.headers[name] ?? "");
  }

  reply(message: Uint8Array): void {
    if (this.phase === "ended" || this.isGone) return;
    this.release();
    if (!this.mayKeep(message.length)) {
      return this.fail(
        "RESOURCE_EXHAUSTED",
        "The server holds too many large requests and answers. Try again.",
      );
    }
    this.end("OK");
    this.finish(OK, framed(message));
  }

  send(message: Uint8Array): boolean {
    if (this.phase === "ended" || this.isGone || !this.checkLogin()) return false;
    const { stream } = this;
    if (!stream.headersSent) stream.respond(HEADERS, WITH_TRAILERS);
    if (stream.write(framed(message))) return true;
    // An answer may be far longer than its request, so a client that does not read has to wait.
    if (!stream.isPaused()) stream.pause().once("drain", () => stream.resume());
    return false;
  }

  whenDrained(resume: () => void): void {
    this.stream.on("drain", resume);
  }

  fail(status: StatusName, message: string): void {
    if (this.phase === "ended" || this.isGone) return;
    this.end(status);
    this.release();
    if (this.stream.headersSent) this.finish(trailersOf(status, message));
    else respondWithStatus(this.stream, status, message);
  }

  isDenied(denial: DeniedCall | undefined): boolean {
    if (denial === undefined) return false;
    this.connection.login.denied(denial);
    const what = denial.reason === "key" ? "these keys" : `this call, which counts as ${denial.object}`;
    this.fail("PERMISSION_DENIED", `The user ${denial.user} has no permission for ${what}.`);
    return true;
  }

  audit(event: Parameters<Call["audit"]>[0]): Promise<void> {
    return this.connection.login.audit(this.user, { via: "grpc", ...event }, this.headers);
  }

  mayKeep(bytes: number): boolean {
    const { scope } = this;
    const ownBytes = this.heldBytes + bytes;
    if (ownBytes > SMALL_BYTES) {
      scope.limits.onLarge?.();
      if (!fitsInto(scope.limits, scope.heldBytes + bytes, ownBytes)) return false;
    }
    scope.heldBytes += bytes;
    this.heldBytes += bytes;
    return true;
  }

  owns(work: { cancel(): void }): void {
    if (this.phase === "ended") work.cancel();
    else this.work = work;
  }

  /** A stream can outlast its login. Ends it, and returns false, if a new call with the same headers would be refused. */
  checkLogin(): boolean {
    if (!this.isStreaming || this.phase === "ended") return true;
    const user = this.connection.login.identify(this.headers);
    if ("failure" in user) this.fail(statusOfLogin(user), user.message);
    return !("failure" in user);
  }

  /** Ends the call if its client has neither sent nor read for too long. Call it regularly. */
  checkStall(nowMs: number): void {
    if (this.phase === "serving" || nowMs - this.waitsSinceMs < this.scope.limits.stallMs) return;
    if (this.phase === "ended") this.stream.close(constants.NGHTTP2_CANCEL);
    else this.fail("DEADLINE_EXCEEDED", "The request has not arrived in time.");
  }

  /** The client has reset the stream. `closed` follows. */
  private get isGone(): boolean {
    return this.stream.closed || this.stream.destroyed;
  }

  private received(request: Buffer): boolean {
    if (++this.requests > MAX_STREAMED_REQUESTS) {
      this.fail("RESOURCE_EXHAUSTED", `A call may have ${MAX_STREAMED_REQUESTS} requests.`);
    } else if (this.method.requestStreams) {
      this.waitsSinceMs = this.scope.clock.monotonicMs();
      this.release();
      this.method.serve(this, request);
    } else if (this.request === undefined) this.request = request;
    else this.fail("INVALID_ARGUMENT", "This call takes one request, but there are several.");
    return this.phase === "receiving";
  }

  private requestsEnded(): void {
    if (this.phase !== "receiving" || this.isGone) return;
    const { request } = this;
    if (this.reader.isInsideRequest) return this.fail("INVALID_ARGUMENT", "The request is incomplete.");
    if (this.method.requestStreams) {
      this.end("OK");
      return this.finish(OK);
    }
    if (request === undefined) return this.fail("INVALID_ARGUMENT", "The call has no request.");
    this.waitsSinceMs = this.scope.clock.monotonicMs();
    if (this.waitsSinceMs - this.beganMs >= (this.timeoutMs ?? Infinity)) return this.expire();
    this.phase = "serving";
    this.request = undefined;
    const { tracer } = this.scope;
    this.span =
      tracer && spanOfRequest(tracer, this.method.path.slice(1), this.headers["traceparent"], SPAN_FACTS);
    if (this.span === undefined) this.method.serve(this, request);
    else within(tracer!, this.span, () => this.method.serve(this, request));
  }

  private expire(): void {
    const effect = this.phase === "serving" ? "A write may still take effect." : "The call has not run.";
    this.fail("DEADLINE_EXCEEDED", `The deadline has passed. ${effect}`);
  }

  private finish(trailers: OutgoingHttpHeaders, last?: Buffer): void {
    const { stream } = this;
    if (!stream.headersSent) stream.respond(HEADERS, WITH_TRAILERS);
    stream.on("wantTrailers", () => stream.sendTrailers(trailers));
    stream.end(last);
  }

  private end(status: StatusName): void {
    const { clock, statistics } = this.scope;
    this.phase = "ended";
    this.waitsSinceMs = clock.monotonicMs();
    if (this.timer !== undefined) clearTimeout(this.timer);
    this.work?.cancel();
    this.span?.end(status === "OK" ? undefined : status);
    this.reader.clear();
    this.request = undefined;
    this.work = undefined;
    statistics.record(this.method.path, status, this.waitsSinceMs - this.beganMs);
  }

  private closed(): void {
    if (this.phase !== "ended") this.end("CANCELLED");
    this.release();
    this.scope.calls.delete(this);
  }

  private release(): void {
    this.scope.heldBytes -= this.heldBytes;
    this.heldBytes = 0;
  }
}

function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  bytes[0] = 0;
  putU32(bytes, 1, message.length);
  bytes.set(message, PREFIX_BYTES);
  return bytes;
}
