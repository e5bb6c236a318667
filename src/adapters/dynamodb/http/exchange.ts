// One HTTP request and its reply.
//
//   headers ──▶ receiving ──▶ running ──▶ replying ──▶ closed
//      └───────────┴── refused ──────────────┘
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ByteString, Clock } from "../../../base/index";
import type { CallStatistics } from "../../../observability/index";
import type { NamedAction } from "../actions/all-actions";
import type { Call, Caller } from "../actions/call";
import type { DynamoDbApi } from "../dynamodb-api";
import { MAX_REQUEST_BYTES, encodeError, encodeReply, parseBody } from "../requests/body";
import type { Json } from "../requests/shapes";
import { DynamoError, outcomeUnknown, unavailable } from "../store/index";

export interface ExchangeLimits {
  readonly openRequests: number;
  /** Of all requests and replies together. */
  readonly heldBytes: number;
  /** For a client to send its body, or to read its reply. */
  readonly stallMs: number;
}

/** What the exchanges of a port share. */
export interface ExchangeScope {
  readonly api: DynamoDbApi;
  readonly limits: ExchangeLimits;
  readonly clock: Clock;
  readonly statistics: CallStatistics;
  readonly open: Set<Exchange>;
  heldBytes: number;
  isStopping: boolean;
  nextRequestId(): string;
}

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
  private call: Call | undefined;

  constructor(
    private readonly scope: ExchangeScope,
    private readonly request: IncomingMessage,
    private readonly response: ServerResponse,
    /** undefined if the request names none that exists. */
    private readonly action: NamedAction | undefined,
  ) {
    this.startMs = this.phaseMs = scope.clock.monotonicMs();
    scope.open.add(this);
    response.on("close", () => this.close());
  }

  /** Reads the body, and runs the action. */
  serve(action: NamedAction, caller: Caller): void {
    const { scope, request } = this;
    if (Number(request.headers["content-length"]) > MAX_REQUEST_BYTES) return this.answer(tooLarge());
    if (scope.open.size > scope.limits.openRequests) return this.answer(overloaded());
    request.on("data", (chunk: Buffer) => {
      if (this.phase !== "receiving") return;
      this.chunks.push(chunk);
      this.hold(this.heldBytes + chunk.length);
      if (this.heldBytes > MAX_REQUEST_BYTES) this.answer(tooLarge());
      else if (scope.heldBytes > scope.limits.heldBytes) this.answer(overloaded());
    });
    request.on("end", () => {
      if (this.phase === "receiving") this.run(action, caller);
    });
  }

  /** If the body has not arrived yet, Node reads and drops it. So the client can finish sending, and then sees the reply. */
  answer(reply: Json | DynamoError): void {
    const { scope } = this;
    const isError = reply instanceof DynamoError;
    const nowMs = scope.clock.monotonicMs();
    scope.statistics.record(this.action?.name ?? "other", isError ? reply.type : "OK", nowMs - this.startMs);
    if (this.phase === "closed") return;
    this.phase = "replying";
    this.phaseMs = nowMs;
    this.chunks = [];
    this.send(isError ? reply.status : 200, isError ? encodeError(reply) : encodeReply(reply));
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
    this.call?.cancel();
    this.answer(this.call?.mayHaveWritten === true ? outcomeUnknown() : unavailable("The node is stopping."));
  }

  private run(action: NamedAction, caller: Caller): void {
    const { chunks } = this;
    this.phase = "running";
    this.chunks = [];
    let body: Json;
    try {
      body = parseBody(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks));
    } catch (error) {
      if (!(error instanceof DynamoError)) throw error;
      return this.answer(error);
    }
    this.call = this.scope.api.call(action, body, caller, (reply) => {
      this.answer(reply);
      if (this.request.socket.destroyed) this.close();
    });
  }

  private send(status: number, body: ByteString): void {
    const { scope, response } = this;
    this.hold(body.length);
    const headers = [
      ...["Content-Type", "application/x-amz-json-1.0"],
      ...["Content-Length", String(body.length)],
      ...["x-amzn-RequestId", scope.nextRequestId()],
    ];
    if (scope.isStopping) headers.push("Connection", "close");
    response.writeHead(status, headers).end(body, "latin1");
  }

  private hold(bytes: number): void {
    this.scope.heldBytes += bytes - this.heldBytes;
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
