// Runs a command's generator over several turns, a millisecond at a time. The scope decides how a load or a pause is
// served: long-writes.ts has one for writes, which hold the group, and long-reads.ts has one for reads, which do not.
import { assert } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { StepRequest, Steps } from "../steps";

export interface StepScope {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The command must end here: its effects are too large, or its client has left. */
  readonly mustEnd: boolean;
  /** Steps begin to run in a turn. */
  turnBegins?(): void;
  /** The turn's millisecond is used up. */
  turnEnds?(): void;
  /** Loads the rows that reads have missed. `loads` counts the loads in a row, this one included. Absent if the steps load their own. */
  load?(loads: number, arrived: () => void): void;
  /** The command can pause here. `resume` continues it, immediately or later; without that call it has been dropped. */
  pause(request: StepRequest, resume: () => void): void;
  /** The generator has ended, or `mustEnd` has ended it. */
  ended(): void;
}

/**
 * The length of a slice, which is the part of a long command that runs in one turn. Slices of 2 ms would delay the 99th
 * percentile of other commands (perf-reports/rows.md).
 */
const SLICE_MS = 1;

/**
 * If the rest of the turn took long, the next slice grows to this share of it. Otherwise a long command would nearly
 * stand still on a busy node. Example: with 1 ms in each turn of 60 ms, an LCS of half a second takes 30 seconds. With
 * slices of 60 / 16 = 3.75 ms it takes 8.
 */
const SLICE_SHARE = 1 / 16;
/** Many long commands may run at once, and their slices add up. */
const LONGEST_SLICE_MS = 4;

export class StepRunner {
  private loads = 0;
  /** When the last slice was used up; undefined if the steps have waited for something else since. */
  private sliceEndedMs: number | undefined;
  private isDropped = false;

  constructor(
    private readonly scope: StepScope,
    private readonly steps: Steps,
  ) {}

  /** Runs steps until one has to wait or the slice is used up. */
  advance(): void {
    if (this.isDropped) return;
    const { scope, steps } = this;
    if (scope.mustEnd) return this.endEarly();
    scope.turnBegins?.();
    const sliceEndMs = this.sliceEndMs();
    for (;;) {
      const step = steps.next();
      if (step.done === true) return scope.ended();
      const request = step.value;
      if (request === "load") {
        assert(scope.load !== undefined, "these steps load their own rows");
        scope.load(++this.loads, this.later());
        return;
      }
      this.loads = 0;
      if (scope.mustEnd) return this.endEarly();
      const wait =
        typeof request === "function" ? request : (resume: () => void) => scope.pause(request, resume);
      if (!this.isDoneAtOnce(wait)) return;
      if (typeof request === "function") continue;
      const nowMs = scope.clock.monotonicMs();
      if (nowMs >= sliceEndMs) {
        this.sliceEndedMs = nowMs;
        scope.turnEnds?.();
        scope.scheduler.after(0, this.later());
        return;
      }
    }
  }

  private endEarly(): void {
    this.steps.return();
    this.scope.ended();
  }

  private sliceEndMs(): number {
    const nowMs = this.scope.clock.monotonicMs();
    const othersMs = nowMs - (this.sliceEndedMs ?? nowMs);
    this.sliceEndedMs = undefined;
    return nowMs + Math.min(LONGEST_SLICE_MS, Math.max(SLICE_MS, othersMs * SLICE_SHARE));
  }

  /** Ends the generator where it stands. `ended` is not called. */
  drop(): void {
    if (this.isDropped) return;
    this.isDropped = true;
    this.steps.return();
  }

  /** Starts a wait. If it ends later, the steps continue then. */
  private isDoneAtOnce(wait: (resume: () => void) => void): boolean {
    let isInside = true;
    let isDone = false;
    wait(() => {
      assert(!isDone, "a step continues once");
      isDone = true;
      if (!isInside) this.advance();
    });
    isInside = false;
    return isDone && !this.isDropped;
  }

  private later(): () => void {
    let isCalled = false;
    return () => {
      assert(!isCalled, "a step continues once");
      isCalled = true;
      this.advance();
    };
  }
}
