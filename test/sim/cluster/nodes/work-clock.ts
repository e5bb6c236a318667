// The clock by which a command measures how long it has been running. Sometimes a few milliseconds pass between two looks.
import type { Clock, SeededRandom } from "../../../../src/base/primitives/index";

export class WorkClock implements Clock {
  private readonly ahead = { nowMs: 0 };

  constructor(
    private readonly clock: Clock,
    private readonly random: SeededRandom,
    private readonly slowness: number,
    /** The time that passes. Without it, only this clock runs ahead. */
    private readonly time?: { nowMs: number },
  ) {}

  wallMs(): number {
    return this.clock.wallMs();
  }

  monotonicMs(): number {
    if (this.random.chance(this.slowness)) (this.time ?? this.ahead).nowMs += this.random.between(1, 3);
    return this.clock.monotonicMs() + this.ahead.nowMs;
  }
}
