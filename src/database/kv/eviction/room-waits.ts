// Commands that would get OOM wait until the sizes show the deletions before them. So a client that deletes a key can use its room at once.

/** By then, another node has applied a deletion and told its size. */
const TICKS_FOR_OTHERS = 20;
/** The longest wait. A client that was refused after a wait is also refused at once for this long, unless it deletes something. */
const MAX_TICKS = 100;

interface Sizes {
  readonly isFull: boolean;
  readonly isMeasuring: boolean;
  readonly leadsAll: boolean;
}

interface Wait {
  readonly client: object;
  readonly tick: number;
  readonly freeingTick: number;
  readonly resume: () => void;
}

export class RoomWaits {
  private ticks = 0;
  private freeingTick = -Infinity;
  private waits: Wait[] = [];
  private readonly refusedTicks = new WeakMap<object, number>();

  constructor(private readonly sizes: Sizes) {}

  /** The client runs a write that adds no data. */
  mayFree(client: object): void {
    this.freeingTick = this.ticks;
    this.refusedTicks.delete(client);
  }

  /** Whether a command of this client should `wait` before it is refused. */
  isWorthWaiting(client: object): boolean {
    const refusedTick = this.refusedTicks.get(client) ?? -Infinity;
    return this.ticks >= refusedTick + MAX_TICKS && this.mayShrink(this.freeingTick);
  }

  wait(client: object, resume: () => void): void {
    this.waits.push({ client, tick: this.ticks, freeingTick: this.freeingTick, resume });
  }

  tick(): void {
    this.ticks++;
    const { waits } = this;
    if (waits.length === 0) return;
    this.waits = [];
    for (const wait of waits) {
      const { isFull } = this.sizes;
      if (isFull && this.ticks < wait.tick + MAX_TICKS && this.mayShrink(wait.freeingTick)) {
        this.waits.push(wait);
        continue;
      }
      if (isFull) this.refusedTicks.set(wait.client, this.ticks);
      wait.resume();
    }
  }

  private mayShrink(freeingTick: number): boolean {
    return this.sizes.isMeasuring || (!this.sizes.leadsAll && this.ticks < freeingTick + TICKS_FOR_OTHERS);
  }
}
