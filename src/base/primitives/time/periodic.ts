// Background work that runs at an interval, from `start` until `stop`. The interval begins when a run has ended, so runs never overlap.
import type { Scheduler } from "./clock";

export abstract class Periodic {
  protected isStopped = false;
  private cancelPoll: (() => void) | undefined;

  constructor(
    private readonly timers: Scheduler,
    protected intervalMs: number,
  ) {}

  protected abstract poll(): Promise<void> | void;

  start(): void {
    this.pollLater();
  }

  stop(): void {
    this.isStopped = true;
    this.cancelPoll?.();
  }

  private pollLater(): void {
    if (this.isStopped) return;
    this.cancelPoll = this.timers.after(this.intervalMs, () => {
      const run = this.poll();
      if (run === undefined) this.pollLater();
      else void run.then(() => this.pollLater());
    });
  }
}
