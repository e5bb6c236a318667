// Delivers the requests of transactions to the participants: those of this node directly, all others as calls (dispatch/calls/transaction-calls.ts).
import type { Scheduler } from "../../../base/primitives/index";
import type {
  TransactionAnswer,
  TransactionOutcome,
  TransactionParticipant,
  TransactionRequest,
  TransactionTransport,
} from "../protocol";

export interface TransactionRouterOptions {
  readonly node: number;
  readonly scheduler: Scheduler;
  /** Leads to the other nodes. */
  readonly network: TransactionTransport;
}

export class TransactionRouter implements TransactionTransport {
  private readonly participants = new Map<number, TransactionParticipant>();

  constructor(private readonly options: TransactionRouterOptions) {}

  /** Adds this node's replica of a group. */
  add(group: number, participant: TransactionParticipant): void {
    this.participants.set(group, participant);
  }

  remove(group: number): void {
    this.participants.delete(group);
  }

  request(
    node: number,
    group: number,
    request: TransactionRequest,
    done: (outcome: TransactionOutcome) => void,
  ): void {
    const { network, scheduler } = this.options;
    // A participant may answer while its evaluator commits a batch. Nothing new may be evaluated then.
    const later = (outcome: TransactionOutcome): void => scheduler.atTurnEnd("evaluate", () => done(outcome));
    if (node === this.options.node) this.serve(group, request, later);
    else if (node === 0) later({ kind: "notSent" });
    else network.request(node, group, request, done);
  }

  /** Serves a request for a group of this node. */
  serve(group: number, request: TransactionRequest, done: (answer: TransactionAnswer) => void): void {
    const participant = this.participants.get(group);
    if (participant === undefined) done({ kind: "notLeader" });
    else participant.serve(request, done);
  }
}
