// The node's runner of operations. It finds the place where an operation has to run, and finds it again after every refusal.
//
//   route ── one group, led by this node ──▶ local-run.ts
//     ├───── one group, not led here ──────▶ `runElsewhere`
//     └───── several groups ───────────────▶ spanning-run.ts
import { assert } from "../../base/index";
import type { Clock, Scheduler } from "../../base/index";
import type { Placement, Site } from "../../kv/index";
import type { Coordinator } from "../../transactions/index";
import type { NotRunReason, Outcome } from "../outcome";
import { LocalRun } from "./local-run";
import type { LocalOutcome, OperationRequest, Run } from "./local-run";
import type { Operation, OperationRunner, RunOptions } from "./operation";
import { SpanningRun } from "./spanning-run";
import { groupsOf, onlyGroupOf } from "./targets";

export interface OperationsOptions {
  readonly placement: Placement;
  readonly coordinator: Pick<Coordinator, "run">;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Whether this node, or another leader, refuses operations that add data. */
  readonly disks: { readonly refusesData: boolean; isRefusedBy(leader: number): boolean };
}

type Ending = "done" | "unknown" | "cancelled" | NotRunReason;

/** How often an operation has ended in each way, on the node of its client. */
export type OutcomeCounts = Map<Ending, number>;

/** Node's timers cannot wait longer. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export class Operations implements OperationRunner {
  /** By the name of the operation. */
  readonly counts = new Map<string, OutcomeCounts>();
  private readonly registered = new Map<string, Operation<unknown, unknown>>();

  constructor(private readonly options: OperationsOptions) {}

  /** Lets this node run an operation for other nodes. Every node registers all operations, whichever ports it opens. */
  register<In, Out>(operation: Operation<In, Out>): void {
    assert(!this.registered.has(operation.name), "operations have different names");
    this.registered.set(operation.name, operation);
  }

  find(name: string): Operation<unknown, unknown> | undefined {
    return this.registered.get(name);
  }

  run<In, Out>(
    operation: Operation<In, Out>,
    input: In,
    { consistency, deadlineMs }: RunOptions,
    done: (outcome: Outcome<Out>) => void,
  ): { cancel(): void } {
    let counts = this.counts.get(operation.name);
    if (counts === undefined) this.counts.set(operation.name, (counts = new Map<Ending, number>()));
    const routed = new RoutedRun(this.options, { operation, input, consistency }, counts, done);
    routed.start(deadlineMs);
    return routed;
  }
}

/** One call of an operation, with all its tries. */
class RoutedRun<In, Out> {
  private current: Run | undefined;
  private cancelTimer: (() => void) | undefined;
  private hasEnded = false;

  constructor(
    private readonly options: OperationsOptions,
    private readonly request: OperationRequest<In, Out>,
    private readonly counts: OutcomeCounts,
    private readonly done: (outcome: Outcome<Out>) => void,
  ) {}

  start(deadlineMs: number): void {
    const { clock, scheduler } = this.options;
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs <= 0) return this.timedOut();
    this.route();
    // Most reads have ended already, and need no timer.
    if (!this.hasEnded && leftMs <= MAX_TIMER_MS)
      this.cancelTimer = scheduler.after(leftMs, () => this.timedOut());
  }

  cancel(): void {
    if (this.hasEnded) return;
    this.current?.cancel();
    this.close("cancelled");
  }

  private route(): void {
    const { placement, disks } = this.options;
    const { operation, input } = this.request;
    this.current = undefined;
    const group = onlyGroupOf(operation.targets(input), placement);
    if (group === undefined) return this.transact();
    const evaluator = this.siteOf(group)?.evaluator;
    if (evaluator?.available !== true) return this.runElsewhere();
    const run = new LocalRun({ evaluator, group, routes: placement, disks }, this.request, (outcome) =>
      this.tried(outcome),
    );
    this.current = run;
    run.start();
  }

  /** Another node leads the group, or none does. */
  private runElsewhere(): void {
    this.end({ kind: "notRun", reason: "noLeader" });
  }

  private tried(outcome: LocalOutcome<Out>): void {
    if (outcome.kind === "spansGroups") this.transact();
    else if (outcome.kind === "notRun" && outcome.reason === "noLeader") this.route();
    else this.end(outcome);
  }

  private transact(): void {
    const { placement, coordinator, disks } = this.options;
    const { operation, input } = this.request;
    const isRefused = (group: number): boolean => disks.isRefusedBy(this.siteOf(group)?.leader ?? 0);
    if (operation.kind === "write" && groupsOf(operation.targets(input), placement).some(isRefused))
      return this.end({ kind: "notRun", reason: "noSpace" });
    const run = new SpanningRun(placement, this.request, (outcome) => this.end(outcome));
    this.current = run;
    run.start(coordinator);
  }

  private siteOf(group: number): Site | undefined {
    return this.options.placement.all.find((site) => site.group === group);
  }

  private timedOut(): void {
    this.end(this.current?.cancel() === true ? { kind: "unknown" } : { kind: "notRun", reason: "timeout" });
  }

  private end(outcome: Outcome<Out>): void {
    this.close(outcome.kind === "notRun" ? outcome.reason : outcome.kind);
    this.done(outcome);
  }

  private close(counted: Ending): void {
    assert(!this.hasEnded, "an operation ends once");
    this.hasEnded = true;
    this.cancelTimer?.();
    this.counts.set(counted, (this.counts.get(counted) ?? 0) + 1);
  }
}
