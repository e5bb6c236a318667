// The node's runner of operations. It finds the place where an operation has to run, and finds it again after every refusal.
//
//   route ── one group, led by this node ──▶ local-run.ts
//     ├───── one group, led by another ────▶ remote-run.ts
//     ├───── one group without a leader ───▶ wait, and route again
//     └───── several groups ───────────────▶ spanning-run.ts
import { assert, waiting } from "../../../base/primitives/index";
import type { Clock, Scheduler, Tracer } from "../../../base/primitives/index";
import type { Placement, Site } from "../../kv/index";
import type { Coordinator } from "../../transactions/index";
import type { Forwarder } from "../forwarder";
import type { ForwardAnswer, ForwardedRequest } from "../forwarding";
import type { LeaderWaits } from "../leader-waits";
import type { NotRunReason, Outcome } from "../outcome";
import type { NodeReceipts } from "../receipts/node-receipts";
import type { RequestServer } from "../receiver";
import { Retries } from "../retries";
import { LocalRun } from "./local-run";
import type { Disks, LocalOutcome, OperationRequest, Run } from "./local-run";
import type { Operation, OperationRunner, RunOptions } from "./operation";
import { runRemotely, serveOperation } from "./remote-run";
import { SpanningRun } from "./spanning-run";
import { groupsOf, onlyGroupOf } from "./targets";

export interface OperationsOptions {
  readonly placement: Placement;
  readonly coordinator: Pick<Coordinator, "run">;
  readonly leaderWaits: LeaderWaits;
  readonly receipts: NodeReceipts;
  /** Absent if there is no other node. */
  readonly forwarder?: Forwarder | undefined;
  readonly tracer?: Tracer | undefined;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Whether this node, or another leader, refuses operations that add data. */
  readonly disks: Disks & { isRefusedBy(leader: number): boolean };
}

type Ending = "done" | "unknown" | "cancelled" | NotRunReason;

/** How often an operation has ended in each way, on the node of its client. */
export type OutcomeCounts = Map<Ending, number>;

/** Node's timers cannot wait longer. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export class Operations implements OperationRunner, RequestServer {
  /** By the name of the operation. */
  readonly counts = new Map<string, OutcomeCounts>();
  /** Those of this node, and those that it has served for others. */
  requestsTotal = 0;
  private readonly registered = new Map<string, Operation<unknown, unknown>>();
  readonly tracer: Tracer | undefined;

  constructor(private readonly options: OperationsOptions) {
    this.tracer = options.tracer;
  }

  awaitRoutes(resume: () => void): { cancel(): void } {
    return { cancel: this.options.leaderWaits.changes.beforeRetry(undefined, resume) };
  }

  /** Lets this node run an operation for other nodes. Every node registers all operations, whichever ports it opens. */
  register<In, Out>(operation: Operation<In, Out>): void {
    assert(!this.registered.has(operation.name), "operations have different names");
    this.registered.set(operation.name, operation);
  }

  /** Runs an operation for another node, if this one leads its group. */
  serve(request: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    const { disks, placement, receipts } = this.options;
    this.requestsTotal++;
    const operation = this.registered.get(request.operation ?? "");
    if (operation === undefined) return done({ kind: "notSent" });
    const input = operation.codec.decodeInput(request.command);
    const group = onlyGroupOf(operation.targets(input), placement);
    if (group === undefined) return done({ kind: "severalGroups" });
    const evaluator = siteOf(placement, group)?.evaluator;
    if (evaluator === undefined) return done({ kind: "notSent" });
    const place = { evaluator, group, routes: placement, disks };
    serveOperation(
      place,
      { operation, input, consistency: "strong", span: this.tracer?.active },
      request,
      receipts,
      done,
    );
  }

  run<In, Out>(
    operation: Operation<In, Out>,
    input: In,
    { consistency, deadlineMs, span }: RunOptions,
    done: (outcome: Outcome<Out>) => void,
  ): { cancel(): void } {
    this.requestsTotal++;
    let counts = this.counts.get(operation.name);
    if (counts === undefined) {
      counts = new Map<Ending, number>();
      this.counts.set(operation.name, counts);
    }
    const routed = new RoutedRun(
      this.options,
      { operation, input, consistency, span: span?.child(operation.name) },
      counts,
      done,
    );
    routed.start(deadlineMs);
    return routed;
  }
}

/** One call of an operation, with all its tries. */
class RoutedRun<In, Out> {
  private current: Run | undefined;
  private cancelTimer: (() => void) | undefined;
  private retries: Retries | undefined;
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
    const { placement, disks, forwarder, clock } = this.options;
    const { operation, input } = this.request;
    const group = onlyGroupOf(operation.targets(input), placement);
    if (this.retries === undefined) placement.arrivals?.add(group ?? 0);
    if (group === undefined) return this.transact();
    const site = siteOf(placement, group);
    const startedMs = clock.monotonicMs();
    const tried = (outcome: LocalOutcome<Out>): void => {
      if (outcome.kind === "spansGroups") this.transact();
      else if (outcome.kind === "notRun" && outcome.reason === "noLeader") this.routeAgain(site, startedMs);
      else this.end(outcome);
    };
    if (site?.evaluator?.available === true) {
      const run = new LocalRun(
        { evaluator: site.evaluator, group, routes: placement, disks },
        this.request,
        tried,
      );
      this.current = run;
      run.start();
    } else if (site !== undefined && forwarder?.targetOf(site.leader) !== undefined) {
      this.current = runRemotely(forwarder, site, this.request, tried);
    } else if (
      site === undefined &&
      operation.targets(input).some((target) => typeof target === "object" && "group" in target)
    ) {
      // The caller has named a group that was removed since. It knows which others to ask.
      this.end({ kind: "notRun", reason: "noLeader" });
    } else {
      this.routeAgain(site);
    }
  }

  private routeAgain(site: Site | undefined, startedMs?: number): void {
    this.current = undefined;
    this.retries ??= new Retries(this.options.leaderWaits);
    const wait = this.retries.next(site, startedMs);
    if (wait === undefined) this.end({ kind: "notRun", reason: "noLeader" });
    else
      wait(waiting(this.request.span, "wait for leader", () => (this.hasEnded ? undefined : this.route())));
  }

  private transact(): void {
    const { placement, coordinator, disks } = this.options;
    const { operation, input } = this.request;
    const isRefused = (group: number): boolean => {
      const leader = siteOf(placement, group)?.leader ?? 0;
      return disks.isRefusedBy(leader) && disks.exempts?.(group, leader) !== true;
    };
    if (operation.kind === "write" && groupsOf(operation.targets(input), placement).some(isRefused))
      return this.end({ kind: "notRun", reason: "noSpace" });
    placement.arrivals?.addSpanning();
    const run = new SpanningRun(placement, this.request, (outcome) => this.end(outcome));
    this.current = run;
    run.start(coordinator);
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
    this.request.span?.end(counted === "done" ? undefined : counted);
    this.counts.set(counted, (this.counts.get(counted) ?? 0) + 1);
  }
}

function siteOf({ all }: Placement, group: number): Site | undefined {
  return all.find((site) => site.group === group);
}
