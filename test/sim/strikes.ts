// Chooses the faults of a run. Each strike has a number and random numbers of its own, so that a failure can shrink by dropping it.
import type { SeededRandom } from "../../src/base/primitives/index";
import { pickWeighted } from "./swarm";
import type { Swarm } from "./swarm";

/** `strike` returns false if the fault is not possible now. A world that never has a kind gives it no weight. */
export type FaultKind = readonly [name: string, weight: number, strike: () => unknown];

export class Strikes {
  /** How often each kind has struck. */
  readonly counts: Record<string, number> = {};
  /** The numbers of the latest strike. */
  random: SeededRandom;
  private readonly numbers = new Map<string, number>();

  constructor(private readonly swarm: Swarm) {
    this.random = swarm.random("faults");
  }

  /** Each `series` numbers its strikes by itself. */
  strike(kinds: readonly FaultKind[], series = "fault"): void {
    const { swarm, counts, numbers } = this;
    numbers.set(series, (numbers.get(series) ?? 0) + 1);
    const part = `${series}-${numbers.get(series)}`;
    if (!swarm.allows(part)) return;
    this.random = swarm.random(part);
    for (const [name, weight] of kinds) if (weight > 0) counts[name] ??= 0;
    const weighted = kinds.map(
      (kind) => [kind[1] * (series === "lasting" ? 1 : swarm.shareOf("few-faults", kind[0])), kind] as const,
    );
    const [name, , strike] = pickWeighted(this.random, weighted) ?? [];
    if (name === undefined) return;
    // The fault itself may end the run.
    swarm.parts.set(part, `${part} (${name})`);
    if (strike!() === false) swarm.parts.delete(part);
    else counts[name]!++;
  }
}
