// The receiving side of forwarding: passes each request of another node to the part that serves it.
import { within } from "../../base/primitives/index";
import type { Tracer } from "../../base/primitives/index";
import type { CallHandler, PeerService } from "./calls/service";
import type { ForwardAnswer, ForwardedRequest } from "./forwarding";
import type { NodeReceipts } from "./receipts/node-receipts";

/** Runs a request. `done` gets exactly one answer besides an early one, possibly before this call returns. */
export interface RequestServer {
  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void;
}

export class Receiver implements RequestServer {
  /** Serves the commands of Redis clients. Undefined until this node is ready for them. */
  commands: (RequestServer & { release(client: ForwardedRequest["client"]): void }) | undefined;
  operations: RequestServer | undefined;
  /** Parts of the control plane, by the name that stands in place of an operation. */
  readonly services = new Map<string, RequestServer>();

  constructor(
    readonly receipts: NodeReceipts,
    private readonly tracer?: Tracer,
  ) {}

  offer<In, Out>({ name, codec }: PeerService<In, Out>, handle: CallHandler<In, Out>): void {
    const answerOf = (output: Out | undefined): ForwardAnswer =>
      output === undefined
        ? { kind: "notSent" }
        : { kind: "answered", reply: codec.encodeOutput(output), replies: 1, database: 0 };
    this.services.set(name, {
      serve: ({ command, client }, done) =>
        handle(codec.decodeInput(command), (output) => done(answerOf(output)), client),
    });
  }

  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { client, ticket } = request;
    if (request.isInquiry === true && ticket !== undefined)
      return this.receipts.inquire(client, ticket, done);
    const server =
      request.operation === undefined
        ? this.commands
        : (this.services.get(request.operation) ?? this.operations);
    if (server === undefined) done({ kind: "notSent" });
    else if (request.traceparent === undefined || this.tracer === undefined) server.serve(request, done);
    else serveTraced(this.tracer, server, request, done);
  }
}

function serveTraced(
  tracer: Tracer,
  server: RequestServer,
  request: ForwardedRequest,
  done: (answer: ForwardAnswer) => void,
): void {
  const span = tracer.join("serve", request.traceparent!, { "basalt.from": request.client.node });
  if (span === undefined) return server.serve(request, done);
  const answered = (answer: ForwardAnswer): void => {
    span.end(answer.kind === "answered" ? undefined : answer.kind);
    done(answer);
  };
  within(tracer, span, () => server.serve(request, answered));
}
