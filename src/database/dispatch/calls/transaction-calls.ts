// The messages of transactions as calls. Each may end as `unanswered` at any time, so it is safe to give up on a leader that was replaced.
import type { TransactionOutcome, TransactionRequest, TransactionTransport } from "../../transactions/index";
import type { CallLimits, PeerCalls } from "./peer-calls";
import type { FramedService } from "./service";

const TRANSACTIONS: FramedService<
  { readonly group: number; readonly request: TransactionRequest },
  TransactionOutcome
> = {
  send: (links, node, { group, request }, done) =>
    links.requestTransaction(node, group, request, (output) => done({ output })),
};

export function transactionCalls(
  calls: PeerCalls,
  siteOf: (group: number) => CallLimits["whileLeading"],
): TransactionTransport {
  return {
    request(node, group, request, done) {
      const whileLeading = siteOf(group);
      calls.send(node, { service: TRANSACTIONS, input: { group, request }, whileLeading }, (reached) =>
        done(typeof reached === "string" ? { kind: "unanswered" } : reached.output),
      );
    },
  };
}
