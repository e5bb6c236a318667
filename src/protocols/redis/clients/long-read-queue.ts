// Limits the number of long reads that make their replies at the same time. Each holds some MiB of rows and output, and nobody knows
// beforehand whether its client reads. Further reads wait in the order of their arrival.
//
// A read gives up its place when it ends, when its client has taken nothing for a moment, or after a second. So slow clients
// and very long reads delay others only briefly. From then on, it counts towards `maxmemory-clients` whenever it waits for its client.
import { BusyMap, RingQueue } from "../../../base/primitives/index";
import type { Clock, Scheduler } from "../../../base/primitives/index";

/** Of `maxmemory-clients`, for each place. */
const READ_BYTES = 8 * 1024 * 1024;
const LEAST_PLACES = 8;
const GATHERING_PLACES = 3;
const STALLED_MS = 100;
const LONGEST_MS = 1000;

interface ReadingClient {
  readonly lastInteractionMs: number;
  /** If it gathers whole replies, the read never waits for it, and the reply is then copied for the network. */
  readonly origin: { readonly gathersReplies?: boolean };
}

function placesOf({ origin }: ReadingClient): number {
  return origin.gathersReplies === true ? GATHERING_PLACES : 1;
}

export class LongReadQueue {
  /** The reads that have a place, and since when. */
  private readonly active = new BusyMap<ReadingClient, { client: ReadingClient; sinceMs: number }>();
  private readonly waiters = new RingQueue<() => void>();
  private takenPlaces = 0;
  private isWaking = false;
  private hasTimer = false;

  constructor(
    private readonly memory: { readonly limitBytes: number },
    private readonly clock: Clock,
    private readonly scheduler: Scheduler,
  ) {}

  /** Returns false if the client has to `wait`. Otherwise call `leave` when its read has ended. */
  enter(client: ReadingClient): boolean {
    if (!this.hasPlace || (this.waiters.length > 0 && !this.isWaking)) return false;
    this.active.set(client, { client, sinceMs: this.clock.monotonicMs() });
    this.takenPlaces += placesOf(client);
    return true;
  }

  leave(client: ReadingClient): void {
    this.free(client);
    if (this.waiters.length > 0) this.scheduler.atTurnEnd("evaluate", () => this.wake());
  }

  /** Calls `resume` later. Within that call, `enter` succeeds. */
  wait(resume: () => void): void {
    this.waiters.push(resume);
    this.checkLater();
  }

  private get hasPlace(): boolean {
    return this.takenPlaces < Math.max(LEAST_PLACES, this.memory.limitBytes / READ_BYTES);
  }

  private free(client: ReadingClient): void {
    if (this.active.delete(client)) this.takenPlaces -= placesOf(client);
  }

  private wake(): void {
    this.isWaking = true;
    while (this.waiters.length > 0 && this.hasPlace) this.waiters.shift()!();
    this.isWaking = false;
  }

  private checkLater(): void {
    if (this.hasTimer || this.waiters.length === 0) return;
    this.hasTimer = true;
    this.scheduler.after(STALLED_MS, () => {
      this.hasTimer = false;
      const nowMs = this.clock.monotonicMs();
      for (const { client, sinceMs } of this.active.values()) {
        const stalledMs =
          client.origin.gathersReplies === true ? 0 : nowMs - Math.max(sinceMs, client.lastInteractionMs);
        if (stalledMs >= STALLED_MS || nowMs - sinceMs >= LONGEST_MS) this.free(client);
      }
      this.wake();
      this.checkLater();
    });
  }
}
