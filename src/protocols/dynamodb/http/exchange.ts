// One HTTP request and its reply.
//
//   headers ──▶ receiving ──▶ running ──▶ replying ──▶ closed
//      └───────────┴── refused ──────────────┘
//
// A signed request is verified when it begins to run, before its JSON is parsed.
import type { IncomingMessage, ServerResponse } from "node:http";
import { JsonReader, spanOfRequest, within } from "../../../base/primitives/index";
import type { BusySet, ByteString, Clock, Span } from "../../../base/primitives/index";
import type { CallStatistics } from "../../../base/observability/index";
import { fitsInto } from "../../listeners/index";
import type { HeldLimit, TurnEndReplies } from "../../listeners/index";
import type { NamedAction } from "../actions/all-actions";
import type { Call, Caller } from "../actions/call";
import type { DynamoDbApi } from "../dynamodb-api";
import { MAX_REQUEST_BYTES, encodeError, encodeReply, nextStep, parseBody } from "../requests/body";
import type { Json } from "../requests/shapes";
import { DynamoError, Task, outcomeUnknown, unavailable } from "../store/index";
import type { Flow, TaskScope } from "../store/index";
import type { SignedCaller } from "./callers";
import { checksumOf } from "./checksum";
import type { ReplyBudget } from "./reply-budget";

export interface ExchangeLimits extends HeldLimit {
  readonly openRequests: number;
  /** Reserved for the replies of running requests. */
  readonly replyBytes: number;
  /** For a client to send its body, or to read its reply. */
  readonly stallMs: number;
}

/** The state that the exchanges of a port share. */
export interface ExchangeScope {
  readonly api: DynamoDbApi;
  readonly store: TaskScope;
  readonly limits: ExchangeLimits;
  readonly clock: Clock;
  readonly statistics: CallStatistics;
  readonly open: BusySet<Exchange>;
  readonly budget: ReplyBudget;
  /** The replies of this turn. */
  readonly unsent: TurnEndReplies;
  heldBytes: number;
  /** The part of them that is held for connections that have not logged in. */
  strangerBytes: number;
  isStopping: boolean;
  nextRequestId(): string;
}

/** Strangers can take this share of `heldBytes`. A small request passes anyway, so they cannot keep a new client out. */
const STRANGER_SHARE = 1 / 4;
const SMALL_BYTES = 64 * 1024;
const SPAN_FACTS = { "db.system.name": "aws.dynamodb" } as const;

function tooLarge(): DynamoError {
  return new DynamoError("RequestEntityTooLarge", `A request can have ${MAX_REQUEST_BYTES} bytes.`, {}, 413);
}

function overloaded(): DynamoError {
  return new DynamoError(
    "ThrottlingException",
    "The server has too many open requests. This one has not run.",
  );
}

export class Exchange {
  private phase: "receiving" | "running" | "replying" | "closed" = "receiving";
  private readonly startMs: number;
  private phaseMs: number;
  private chunks: Buffer[] = [];
  private heldBytes = 0;
  private running: Call | undefined;
  private span: Span | undefined;
  /** Verifies the signature, or parses a long body. */
  private preparation: Task | undefined;

  constructor(
    private readonly scope: ExchangeScope,
    private readonly request: IncomingMessage,
    private readonly response: ServerResponse,
    /** undefined if the request names none that exists. */
    private readonly action: NamedAction | undefined,
    /** No request on this connection has logged in so far. */
    private readonly isStranger: boolean,
  ) {
    this.phaseMs = scope.clock.monotonicMs();
    this.startMs = this.phaseMs;
    scope.open.add(this);
    response.on("close", () => this.close());
  }

  /** Reads the body, and runs the action. */
  serve(action: NamedAction, caller: Caller | SignedCaller): void {
    const { scope, request } = this;
    if (Number(request.headers["content-length"]) > MAX_REQUEST_BYTES) return this.answer(tooLarge());
    if (scope.open.size > scope.limits.openRequests) return this.answer(overloaded());
    request.on("data", (chunk: Buffer) => {
      if (this.phase !== "receiving") return;
      this.chunks.push(chunk);
      this.hold(this.heldBytes + chunk.length);
      if (this.heldBytes > MAX_REQUEST_BYTES) this.answer(tooLarge());
      else if (this.holdsTooMuch()) this.answer(overloaded());
    });
    request.on("end", () => {
      if (this.phase === "receiving") this.received(action, caller);
    });
  }

  /** If the body has not arrived yet, Node reads and drops it. So the client can finish sending, and then sees the reply. */
  answer(reply: Json | DynamoError): void {
    const { scope } = this;
    const isError = reply instanceof DynamoError;
    let body: ByteString;
    try {
      body = isError ? encodeError(reply) : encodeReply(reply);
    } catch (error) {
      // A call that ends within its start has written nothing, because a write waits for its commit.
      return this.answer(
        scope.api.replyTo(
          error,
          this.running ?? { action: this.action?.name ?? "other", mayHaveWritten: false },
        ),
      );
    }
    const nowMs = scope.clock.monotonicMs();
    scope.statistics.record(this.action?.name ?? "other", isError ? reply.type : "OK", nowMs - this.startMs);
    this.span?.end(isError ? reply.type : undefined);
    if (this.phase === "closed") return;
    this.phase = "replying";
    this.phaseMs = nowMs;
    this.chunks = [];
    this.send(isError ? reply.status : 200, body);
  }

