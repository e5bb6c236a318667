// A pacer for tests whose clocks stand still during a step.
import { Pacer } from "../../src/base/primitives/index";

export class FixedPacer extends Pacer {
  /** The number of steps that have rested. */
  rests = 0;

  constructor(private readonly fixedMs: number) {
    const none = (): number => 0;
    super(
      { wallMs: none, monotonicMs: none },
      { requests: none, requestsPerSecondElsewhere: () => Infinity, busyMs: none, idleMs: none },
    );
  }

  override restMs(): number {
    this.rests++;
    return this.fixedMs;
  }
}
