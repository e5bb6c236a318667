// The connections to other nodes, as this room needs them. `peers/` implements them, and so do the simulators.
import type { Scheduler } from "../../../base/primitives/index";
import type { TransactionTransport } from "../../transactions/index";
import type { ForwardingTransport } from "../forwarding";

/** Messages that get no answer. Those to one node arrive in order. Some may be lost, when a connection breaks or its queue is full. */
export interface Notices {
  /** Returns false if the message is lost now. */
  tell(node: number, message: Buffer): boolean;
  /** Tells all other members. Returns the number of those to which the message is lost now. */
  broadcast(message: Buffer): number;
  /** The members to which there is a connection. */
  readonly connectedNodes: readonly number[];
}

export interface PeerLinks extends ForwardingTransport, Notices {
  /** No limit of a queue refuses these requests or their answers, because they release locks. */
  readonly requestTransaction: TransactionTransport["request"];
}

/** The links of a node without a network. */
export function noLinks(scheduler: Scheduler): PeerLinks {
  const refuse = (done: (answer: { readonly kind: "notSent" }) => void): void =>
    scheduler.atTurnEnd("evaluate", () => done({ kind: "notSent" }));
  return {
    request: (_node, _request, done) => refuse(done),
    requestTransaction: (_node, _group, _request, done) => refuse(done),
    release: () => undefined,
    tell: () => false,
    broadcast: () => 0,
    connectedNodes: [],
  };
}