  checkStall(nowMs: number): void {
    const { socket } = this.request;
    // Node tells a reply that waits behind another one nothing about the end of their connection.
    if (socket.destroyed) this.close();
    else if (this.phase !== "running" && nowMs - this.phaseMs >= this.scope.limits.stallMs) socket.destroy();
  }

  /** The server stops. Without a reply, an SDK would send a write again. */
  abort(): void {
    if (this.phase !== "receiving" && this.phase !== "running") return;
    this.preparation?.cancel();
    this.running?.cancel();
    this.answer(
      this.running?.mayHaveWritten === true ? outcomeUnknown() : unavailable("The node is stopping."),
    );
  }

  private get fits(): boolean {
    return fitsInto(this.scope.limits, this.scope.heldBytes, this.heldBytes);
  }

  private holdsTooMuch(): boolean {
    if (!this.fits) return true;
    if (!this.isStranger || this.heldBytes <= SMALL_BYTES) return false;
    const { strangerBytes, limits } = this.scope;
    const share = {
      heldBytes: limits.heldBytes * STRANGER_SHARE,
      peakBytes: (limits.peakBytes ?? 0) * STRANGER_SHARE,
    };
    return !fitsInto(share, strangerBytes, this.heldBytes);
  }

  private received(action: NamedAction, caller: Caller | SignedCaller): void {
    const { chunks } = this;
    const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    this.phase = "running";
    this.chunks = [];
    if (typeof caller !== "function") return this.run(action, caller, bytes);
    this.prepare(
      (task) => caller(task, bytes),
      (verified) => this.run(action, verified, bytes),
    );
  }

  private prepare<Result>(flowOf: (task: Task) => Flow<Result>, done: (result: Result) => void): void {
    const task = new Task(this.scope.store);
    this.preparation = task;
    task.start(flowOf(task), done, (error) => {
      if (!(error instanceof DynamoError)) throw error;
      this.finish(error);
    });
  }

  private run(action: NamedAction, caller: Caller, bytes: Buffer): void {
    let body: Json | JsonReader;
    try {
      body = parseBody(bytes);
    } catch (error) {
      if (!(error instanceof DynamoError)) throw error;
      return this.finish(error);
    }
    if (!(body instanceof JsonReader)) return this.reserve(action, body, caller);
    const reader = body;
    this.prepare(
      (task) => this.parse(task, reader),
      (parsed) => this.reserve(action, parsed, caller),
    );
  }

  /** Parsed values can take far more memory than their text, so they count as held, too. */
  private *parse(task: Task, reader: JsonReader): Flow<Json> {
    const textBytes = this.heldBytes;
    for (;;) {
      const body = nextStep(reader);
      this.hold(textBytes + reader.valueBytes);
      if (!this.fits) throw overloaded();
      if (body !== undefined) return body;
      yield* task.pause(0);
    }
  }

  private reserve(action: NamedAction, body: Json, caller: Caller): void {
    this.scope.budget.reserve(action.name, (release) => this.call(action, body, caller, release));
  }

  private call(action: NamedAction, body: Json, caller: Caller, release: () => void): void {
    const { scope } = this;
    const done = (reply: Json | DynamoError): void => {
      this.finish(reply);
      release();
    };
    // The server has stopped meanwhile.
    if (this.phase !== "running") return release();
    const isLate = scope.clock.monotonicMs() - this.startMs >= scope.limits.stallMs;
    if (isLate || !this.fits) return done(overloaded());
    const { tracer } = scope.store.runner;
    const span =
      tracer && spanOfRequest(tracer, action.name, this.request.headers["traceparent"], SPAN_FACTS);
    if (span === undefined) {
      this.running = scope.api.call(action, body, caller, done);
      return;
    }
    this.span = span;
    this.running = within(tracer!, span, () => scope.api.call(action, body, caller, done));
  }

  private finish(reply: Json | DynamoError): void {
    this.answer(reply);
    if (this.request.socket.destroyed) this.close();
  }

  private send(status: number, body: ByteString): void {
    const { scope, response } = this;
    this.hold(body.length);
    const [length, id] = [String(body.length), scope.nextRequestId()];
    const headers = [
      "Content-Type",
      "application/x-amz-json-1.0",
      "Content-Length",
      length,
      "x-amzn-RequestId",
      id,
      "x-amz-crc32",
      String(checksumOf(body)),
    ];
    if (scope.isStopping) headers.push("Connection", "close");
    const write = (): void => void response.writeHead(status, headers).end(body, "latin1");
    // Replies to writes come in bursts anyway. Other replies wait for the end of the turn, so that clients are woken less often.
    if (this.running?.mayHaveWritten === true) write();
    else scope.unsent.add(write);
  }

  private hold(bytes: number): void {
    this.scope.heldBytes += bytes - this.heldBytes;
    if (this.isStranger) this.scope.strangerBytes += bytes - this.heldBytes;
    this.heldBytes = bytes;
  }

  /** A request whose client has left keeps its place until it has ended. So leaving gets nobody around the limits. */
  private close(): void {
    if (this.phase === "running") return;
    this.phase = "closed";
    this.hold(0);
    this.scope.open.delete(this);
  }
}
