// Canaries for the rules by which a command runs exactly once (src/database/dispatch/README.md, "Schedules that break simpler versions").
import type { Receipts } from "../../../src/database/dispatch/index";
import { inProcess } from "../canary";
import type { ProcessCanary } from "../canary";
import { noteLosses } from "../checks/process-notes";
import { around, before } from "../hooks";
import { withRunEvaluations } from "./clients/shared-operations";

/** Changes the receipts of every term that the process leads. */
function withReceipts(name: string, change: (receipts: Receipts) => void): ProcessCanary {
  return inProcess(name, ({ cluster }) => {
    const all = cluster["network"]["options"].receiver.receipts;
    around(all, "open", (open, group, evaluator) => {
      const receipts = open(group, evaluator);
      change(receipts);
      return receipts;
    });
  });
}

export const EXACTLY_ONCE_CANARIES: readonly ProcessCanary[] = [
  withReceipts("the receipt of a write lacks the replies to earlier requests of its pipeline", (receipts) => {
    const add = receipts.add.bind(receipts);
    const adding: Parameters<typeof add>[] = [];
    receipts.add = (...given): void => void adding.push(given);
    before(receipts.evaluator.endings, "finish", () => {
      const own = adding.at(-1)?.[1].id;
      for (const given of adding.splice(0)) if (given[1].id === own) add(...given);
    });
  }),
  inProcess("the writes of a shared request leave no receipts", (process) =>
    withRunEvaluations(process, (evaluation) => {
      evaluation["log"] = (): void => undefined;
    }),
  ),
  inProcess("the rest of a run goes on after a declined command", (process) =>
    withRunEvaluations(process, (evaluation) => {
      around(evaluation, "take", (take) => take() || !evaluation.client.transaction.isOpen);
    }),
  ),
  withReceipts("a request still runs after its inquiry", (receipts) => {
    receipts.mayRun = (_, { term }): boolean =>
      term === receipts.term && term === receipts.evaluator.leadershipTerm;
  }),
  withReceipts("a request runs in a later term than its ticket names", (receipts) => {
    around(receipts, "mayRun", (mayRun, sender, ticket) =>
      mayRun(sender, { ...ticket, term: receipts.term }),
    );
  }),
  withReceipts("an inquiry is answered from receipts that are not committed", (receipts) => {
    around(receipts, "inquire", (inquire, client, ticket, done) => {
      inquire(client, ticket, () => undefined);
      if (ticket.term > receipts.term || receipts.evaluator.busy) done({ kind: "notSent" });
      else done(receipts["answerOf"](receipts["senderOf"](client), ticket.id));
    });
  }),
  withReceipts("a new leader does not read the receipts of earlier ones", (receipts) =>
    receipts["senders"].clear(),
  ),
  inProcess(
    "a refused inquiry counts as proof that its request has not run",
    ({ cluster: { forwarder } }) => {
      const nothing = { kind: "answered", reply: Buffer.alloc(0), replies: 0, database: 0 } as const;
      around(forwarder, "transmit", (transmit, node, request, done) =>
        transmit(node, request, (answer) =>
          done(request.isInquiry === true && answer.kind === "notSent" ? nothing : answer),
        ),
      );
    },
  ),
  inProcess("a deposed leader takes any entry at the index of its batch for its own", ({ evaluator }) => {
    around(evaluator.leadership, "entriesCommitted", (committed, entries) =>
      committed(entries.map((entry) => ({ ...entry, term: Math.min(entry.term, evaluator.leadershipTerm) }))),
    );
  }),
  inProcess(
    "a deposed leader runs the commands of all its uncommitted batches again",
    ({ evaluator, life }) =>
      noteLosses(evaluator, () =>
        life.atTurnEnd("evaluate", () => evaluator.doubt?.entriesCommitted([{ index: 0, term: Infinity }])),
      ),
  ),
];
