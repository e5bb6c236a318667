// Sends spans to an OTLP receiver. This file, and OpenTelemetry's SDK with it, is loaded only for `--otlp-endpoint`.
import { ROOT_CONTEXT, SpanKind, SpanStatusCode, TraceFlags, trace } from "@opentelemetry/api";
import type { Context, Span as SdkSpan, Tracer as SdkTracer } from "@opentelemetry/api";
import { ExportResultCode, parseTraceParent } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import {
  defaultResource,
  detectResources,
  envDetector,
  resourceFromAttributes,
} from "@opentelemetry/resources";
import { AlwaysOnSampler, BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { SpanExporter } from "@opentelemetry/sdk-trace";
import type { Span, SpanFacts, Tracer } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";

export interface OtlpOptions {
  readonly endpoint: URL;
  /** One request in this many is traced. 0: only those whose callers trace them. */
  readonly oneIn: number;
  readonly nodeId: number;
  readonly version: string;
  readonly logger: Logger;
}

/** Spans beyond this wait for no receiver: they are dropped. */
const MAX_WAITING_SPANS = 8192;
const SEND_EVERY_MS = 1000;
/** With its retries. A node that stops waits this long for its last spans. */
const SEND_TIMEOUT_MS = 2000;

export class OtlpTracer implements Tracer {
  active: Span | undefined = undefined;
  private readonly provider: TracerProvider;
  private readonly sdk: SdkTracer;
  /** The requests up to the next one that is traced. */
  private gap: number;

  constructor(private readonly options: OtlpOptions) {
    const { nodeId, version } = options;
    const own = {
      "service.name": "basalt",
      "service.version": version,
      "service.instance.id": String(nodeId),
    };
    const processor = new BatchSpanProcessor({
      exporter: exporterOf(options),
      maxQueueSize: MAX_WAITING_SPANS,
      scheduledDelayMillis: SEND_EVERY_MS,
    });
    this.provider = new TracerProvider({
      resource: defaultResource()
        .merge(resourceFromAttributes(own))
        .merge(detectResources({ detectors: [envDetector] })),
      // `samples` has decided already, at the cost of a subtraction.
      sampler: new AlwaysOnSampler(),
      spanProcessors: [processor],
    });
    this.sdk = this.provider.getTracer("basalt", version);
    this.gap = this.nextGap();
  }

  samples(): boolean {
    if (--this.gap > 0) return false;
    this.gap = this.nextGap();
    return true;
  }

  begin(name: string, facts?: SpanFacts): Span {
    return new OtlpSpan(this.sdk, name, SpanKind.SERVER, facts, ROOT_CONTEXT);
  }

  join(name: string, traceparent: string, facts?: SpanFacts): Span | undefined {
    const parent = parseTraceParent(traceparent);
    if (parent === null) return this.samples() ? this.begin(name, facts) : undefined;
    if ((parent.traceFlags & TraceFlags.SAMPLED) === 0) return undefined;
    const context = trace.setSpanContext(ROOT_CONTEXT, { ...parent, isRemote: true });
    return new OtlpSpan(this.sdk, name, SpanKind.SERVER, facts, context);
  }

  /** Sends the spans that have ended. */
  async stop(): Promise<void> {
    await this.provider
      .shutdown()
      .catch((err: unknown) => this.options.logger.warn({ err }, "the last spans are lost"));
  }

  /** It is random, so that a client that repeats a pattern of requests has all of them traced in time. */
  private nextGap(): number {
    const { oneIn } = this.options;
    return oneIn === 0 ? Infinity : 1 + Math.floor(Math.random() * (2 * oneIn - 1));
  }
}

class OtlpSpan implements Span {
  private readonly span: SdkSpan;

  constructor(
    private readonly sdk: SdkTracer,
    name: string,
    kind: SpanKind,
    attributes: SpanFacts = {},
    parent: Context,
  ) {
    this.span = sdk.startSpan(name, { kind, attributes }, parent);
  }

  get traceparent(): string {
    const { traceId, spanId } = this.span.spanContext();
    return `00-${traceId}-${spanId}-01`;
  }

  child(name: string, facts?: SpanFacts): Span {
    return new OtlpSpan(this.sdk, name, SpanKind.INTERNAL, facts, trace.setSpan(ROOT_CONTEXT, this.span));
  }

  end(failure?: string): void {
    if (!this.span.isRecording()) return;
    if (failure !== undefined) this.span.setStatus({ code: SpanStatusCode.ERROR, message: failure });
    this.span.end();
  }
}

/** It logs when the receiver stops answering, and when it is back. */
function exporterOf({ endpoint, logger }: OtlpOptions): SpanExporter {
  const url = new URL(endpoint);
  if (url.pathname === "/") url.pathname = "/v1/traces";
  const exporter = new OTLPTraceExporter({ url: url.href, timeoutMillis: SEND_TIMEOUT_MS });
  let isFailing = false;
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const hasFailed = result.code !== ExportResultCode.SUCCESS;
        if (hasFailed && !isFailing)
          logger.warn(
            { receiver: url.host, why: result.error?.message },
            "spans cannot be sent, and are dropped",
          );
        if (isFailing && !hasFailed) logger.info({ receiver: url.host }, "spans are sent again");
        isFailing = hasFailed;
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}
