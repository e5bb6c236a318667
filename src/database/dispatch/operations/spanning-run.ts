// Runs an operation whose rows lie in several groups, as a transaction. The unchanged operation is evaluated on the transaction's
// scratch evaluator, once for each try (transactions/README.md).
import { assert } from "../../../base/primitives/index";
import type { Span } from "../../../base/primitives/index";
import type { Evaluator, Placement } from "../../kv/index";
import { keyOfRow } from "../../transactions/index";
import type {
  Coordinator,
  Transaction,
  TransactionCommand,
  TransactionEnd,
  TransactionKey,
} from "../../transactions/index";
import type { Outcome } from "../outcome";
import { LocalRun } from "./local-run";
import type { LocalOutcome, OperationRequest, Run } from "./local-run";

/** The runner has asked about the disks of the groups already. */
const NO_DISKS = { refusesData: false } as const;

export class SpanningRun<In, Out> implements Run, TransactionCommand {
  readonly mustWait = false;
  readonly mayWait = false;
  /** The rows that the targets name. They are read in one round, before the operation runs. */
  readonly keys: readonly TransactionKey[];
  private readonly locksAllKeys: boolean;
  private transaction: Transaction | undefined;
  private evaluation: Run | undefined;
  /** The outcome of the last evaluation. It is true only if the transaction is committed. */
  private outcome: LocalOutcome<Out> | undefined;
  private isCancelled = false;

  /** `done` is called once, on a later turn, unless the run is cancelled. */
  constructor(
    private readonly placement: Placement,
    private readonly request: OperationRequest<In, Out>,
    private readonly done: (outcome: Outcome<Out>) => void,
  ) {
    const targets = request.operation.targets(request.input);
    this.keys = targets.flatMap((target) =>
      target !== "allGroups" && "row" in target ? (keyOfRow(target.row) ?? []) : [],
    );
    this.locksAllKeys = targets.includes("allGroups");
  }

  get span(): Span | undefined {
    return this.request.span;
  }

  start(coordinator: Pick<Coordinator, "run">): void {
    this.transaction = coordinator.run(this, (end) => {
      if (!this.isCancelled) this.done(this.outcomeOf(end));
    });
  }

  cancel(): boolean {
    this.isCancelled = true;
    this.transaction?.cancel();
    return this.transaction?.isPreparing === true;
  }

  run(evaluator: Evaluator, replied: () => void): void {
    if (this.locksAllKeys && !evaluator.session.claimAllKeys()) return;
    const place = { evaluator, group: undefined, routes: this.placement, disks: NO_DISKS };
    const evaluation = new LocalRun(place, this.request, (outcome) => {
      this.outcome = outcome;
      replied();
    });
    this.evaluation = evaluation;
    evaluation.start();
  }

  drop(): void {
    this.evaluation?.cancel();
    this.evaluation = undefined;
    this.outcome = undefined;
  }

  private outcomeOf(end: TransactionEnd): Outcome<Out> {
    if (end === "unknown") return { kind: "unknown" };
    if (end === "leaderless") return { kind: "notRun", reason: "noLeader" };
    if (end === "contended") return { kind: "notRun", reason: "overloaded" };
    if (end === "tooLarge") return { kind: "notRun", reason: end };
    const { outcome, transaction } = this;
    assert(
      outcome !== undefined && outcome.kind !== "spansGroups",
      "a transaction ends with the outcome of its operation",
    );
    return outcome.kind === "done" ? { ...outcome, index: transaction?.commitIndex ?? 0 } : outcome;
  }
}
