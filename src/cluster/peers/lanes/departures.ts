// Decides when the requests, answers and notices for one node leave. Those of one turn leave together, whatever their lane, so a trunk
// writes once.
//
// If a lane has many unanswered requests, the next ones wait for the answers to its last frame, but no longer than a moment, or until
// anything else leaves. That saves both nodes CPU time (perf-reports/replication.md). A client that is alone never waits.
import type { Timers } from "../transport/wires";

/** With more unanswered requests than this, further ones wait. */
export const FEW_UNANSWERED = 8;
const GATHERING_MS = 1;
const UNHURRIED_MS = 50;

export class Departures {
  /** Each sends everything that waits in one lane. */
  readonly lanes: (() => void)[] = [];
  private isScheduled = false;
  /** Set while requests wait for the answers to the last frame. */
  private cancelGathering: (() => void) | undefined;
  private hasUnhurried = false;

  constructor(readonly timers: Timers) {}

  /** Whether the waiting events must not leave yet. */
  get isGathering(): boolean {
    return this.cancelGathering !== undefined;
  }

  /** Everything that waits leaves after a moment at the latest. */
  gather(): void {
    if (!this.isScheduled) this.cancelGathering ??= this.timers.after(GATHERING_MS, () => this.now());
  }

  /** Everything that waits leaves at the end of the turn, in the same write as its log entries. */
  soon(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.timers.atTurnEnd("evaluate", () => {
      this.isScheduled = false;
      this.now();
    });
  }

  /** For an event that nobody waits for. It usually leaves with the next ones. */
  later(): void {
    if (this.hasUnhurried) return;
    this.hasUnhurried = true;
    this.timers.after(UNHURRIED_MS, () => {
      this.hasUnhurried = false;
      this.now();
    });
  }

  now(): void {
    this.cancelGathering?.();
    this.cancelGathering = undefined;
    for (const leave of this.lanes) leave();
  }
}
