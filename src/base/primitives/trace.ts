// The interface for traces. server/process/traces/ implements it with OpenTelemetry. Without `--otlp-endpoint` there is no tracer, and no span.

export type SpanFacts = Readonly<Record<string, string | number>>;

export interface Span {
  /** Names this span for another node, as the header of W3C Trace Context does. */
  readonly traceparent: string;
  child(name: string, facts?: SpanFacts): Span;
  /** Only the first call counts. A `failure` marks the span as an error. */
  end(failure?: string): void;
}

export interface Tracer {
  /** The span of the request that is being started. Code that goes on later must keep it. See `within`. */
  active: Span | undefined;
  /** Counts a request, and says whether it is to be traced. */
  samples(): boolean;
  /** The first span of a new trace. */
  begin(name: string, facts?: SpanFacts): Span;
  /** A span in the trace of a caller. undefined if the caller does not record its trace. A malformed `traceparent` counts as none. */
  join(name: string, traceparent: string, facts?: SpanFacts): Span | undefined;
}

/** The span of a client's request, if the client or the sampling wants one. */
export function spanOfRequest(
  tracer: Tracer,
  name: string,
  traceparent: unknown,
  facts: SpanFacts,
): Span | undefined {
  if (typeof traceparent === "string") return tracer.join(name, traceparent, facts);
  return tracer.samples() ? tracer.begin(name, facts) : undefined;
}

/** Makes the span the active one while `start` runs. So the layers between a port and `dispatch/` need not pass it on. */
export function within<Result>(tracer: Tracer, span: Span, start: () => Result): Result {
  const before = tracer.active;
  tracer.active = span;
  try {
    return start();
  } finally {
    tracer.active = before;
  }
}

/** Begins a span for a wait, and returns the callback that ends both. Without a parent, that is `resume` itself. */
export function waiting<Args extends readonly unknown[]>(
  parent: Span | undefined,
  name: string,
  resume: (...args: Args) => void,
): (...args: Args) => void {
  return parent === undefined ? resume : ending(parent.child(name), resume);
}

function ending<Args extends readonly unknown[]>(
  span: Span,
  resume: (...args: Args) => void,
): (...args: Args) => void {
  return (...args) => {
    span.end();
    resume(...args);
  };
}
