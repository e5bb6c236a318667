// Limits how fast a node reads rows for moves. There are two limits:
//
//   rate    All moves of the node with the same rate share it.
//   pacer   While there are clients, a move rests after each step. Its steps take longer on a busy machine, and so do its rests.
//
// A rate of 0 lifts both.
import type { Clock, Pacer } from "../../../base/primitives/index";

/** Shorter waits are saved up. */
const MIN_WAIT_MS = 5;
/** For the rest of a step, a move waits for other threads and for commits. */
const WORKING_SHARE = 0.4;

export class Throttle {
  /** By the rate. */
  private readonly freeAtMs = new Map<number, number>();

  constructor(
    private readonly clock: Clock,
    private readonly pacer: Pacer,
  ) {}

  /** Whether a move has to leave time to clients. */
  yields(bytesPerSecond: number): boolean {
    return bytesPerSecond !== 0 && this.pacer.yields;
  }

  /** Returns how long to wait after a step that has read these bytes, and began at `beganMs`. */
  waitMs(bytes: number, beganMs: number, bytesPerSecond: number): number {
    if (bytesPerSecond === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    for (const [rate, atMs] of this.freeAtMs) if (atMs < nowMs - MIN_WAIT_MS) this.freeAtMs.delete(rate);
    const atMs = (this.freeAtMs.get(bytesPerSecond) ?? nowMs - MIN_WAIT_MS) + (bytes * 1000) / bytesPerSecond;
    this.freeAtMs.set(bytesPerSecond, atMs);
    const restMs = this.pacer.restMs(WORKING_SHARE * (nowMs - beganMs));
    return Math.max(restMs, atMs - nowMs < MIN_WAIT_MS ? 0 : atMs - nowMs);
  }
}
