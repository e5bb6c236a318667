// Finds canaries. canary-seeds.json pins a seed for each, which is tried first. A change of the code can shift the course of that seed. Then
// the search goes on from seed 1, until `npm run sim -- --pin` notes the new seed.
import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import { SimulationFailure } from "../simulation-failure";
import type { Simulator, SimulatorCanary } from "./simulators";
import { inWorkers } from "./workers";

const FILE = path.join(__dirname, "../../../../test/sim/runner/canary-seeds.json");

/** By simulator and canary. */
type PinnedSeeds = Record<string, Record<string, number> | undefined>;

function pinnedSeeds(): PinnedSeeds {
  return JSON.parse(readFileSync(FILE, "utf8")) as PinnedSeeds;
}

export function* seedsToTry(
  simulator: Simulator,
  { name, withinSeeds, suits }: SimulatorCanary,
): Generator<number> {
  const pinned = pinnedSeeds()[simulator.name]?.[name];
  if (pinned !== undefined) yield pinned;
  for (let seed = 1, left = withinSeeds; left > 0; seed++) {
    if (seed === pinned || suits?.(seed) === false) continue;
    left--;
    yield seed;
  }
}

/** The failure of the first seed that finds the canary. */
export async function findCanary(simulator: Simulator, canary: SimulatorCanary): Promise<SimulationFailure> {
  for (const seed of seedsToTry(simulator, canary)) {
    try {
      await simulator.run(seed, canary.name);
    } catch (error) {
      if (error instanceof SimulationFailure) return error;
      throw error;
    }
  }
  throw new Error("no seed found this canary: the simulator has a hole");
}

/** Pins seeds that fail with these canaries, and pass without them. Returns whether all were found. */
export async function pinCanaries(
  simulator: Simulator,
  canaries: readonly SimulatorCanary[],
  { workers, report }: { readonly workers: number; readonly report: (line: string) => void },
): Promise<boolean> {
  const waiting = [...canaries];
  const passes = new Map<number, boolean>();
  let found = 0;
  await inWorkers(workers, async (run) => {
    const search = async (canary: SimulatorCanary): Promise<string> => {
      for (const seed of seedsToTry(simulator, canary)) {
        const outcome = await run({ simulator: simulator.name, seed, canary: canary.name });
        if ("figures" in outcome) continue;
        if (!passes.has(seed))
          passes.set(seed, "figures" in (await run({ simulator: simulator.name, seed })));
        if (passes.get(seed) !== true) continue;
        pin(simulator, canary, seed);
        found++;
        return outcome.failure.split("\n")[0]!;
      }
      return "no seed has found it";
    };
    for (let canary = waiting.shift(); canary !== undefined; canary = waiting.shift()) {
      report(`${canary.name}\n    ${await search(canary)}`);
    }
  });
  return found === canaries.length;
}

function pin(simulator: Simulator, canary: SimulatorCanary, seed: number): void {
  const all = pinnedSeeds();
  const seeds = { ...all[simulator.name], [canary.name]: seed };
  const names = simulator.canaries.map(({ name }) => name).filter((name) => name in seeds);
  all[simulator.name] = Object.fromEntries(names.map((name) => [name, seeds[name]!]));
  writeFileSync(FILE, `${JSON.stringify(all, undefined, 2)}\n`);
}
