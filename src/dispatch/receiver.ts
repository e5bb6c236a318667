// The receiving side of forwarding: passes each request of another node to the part that serves it.
import type { ForwardAnswer, ForwardedRequest } from "./forwarding";
import type { NodeReceipts } from "./receipts/node-receipts";

/** Runs a request. `done` is called exactly once, possibly before this call returns. */
export interface RequestServer {
  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void;
}

export class Receiver implements RequestServer {
  /** Serves the commands of Redis clients. Undefined until this node is ready for them. */
  commands: RequestServer | undefined;
  operations: RequestServer | undefined;
  /** Parts of the control plane, by the name that stands in place of an operation. */
  readonly services = new Map<string, RequestServer>();

  constructor(readonly receipts: NodeReceipts) {}

  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { client, ticket } = request;
    if (request.isInquiry === true && ticket !== undefined)
      return this.receipts.inquire(client, ticket, done);
    const server =
      request.operation === undefined
        ? this.commands
        : (this.services.get(request.operation) ?? this.operations);
    if (server === undefined) done({ kind: "notSent" });
    else server.serve(request, done);
  }
}
