// Limits how fast a node reads rows for moves. There are two limits:
//
//   rate    All moves of the node with the same rate share it.
//   share   While the node serves clients, a move works only for a part of the time. Its steps take longer on a busy machine, and so do its pauses.
//
// A rate of 0 lifts both.
import type { Clock } from "../../base/index";

/** Shorter waits are saved up. */
const MIN_WAIT_MS = 5;
/** A pause is this many times as long as the step before it. */
const REST_PER_WORK = 4;
/** A step that has waited for an election has not worked all that time. */
const MAX_REST_MS = 500;
/** Monitoring and background jobs make fewer requests than this. */
const BUSY_REQUESTS_PER_MS = 0.1;
const SAMPLE_MS = 200;

export class Throttle {
  /** By the rate. */
  private readonly freeAtMs = new Map<number, number>();
  private sample = { atMs: Number.NEGATIVE_INFINITY, requests: 0, isBusy: false };

  /** `requests` counts those of clients, and those that other nodes have forwarded for theirs. */
  constructor(
    private readonly clock: Clock,
    private readonly requests: () => number,
  ) {}

  /** Whether a move has to leave time to clients. */
  yields(bytesPerSecond: number): boolean {
    const atMs = this.clock.monotonicMs();
    const { sample } = this;
    if (atMs - sample.atMs >= SAMPLE_MS) {
      const requests = this.requests();
      // After a long time without a move, only the last moments count. They are not known, so any request does.
      const spanMs = Math.min(atMs - sample.atMs, 2 * MAX_REST_MS);
      this.sample = { atMs, requests, isBusy: requests - sample.requests > BUSY_REQUESTS_PER_MS * spanMs };
    }
    return bytesPerSecond !== 0 && this.sample.isBusy;
  }

  /** Returns how long to wait after a step that has read these bytes, and began at `beganMs`. */
  waitMs(bytes: number, beganMs: number, bytesPerSecond: number): number {
    if (bytesPerSecond === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    for (const [rate, atMs] of this.freeAtMs) if (atMs < nowMs - MIN_WAIT_MS) this.freeAtMs.delete(rate);
    const atMs = (this.freeAtMs.get(bytesPerSecond) ?? nowMs - MIN_WAIT_MS) + (bytes * 1000) / bytesPerSecond;
    this.freeAtMs.set(bytesPerSecond, atMs);
    const restMs = this.yields(bytesPerSecond) ? Math.min(MAX_REST_MS, REST_PER_WORK * (nowMs - beganMs)) : 0;
    return Math.max(restMs, atMs - nowMs < MIN_WAIT_MS ? 0 : atMs - nowMs);
  }
}
