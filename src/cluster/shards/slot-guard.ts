// A new group refuses to lock all keys until it has copied the libraries, scripts and tables (cluster/catalog/shared-rows.ts). The coordinator
// tries again. The participant itself refuses keys that its group does not own.
import type { Evaluator } from "../../kv/index";
import type { TransactionAnswer, TransactionParticipant, TransactionRequest } from "../../transactions/index";

const REFUSAL: TransactionAnswer = { kind: "refused", floor: { ms: 0, counter: 0 } };

export class SlotGuard implements TransactionParticipant {
  constructor(
    private readonly participant: TransactionParticipant,
    private readonly evaluator: Evaluator,
    private readonly hasSharedRows: () => boolean,
  ) {}

  serve(request: TransactionRequest, done: (answer: TransactionAnswer) => void): void {
    if (this.evaluator.available && request.kind === "read" && request.locksAll && !this.hasSharedRows())
      done(REFUSAL);
    else this.participant.serve(request, done);
  }
}
