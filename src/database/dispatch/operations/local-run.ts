// Runs an operation on one evaluator of this node, and tells what became of it. It neither looks for a leader nor repeats anything.
//
//   evaluate ── has its result ──▶ wait for the commit of what it has read and written ──▶ done
//      ├─ no lease ──────────────▶ confirm the leadership ──┐
//      ├─ a long write, or too many bytes in flight ─▶ wait ─┤
//      ├─ a row is on disk, or locked ─▶ load it, or wait ───┼──▶ evaluate again, from the start
//      ├─ it counts rows ────────▶ ask storage ──────────────┤
//      ├─ a time is not closed ──▶ log it ───────────────────┘
//      ├─ this node does not lead, or a target has moved ──▶ notRun: noLeader
//      └─ it reaches for a row of another group ───────────▶ spansGroups
import { assert, waiting } from "../../../base/primitives/index";
import type { Span } from "../../../base/primitives/index";
import {
  OwnedView,
  awaitVerdict,
  effectsNotProposed,
  effectsTooLarge,
  notReady,
  traceCommit,
  whenCommitted,
} from "../../kv/index";
import type { Evaluator, NotReady, Placement } from "../../kv/index";
import type { RowCount, TallyName } from "../../../storage/engine/index";
import type { NotRunReason, Outcome } from "../outcome";
import type { GroupCounts, Operation, RunOptions } from "./operation";
import { OperationRows } from "./operation-rows";
import type { OperationSite } from "./operation-rows";
import { onlyGroupOf } from "./targets";

export interface Disks {
  /** This node refuses operations that add data, except for the groups that it exempts. */
  readonly refusesData: boolean;
  /** Without a leader, it is about this node. */
  exempts?(group: number, leader?: number): boolean;
}

export interface OperationRequest<In, Out> {
  readonly operation: Operation<In, Out>;
  readonly input: In;
  readonly consistency: RunOptions["consistency"];
  readonly span?: Span | undefined;
}

/** `spansGroups`: the operation has not run, and needs a transaction. */
export type LocalOutcome<Out> = Outcome<Out> | { readonly kind: "spansGroups" };

export interface LocalPlace extends OperationSite {
  readonly routes: Placement;
  readonly disks: Disks;
}

/** Lets the caller make a write happen once, although it is sent several times. */
export interface RunHooks<Out> {
  /** Asked before every evaluation. false ends the run as `noLeader`. */
  mayRun(): boolean;
  /** The last evaluation has effects, and they fit into a batch. It is still open, so the caller can add rows to it. */
  wrote(output: Out): void;
}

/** One try to run an operation, here or elsewhere. */
export interface Run {
  /** Its outcome is not wanted any more. Returns whether the operation may have effects nevertheless. */
  cancel(): boolean;
}

export class LocalRun<In, Out> implements Run {
  private readonly evaluator: Evaluator;
  private hasEnded = false;
  private hasEffects = false;
  private isConfirmed = false;
  private loads = 0;
  private counted: GroupCounts | undefined;
  private lockMark: number | undefined;

  /** `done` is called once, unless the run is cancelled. It may be called within `start`. */
  constructor(
    private readonly place: LocalPlace,
    private readonly request: OperationRequest<In, Out>,
    private readonly done: (outcome: LocalOutcome<Out>) => void,
    private readonly hooks?: RunHooks<Out>,
  ) {
    this.evaluator = place.evaluator;
  }

  /** Every wait ends here, so everything is checked again. */
  readonly start = (): void => {
    if (this.hasEnded) return;
    const { evaluator, place, request } = this;
    const { kind } = request.operation;
    if (!evaluator.available || this.hooks?.mayRun() === false || !this.ownsTargets())
      return this.refuse("noLeader");
    if (kind === "write" && lacksSpace(place.disks, place.group)) return this.refuse("noSpace");
    const needsLease = kind !== "read" || request.consistency === "strong";
    if (needsLease && !this.isConfirmed && !evaluator.isCurrent) return this.confirm();
    if (kind !== "read" && evaluator.busy)
      return evaluator.whenIdle(waiting(this.span, "wait for long write", this.start));
    if (kind !== "read" && evaluator.congested)
      return evaluator.whenRelieved(waiting(this.span, "wait for disk", this.start));
    this.evaluate();
  };

  cancel(): boolean {
    this.hasEnded = true;
    return this.hasEffects;
  }

  /** A transaction has spans of its own: its evaluator only stands in for those of the groups. */
  private get span(): Span | undefined {
    return this.place.group === undefined ? undefined : this.request.span;
  }

  private ownsTargets(): boolean {
    const { group, routes } = this.place;
    const { operation, input } = this.request;
    return group === undefined || onlyGroupOf(operation.targets(input), routes) === group;
  }

