// Limits how fast a node reads rows for moves. All its moves with the same rate share the limit.
import type { Clock } from "../../base/index";

/** Shorter waits are saved up. */
const MIN_WAIT_MS = 5;

export class Throttle {
  /** By the rate. */
  private readonly freeAtMs = new Map<number, number>();

  constructor(private readonly clock: Clock) {}

  /** Returns how long to wait after these bytes. A rate of 0 is no limit. */
  waitMs(bytes: number, bytesPerSecond: number): number {
    if (bytesPerSecond === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    for (const [rate, atMs] of this.freeAtMs) if (atMs < nowMs - MIN_WAIT_MS) this.freeAtMs.delete(rate);
    const atMs = (this.freeAtMs.get(bytesPerSecond) ?? nowMs - MIN_WAIT_MS) + (bytes * 1000) / bytesPerSecond;
    this.freeAtMs.set(bytesPerSecond, atMs);
    return atMs - nowMs < MIN_WAIT_MS ? 0 : atMs - nowMs;
  }
}
