// Refuses the reads of transactions for keys that their group does not own. The coordinator may have an old copy of the catalog. Then it
// tries again until it has heard of the change. The participant checks its prepares itself.
//
// A group releases only slots without watched keys (cluster/catalog/slot-offers.ts). So a key that was read here stays here until the
// transaction has ended.
//
// A new group also refuses to lock all keys until it has copied the libraries and scripts (cluster/catalog/shared-rows.ts).
import type { Evaluator } from "../../kv/index";
import type {
  TransactionAnswer,
  TransactionKey,
  TransactionParticipant,
  TransactionRequest,
} from "../../transactions/index";

const REFUSAL: TransactionAnswer = { kind: "refused", floor: { ms: 0, counter: 0 } };

export class SlotGuard implements TransactionParticipant {
  constructor(
    private readonly participant: TransactionParticipant,
    private readonly evaluator: Evaluator,
    private readonly owns: (key: TransactionKey) => boolean,
    private readonly hasSharedRows: () => boolean,
  ) {}

  serve(request: TransactionRequest, done: (answer: TransactionAnswer) => void): void {
    const { participant, evaluator } = this;
    if (request.kind !== "glance" && request.kind !== "read") return participant.serve(request, done);
    if (evaluator.available && request.kind === "read" && request.locksAll && !this.hasSharedRows())
      return done(REFUSAL);
    // The long write that releases slots may be under way.
    if (evaluator.available && evaluator.busy) return evaluator.whenIdle(() => this.serve(request, done));
    if (!this.ownsAll(request)) return done(REFUSAL);
    // Reading may take several turns. An answer from a slot that was released meanwhile would be old.
    participant.serve(request, (answer) => done(this.ownsAll(request) ? answer : REFUSAL));
  }

  private ownsAll({ keys }: TransactionRequest & { kind: "glance" | "read" }): boolean {
    return keys.every(this.owns);
  }
}