  private confirm(): void {
    this.evaluator.confirm(
      waiting(this.span, "confirm leadership", (isConfirmed: boolean) => {
        this.isConfirmed = isConfirmed;
        if (isConfirmed) this.start();
        else this.refuse("noLeader");
      }),
    );
  }

  private evaluate(): void {
    const { evaluator, loads } = this;
    const isRead = this.request.operation.kind === "read";
    const session = isRead ? evaluator.beginCommitted(loads) : evaluator.beginLatest(loads);
    this.lockMark = evaluator.locks.mark(this.lockMark);
    const { readOnly } = this.place.routes;
    const isGuarded = this.request.operation.isClientWrite === true || readOnly?.isStandby === true;
    const rows = new OperationRows(this.place, session, this.lockMark, isGuarded ? readOnly : undefined);
    rows.counted = this.counted;
    const value = this.runSteps(rows);
    if (rows.meetsReadOnly) {
      evaluator.abandon();
      this.refuse("readOnly");
    } else if (rows.spansGroups) {
      evaluator.abandon();
      this.end({ kind: "spansGroups" });
    } else if (rows.uncounted !== undefined) {
      evaluator.abandon();
      this.count(rows.uncounted);
    } else if (rows.unclosed !== undefined) {
      evaluator.abandon();
      if (evaluator.hlc.wouldLeap(rows.unclosed.ms)) this.refuse("noLeader");
      else if (evaluator.busy) evaluator.whenIdle(this.start);
      else this.afterCommit(evaluator.closeTime(rows.unclosed), this.start);
    } else if (value === notReady || session.awaitedLock !== undefined) {
      if (session.awaitedLock === undefined) this.loads++;
      const waited = rows.lockedRow === undefined ? undefined : evaluator.locks.want(rows.lockedRow);
      const name = session.awaitedLock === undefined ? "read from disk" : "wait for lock";
      evaluator.loadThen(
        waiting(this.span, name, () => {
          waited?.();
          this.start();
        }),
      );
    } else {
      this.hasEffects = session.hasWritten;
      if (this.hasEffects && session.fits) this.hooks?.wrote(value);
      this.afterCommit(evaluator.finish(), () =>
        this.end({ kind: "done", value, index: evaluator.committedIndex }),
      );
      if (evaluator.keyWaits.hasReady) evaluator.keyWaits.serve();
    }
  }

  private count(tallies: readonly TallyName[]): void {
    const { views, scheduler } = this.evaluator;
    views.pin((pinned) => {
      if (pinned === undefined) return scheduler.atTurnEnd("evaluate", () => this.refuse("noLeader"));
      const view = new OwnedView(pinned);
      const counted = { counts: new Array<RowCount>(tallies.length), ownedKeys: view.owned };
      let open = tallies.length;
      tallies.forEach((tally, at) =>
        view.countRows(tally, (count) => {
          counted.counts[at] = count;
          if (--open > 0) return;
          this.counted = counted;
          this.start();
        }),
      );
      view.release();
    });
  }

  /** Operations read pages, so they run to their end without a pause. */
  private runSteps(rows: OperationRows): Out | NotReady {
    const { evaluator, request } = this;
    try {
      const steps = request.operation.run(rows, request.input);
      for (;;) {
        const step = steps.next();
        if (step.done === true) return step.value;
        if (step.value === "load") return notReady;
        assert(typeof step.value !== "function", "an operation waits only for rows and for closed times");
      }
    } catch (error) {
      // The caller may survive the error. Half an operation must not stay in the open batch.
      evaluator.abandon();
      throw error;
    } finally {
      evaluator.locks.readTime = undefined;
      evaluator.locks.readMark = undefined;
    }
  }

  /** `sequence` is the result of `Evaluator.finish`. */
  private afterCommit(sequence: number, committed: () => void): void {
    const { evaluator } = this;
    if (sequence === effectsTooLarge) return this.refuse("tooLarge");
    if (sequence === effectsNotProposed) return this.refuse("noLeader");
    const batch = { source: evaluator, sequence };
    if (this.span !== undefined) traceCommit(this.span, batch, this.place.group!);
    if (!this.hasEffects)
      return whenCommitted(batch, evaluator.scheduler, committed, () => this.refuse("noLeader"));
    // If leadership is lost, the log of the next leader shows whether the effects have survived.
    awaitVerdict(batch, (verdict) =>
      evaluator.scheduler.atTurnEnd("evaluate", () => {
        if (verdict === "done") committed();
        else if (verdict === "notRun") this.refuse("noLeader");
        else this.end({ kind: "unknown" });
      }),
    );
  }

  private refuse(reason: NotRunReason): void {
    this.end({ kind: "notRun", reason });
  }

  private end(outcome: LocalOutcome<Out>): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.done(outcome);
  }
}

function lacksSpace(disks: Disks, group: number | undefined): boolean {
  return disks.refusesData && (group === undefined || disks.exempts?.(group) !== true);
}
