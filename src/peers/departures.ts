// Decides when the events of a lane leave. Those of one turn share a frame.
//
// If many requests are not answered, the next ones wait for the answers to the last frame, but no longer than a moment. So they share a frame,
// too, which saves both nodes CPU time (perf-reports/replication.md). A client that is alone never waits.
import type { Timers } from "./wires";

/** With more unanswered requests than this, further ones wait. */
const FEW_UNANSWERED = 8;
const GATHERING_MS = 1;

export class Departures {
  private isScheduled = false;
  /** The last request that has left; 0 if it is answered. */
  private awaitedId = 0;
  /** Set while requests wait for the answers to the last frame. */
  private cancelGathering: (() => void) | undefined;

  /** `leave` sends everything that waits. */
  constructor(
    private readonly timers: Timers,
    private readonly leave: () => void,
  ) {}

  /** Whether the waiting events must not leave yet. */
  get isGathering(): boolean {
    return this.cancelGathering !== undefined;
  }

  /** A request was queued. */
  requested(unanswered: number): void {
    if (this.isScheduled) return;
    if (this.awaitedId === 0 || unanswered <= FEW_UNANSWERED) return this.soon();
    this.cancelGathering ??= this.timers.after(GATHERING_MS, () => this.now());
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

  /** The request has left. */
  left(id: number): void {
    this.awaitedId = id;
  }

  answered(id: number): void {
    if (id === this.awaitedId) this.awaitedId = 0;
  }

  /** All events of a frame were received. */
  received(): void {
    if (this.isGathering && this.awaitedId === 0) this.now();
  }

  /** The connection is gone, and all events with it. */
  lost(): void {
    this.stopGathering();
    this.awaitedId = 0;
  }

  private now(): void {
    this.stopGathering();
    this.leave();
  }

  private stopGathering(): void {
    this.cancelGathering?.();
    this.cancelGathering = undefined;
  }
}
