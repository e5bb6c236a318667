// Limits how fast a node reads rows for moves. All its moves share the limit.
import type { Clock } from "../../base/index";

/** Shorter waits are saved up. */
const MIN_WAIT_MS = 5;

export class Throttle {
  private freeAtMs = 0;

  constructor(private readonly clock: Clock) {}

  /** Returns how long to wait after these bytes. A rate of 0 is no limit. */
  waitMs(bytes: number, bytesPerSecond: number): number {
    if (bytesPerSecond === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    this.freeAtMs = Math.max(this.freeAtMs, nowMs - MIN_WAIT_MS) + (bytes * 1000) / bytesPerSecond;
    return this.freeAtMs - nowMs < MIN_WAIT_MS ? 0 : this.freeAtMs - nowMs;
  }
}
