// A pause that ends for many tasks at once. A node may have a thousand idle groups, and each timer of its own would wake the process.
import type { Scheduler } from "../../../base/primitives/index";

export class SharedPause {
  private readonly waiting = new Set<() => void>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly pauseMs: number,
  ) {}

  /** Runs the task after the pause, or earlier if others are waiting already. Returns a function that cancels it. */
  after(task: () => void): () => void {
    if (this.waiting.size === 0) this.scheduler.after(this.pauseMs, () => this.end());
    this.waiting.add(task);
    return () => void this.waiting.delete(task);
  }

  private end(): void {
    const tasks = [...this.waiting];
    this.waiting.clear();
    for (const task of tasks) task();
  }
}
