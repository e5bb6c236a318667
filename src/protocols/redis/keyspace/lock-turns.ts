// Lets the exports of a node lock all keys one after the other, with pauses for the writes.
//
// A write over several groups waits for all older transactions. So exports queue here, where they have no age yet, and a write waits for at
// most one older export of each node.
import type { Clock, Scheduler } from "../../../base/primitives/index";
import type { Steps } from "../../../database/kv/index";

/** A pause is as long as the lock before it, up to this limit. */
const MAX_PAUSE_MS = 1000;

export class LockTurns {
  /** The first one has the turn, or its pause runs. */
  private readonly queue: { resume?: () => void }[] = [];

  constructor(private readonly options: { readonly clock: Clock; readonly scheduler: Scheduler }) {}

  *run<T>(steps: Steps<T>): Steps<T> {
    const { queue } = this;
    const { clock, scheduler } = this.options;
    const own: (typeof queue)[number] = {};
    let beganMs: number | undefined;
    try {
      if (queue.push(own) > 1)
        yield (resume) => {
          own.resume = resume;
        };
      beganMs = clock.monotonicMs();
      return yield* steps;
    } finally {
      const tookMs = beganMs === undefined ? 0 : clock.monotonicMs() - beganMs;
      if (queue[0] === own) scheduler.after(Math.min(tookMs, MAX_PAUSE_MS), () => this.passOn());
      else queue.splice(queue.indexOf(own), 1);
    }
  }

  private passOn(): void {
    this.queue.shift();
    this.queue[0]?.resume?.();
  }
}
