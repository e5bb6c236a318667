// The hybrid logical clock of a group (Kulkarni et al., "Logical Physical Clocks", 2014).
//
// A value is 48 bits of milliseconds and 16 bits of counter. They are kept as two numbers, because a JavaScript number
// cannot hold 64 bits. Each entry and each incarnation of a key takes a new value, greater than all before it. A new
// leader continues above the last value that it applied.
//
// Example: the node's time is 100, and two values are taken: 100.0 and 100.1. Then a node whose time is 90 takes over.
// The next value is 100.2, and expiry is still judged at time 100.
//
// The milliseconds of a value include its era (base/primitives/time/eras.ts). Times at which expiry is judged do not.
import { ERA_MS, eraOf, timeInEra } from "../../base/primitives/index";
import type { Clock } from "../../base/primitives/index";

const COUNTER_MAX = 0xffff;
/** The times of two leaders differ by a second at most. A time that is further ahead than this comes from wrong clocks. */
const MAX_LEAD_MS = 10_000;

export class HybridClock {
  /** The last reading of the node's time, in the current era. */
  private wallMs = 0;
  /** The last value taken or observed. */
  ms = 0;
  counter = 0;
  /** The beginning of its era. */
  eraMs = 0;

  constructor(private readonly clock: Clock) {}

  /** Reads the node's time and returns the time at which expiry is judged. It is never below the time of the last value. */
  nowMs(): number {
    this.wallMs = this.eraMs + timeInEra(this.clock.wallMs());
    return this.lastReadMs();
  }

  /** Takes the last reading of the node's time from the clock of another group, unless the own one is later. */
  readLike(other: HybridClock): void {
    this.wallMs = Math.max(this.wallMs, this.eraMs + other.wallMs - other.eraMs);
  }

  /** The present value. It is not below any that was taken or observed. */
  read(): { readonly ms: number; readonly counter: number } {
    const ms = this.nowMs() + this.eraMs;
    return { ms, counter: ms > this.ms ? 0 : this.counter };
  }

  /** Like `nowMs`, with the last reading of the node's time, for commands that are evaluated at the same moment. */
  lastReadMs(): number {
    return (this.wallMs > this.ms ? this.wallMs : this.ms) - this.eraMs;
  }

  /** Whether the group's time is far ahead of the node's. It then stands still, and no key expires. */
  get isFarAhead(): boolean {
    return this.nowMs() + this.eraMs > this.wallMs + MAX_LEAD_MS;
  }

  /** Whether observing this value would move the group's time far ahead. Refuse the request that brings it. */
  wouldLeap(ms: number): boolean {
    return ms > this.ms && this.isFarFuture(ms);
  }

  /** Whether the time of a value, in whichever era, is far ahead of the group's. */
  isFarFuture(ms: number): boolean {
    return timeInEra(ms) > this.nowMs() + MAX_LEAD_MS;
  }

  /** Takes the next value into `ms` and `counter`. It uses the last reading of the node's time. */
  advance(): void {
    if (this.wallMs > this.ms) {
      this.ms = this.wallMs;
      this.counter = 0;
    } else if (++this.counter > COUNTER_MAX) {
      this.ms++;
      this.counter = 0;
    }
  }

  /** Makes all later values greater than the given one. */
  observe(ms: number, counter: number): void {
    if (ms < this.eraMs || ms >= this.eraMs + ERA_MS) return this.observeOtherEra(ms, counter);
    if (ms > this.ms || (ms === this.ms && counter > this.counter)) {
      this.ms = ms;
      this.counter = counter;
    }
  }

  /**
   * For the clock in a message of another group. It puts this group's next entries after those on which the message rests, which a restore to a
   * moment needs (cluster/control/archive/README.md). A wrong time is not taken over.
   */
  follow(time: { readonly ms: number; readonly counter: number } | undefined): void {
    if (time !== undefined && !this.wouldLeap(time.ms)) this.observe(time.ms, time.counter);
  }

  /** The later era wins. The time of the earlier one is carried over unless it is far ahead, so only a wrong time ever goes back. */
  private observeOtherEra(ms: number, counter: number): void {
    const earlierMs = timeInEra(Math.min(ms, this.ms));
    if (ms > this.ms) {
      this.eraMs = eraOf(ms) * ERA_MS;
      // Commands of the same moment go on with the last reading.
      this.wallMs = this.eraMs + timeInEra(this.wallMs);
      this.observe(ms, counter);
    }
    if (earlierMs <= this.clock.wallMs() + MAX_LEAD_MS) this.observe(this.eraMs + earlierMs, 0);
  }
}
