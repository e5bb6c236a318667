// The receipts of all groups that this node leads.
import type { Scheduler } from "../../../base/primitives/index";
import type { Evaluator, Placement } from "../../kv/index";
import type { RowStorage } from "../../../storage/engine/index";
import type { ClientName, ForwardAnswer, Ticket } from "../forwarding";
import { Receipts } from "./receipts";

const SWEEP_MS = 10_000;

export interface NodeReceiptsOptions {
  readonly placement: Pick<Placement, "all">;
  readonly storage: RowStorage;
  readonly scheduler: Scheduler;
}

export class NodeReceipts {
  private readonly byGroup = new Map<number, Receipts>();
  private cancelSweep: (() => void) | undefined;

  constructor(private readonly options: NodeReceiptsOptions) {}

  /** Undefined unless this node leads the group. */
  of(group: number): Receipts | undefined {
    const known = this.byGroup.get(group);
    if (known !== undefined && isCurrent(known)) return known;
    const evaluator = this.options.placement.all.find((site) => site.group === group)?.evaluator;
    return evaluator?.available === true ? this.open(group, evaluator) : undefined;
  }

  inquire(client: ClientName, ticket: Ticket, done: (answer: ForwardAnswer) => void): void {
    const receipts = this.of(ticket.group);
    if (receipts === undefined) done({ kind: "notSent" });
    else receipts.inquire(client, ticket, done);
  }

  start(): void {
    const { placement, scheduler } = this.options;
    this.cancelSweep = scheduler.after(SWEEP_MS, () => {
      // A leader that is handing over may go on in the same term, so its receipts stay.
      for (const [group, { evaluator }] of this.byGroup) if (!evaluator.leads) this.byGroup.delete(group);
      for (const { group, evaluator } of placement.all)
        if (evaluator?.available === true) this.of(group)?.sweep();
      this.start();
    });
  }

  stop(): void {
    this.cancelSweep?.();
  }

  private open(group: number, evaluator: Evaluator): Receipts {
    const receipts = new Receipts(evaluator, group, this.options.storage);
    this.byGroup.set(group, receipts);
    return receipts;
  }
}

function isCurrent({ evaluator, term }: Receipts): boolean {
  return evaluator.available && evaluator.leadershipTerm === term;
}
