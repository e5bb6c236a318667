// A node's clocks. The wall clock is wrong, drifts and jumps. The monotonic clock starts at a random value and runs a
// little fast or slow. It also counts while the process is suspended.
import type { Clock, SeededRandom } from "../../../../src/base/primitives/index";
import type { Agenda } from "../agenda";

/** Simulated time begins on a day in 2023, so that expiry times look like real ones. */
export const EPOCH_MS = 1_700_000_000_000;
/**
 * How much a clock may run fast or slow. This is more than any real clock does, and less than the margin of a lease
 * allows for.
 */
const MAX_DRIFT = 0.02;
const MAX_SKEW_MS = 150;

export class NodeClock implements Clock {
  /** How far the wall clock is off, apart from its drift. */
  offsetMs: number;
  /** A further error, of years, and the true time at which the last one has ended. */
  leapMs = 0;
  leapEndMs = -Infinity;
  private readonly wallRate: number;
  private readonly monotonicRate: number;
  private readonly monotonicStart: number;

  constructor(
    private readonly agenda: Agenda,
    random: SeededRandom,
  ) {
    const drift = (): number => 1 + (random.fraction() * 2 - 1) * MAX_DRIFT;
    this.offsetMs = random.between(-MAX_SKEW_MS, MAX_SKEW_MS);
    this.wallRate = 1 + (random.fraction() * 2 - 1) * 0.0005;
    this.monotonicRate = drift();
    this.monotonicStart = random.between(1, 1_000_000);
  }

  wallMs(): number {
    return Math.floor(EPOCH_MS + this.agenda.nowMs * this.wallRate + this.offsetMs + this.leapMs);
  }

  monotonicMs(): number {
    return this.monotonicStart + this.agenda.nowMs * this.monotonicRate;
  }

  /** Converts a duration by this clock to true time. */
  trueMs(delayMs: number): number {
    return delayMs / this.monotonicRate;
  }
}
