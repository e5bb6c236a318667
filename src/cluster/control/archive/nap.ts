// The pause between two rounds of a loop, which others can cut short.
import type { Scheduler } from "../../../base/primitives/index";

export class Nap {
  private isWoken = false;
  private end: (() => void) | undefined;

  constructor(private readonly scheduler: Scheduler) {}

  /** Ends the pause, or the next one if a round is under way. */
  wake(): void {
    this.isWoken = true;
    this.end?.();
  }

  async take(ms: number): Promise<void> {
    if (!this.isWoken) {
      await new Promise<void>((resume) => {
        const cancel = this.scheduler.after(ms, resume);
        this.end = (): void => {
          cancel();
          resume();
        };
      });
    }
    [this.isWoken, this.end] = [false, undefined];
  }
}
