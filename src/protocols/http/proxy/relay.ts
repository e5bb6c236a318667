// Brings one request to a node, and its answer back.
//
//   the connection fails before the request has left   ─┐
//   the node answers 503                                ├─▶ it has not run: try another node
//   a read gets no answer                              ─┘
//   a write gets no answer                              ──▶ 504
import type { Dispatcher } from "undici";
import { outcomeUnknown, tooManyRequests, unavailable } from "../server/index";
import type { HttpError } from "../server/index";
import { WAITING } from "./node-pools";
import type { Headers, NodePool, NodePools } from "./node-pools";
import type { RouteCache } from "./route-cache";

export interface RelayedRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly headers: Headers;
  readonly body: string | null;
  /** "" if it has no key. */
  readonly shard: string;
  /** It has no effects. */
  readonly isRead: boolean;
  readonly isEventual: boolean;
  readonly mayBlock: boolean;
  readonly timeoutMs: number;
}

export interface NodeAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

export interface RelayScope {
  readonly pools: NodePools;
  readonly routes: RouteCache;
  retriesTotal: number;
}

const MAX_TRIES = 3;
/** The node has the same time limit, and knows more about the outcome. So it gets to answer first. */
const GRACE_MS = 2000;
const RETRY_MS = 1000;

export class Relay implements Dispatcher.DispatchHandler {
  private readonly tried: string[] = [];
  private readonly startMs = performance.now();
  private timer: NodeJS.Timeout | undefined;
  private isOver = false;
  /** The last answer of 503. */
  private refusal: NodeAnswer | undefined;
  // The current try.
  private pool: NodePool | undefined;
  /** Set when the request is about to leave. */
  private controller: Dispatcher.DispatchController | undefined;
  private status = 0;
  private headers: NodeAnswer["headers"] = {};
  private chunks: Buffer[] = [];

  constructor(
    private readonly scope: RelayScope,
    private readonly request: RelayedRequest,
    private readonly done: (answer: NodeAnswer | HttpError) => void,
  ) {}

  start(): void {
    const { timeoutMs } = this.request;
    if (timeoutMs !== Infinity) this.timer = setTimeout(() => this.cancel(), timeoutMs + GRACE_MS);
    this.send();
  }

  /** The time is over, or the caller has left. Closing the connection tells the node. */
  cancel(): void {
    if (this.isOver) return;
    this.finish(
      this.mayHaveRun
        ? lost()
        : unavailable("No node has answered in time. The request has changed nothing."),
    );
    this.controller?.abort(new Error("The request was cancelled."));
  }

  private get mayHaveRun(): boolean {
    return this.controller !== undefined && !this.request.isRead;
  }

  private send(): void {
    const { request, scope, tried } = this;
    const { method, path, headers, body, shard } = request;
    const isLate = tried.length >= MAX_TRIES || performance.now() - this.startMs >= request.timeoutMs;
    const url =
      tried.length > 0 && isLate ? undefined : scope.routes.choose(shard, request.isEventual, tried);
    if (url === undefined)
      return this.finish(
        this.refusal ?? unavailable("No node can be reached. The request has changed nothing."),
      );
    const pool = scope.pools.of(url, request.mayBlock ? WAITING : shard);
    if (pool.isFull)
      return this.finish(
        tooManyRequests("Too many requests wait for this shard. This one has not run.", RETRY_MS),
      );
    if (tried.push(url) > 1) scope.retriesTotal++;
    pool.open++;
    this.pool = pool;
    this.controller = undefined;
    pool.dispatcher.dispatch({ method, path, headers, body }, this);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    // undici may want to send a request a second time.
    if (this.isOver || this.controller !== undefined)
      controller.abort(new Error("The request must not leave."));
    else this.controller = controller;
  }

  onResponseStart(_: unknown, status: number, headers: NodeAnswer["headers"]): void {
    this.status = status;
    this.headers = headers;
    this.chunks = [];
  }

  onResponseData(_: unknown, chunk: Buffer): void {
    this.chunks.push(chunk);
  }

  onResponseEnd(): void {
    const { chunks, headers, status } = this;
    const answer = { status, headers, body: chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks) };
    this.pool!.open--;
    if (this.isOver) return;
    if (status !== 503) return this.finish(answer);
    this.refusal = answer;
    this.scope.routes.hurry();
    this.send();
  }

  onResponseError(): void {
    this.pool!.open--;
    if (this.isOver) return;
    this.scope.pools.failed(this.tried.at(-1)!);
    this.scope.routes.hurry();
    if (this.mayHaveRun) this.finish(lost());
    else this.send();
  }

  private finish(answer: NodeAnswer | HttpError): void {
    this.isOver = true;
    clearTimeout(this.timer);
    this.done(answer);
  }
}

function lost(): HttpError {
  return outcomeUnknown(
    "The request was sent to a node, but no answer came. It may or may not take effect, so check the data before you send it again.",
  );
}
