// The spans that a receiver has got, as trees. This file is shared by tests and holds no test.
import { eventually } from "../../../../support/cluster/deadlines";

interface Attribute {
  readonly key: string;
  readonly value: { readonly stringValue?: string };
}

interface ReceivedSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly status?: { readonly message?: string };
  readonly node: string;
}

interface Request {
  readonly resourceSpans?: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeSpans: readonly { readonly spans: readonly ReceivedSpan[] }[];
  }[];
}

export const CALLER = "00f067aa0ba902b7";
export const traceIdOf = (number: number): string => String(number).padStart(32, "a");
export const traceparentOf = (number: number, flags = "01"): string =>
  `00-${traceIdOf(number)}-${CALLER}-${flags}`;

export class ReceivedSpans {
  readonly all: ReceivedSpan[] = [];
  text = "";

  /** Takes a request of OTLP in JSON. */
  add(json: string): void {
    this.text += json;
    for (const { resource, scopeSpans } of (JSON.parse(json) as Request).resourceSpans ?? []) {
      const node = resource.attributes.find(({ key }) => key === "service.instance.id")!.value.stringValue!;
      for (const { spans } of scopeSpans) this.all.push(...spans.map((span) => ({ ...span, node })));
    }
  }

  /** Each span as its path, such as "SET > forward > @2 serve". A change of the node and a failure are shown. */
  paths(traceId?: string): string[] {
    const byId = new Map(this.all.map((span) => [span.spanId, span]));
    const pathOf = ({ name, node, parentSpanId = "", status }: ReceivedSpan): string => {
      const own = status?.message ? `${name} (${status.message})` : name;
      const parent = byId.get(parentSpanId);
      if (parent !== undefined) return `${pathOf(parent)} > ${parent.node === node ? "" : `@${node} `}${own}`;
      return parentSpanId === "" ? own : `${parentSpanId === CALLER ? "caller" : "?"} > ${own}`;
    };
    return [
      ...new Set(this.all.filter((span) => traceId === undefined || span.traceId === traceId).map(pathOf)),
    ];
  }

  /** Waits until each pattern matches a whole path. */
  async expect(patterns: readonly string[], traceId?: string): Promise<void> {
    const missing = (paths = this.paths(traceId)): string[] =>
      patterns.filter((pattern) => !paths.some((path) => new RegExp(`^${pattern}$`).test(path)));
    await eventually(15_000, "spans are missing", () => missing().length === 0 || undefined).catch(() => {
      throw new Error(`${missing().join("; ")} is not among\n${this.paths(traceId).join("\n")}`);
    });
  }
}
