// The choices that all runs of a command over several groups share. The coordinator runs such a command again whenever it has missed a row.
// A script that names a key by chance or by the time would then miss another one in each run.
import type { Clock, SeededRandom } from "../../../base/primitives/index";

/** The time stands still for this long at most, so that a script which waits for it ends. */
const FROZEN_MS = 500;

export interface KillableScript {
  readonly kind: "script" | "function";
  /** Set by SCRIPT KILL: the error that ends the script. */
  killedBy: string | undefined;
}

/** A state for Lua's math.random. */
export function draw48Bits(random: SeededRandom): number {
  return random.next32() * 0x1_0000 + random.below(0x1_0000);
}

export class Replay {
  /** The scripts that have run, by their first state of math.random. A killed one stays so in later runs. */
  readonly scripts = new Map<number, KillableScript>();
  private drawnSeed: number | undefined;
  private frozen: { readonly wallMs: number; readonly untilMs: number } | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly random: SeededRandom,
  ) {}

  get seed(): number {
    this.drawnSeed ??= draw48Bits(this.random);
    return this.drawnSeed;
  }

  /** The time that TIME shows. */
  wallMs(): number {
    const nowMs = this.clock.monotonicMs();
    if (this.frozen === undefined || nowMs >= this.frozen.untilMs)
      this.frozen = { wallMs: this.clock.wallMs(), untilMs: nowMs + FROZEN_MS };
    return this.frozen.wallMs;
  }

  /** Another client has written first, perhaps with a later time. So the next attempt must not show the old one. */
  beginAttempt(): void {
    this.frozen = undefined;
  }
}
