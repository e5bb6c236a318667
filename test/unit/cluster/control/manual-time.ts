// A clock and its timers, which move only when a test lets time pass.
import type { Clock, Scheduler, TurnPhase } from "../../../../src/base/primitives/index";

export class ManualTime implements Clock, Scheduler {
  private nowMs = 0;
  private readonly timers = new Set<{ readonly atMs: number; readonly task: () => void }>();

  wallMs(): number {
    return 1_800_000_000_000 + this.nowMs;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  atTurnEnd(_phase: TurnPhase, task: () => void): void {
    this.after(0, task);
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { atMs: this.nowMs + delayMs, task };
    this.timers.add(timer);
    return () => void this.timers.delete(timer);
  }

  get timerCount(): number {
    return this.timers.size;
  }

  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    for (;;) {
      const [next] = [...this.timers].sort((one, other) => one.atMs - other.atMs);
      if (next === undefined || next.atMs > endMs) break;
      this.timers.delete(next);
      this.nowMs = next.atMs;
      next.task();
    }
    this.nowMs = endMs;
  }
}
