// Background work that runs at an interval, from `start` until `stop`. The next run is planned when one has ended, so runs never overlap.
import type { Scheduler } from "./clock";
import { nextPoll } from "./polls";

export abstract class Periodic {
  protected isStopped = false;
  private cancelPoll: (() => void) | undefined;

  constructor(
    private readonly timers: Scheduler,
    protected intervalMs: number,
    /** The interval on an idle node, if it is another one. */
    protected idleMs?: number,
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
    this.cancelPoll = nextPoll(this.timers, this.pollNow, this.intervalMs, this.idleMs);
  }

  private readonly pollNow = (): void => {
    const run = this.poll();
    if (run === undefined) this.pollLater();
    else void run.then(() => this.pollLater());
  };
}
