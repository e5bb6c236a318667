// Measures how long a hunt needs to find each canary. canary-rates.json keeps the results, by which the tests choose the quick canaries.
import { readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import type { Canary } from "../canary";
import { Swarm } from "../swarm";
import { commandOf, freshSeed } from "./hunt";
import { inWorkers } from "./workers";
import type { RunJob } from "./workers";
import { WORLDS } from "./worlds";
import type { World } from "./worlds";

const FILE = path.join(__dirname, "../../../../test/sim/hunt/canary-rates.json");
/** A search ends after so many finds, or after one if it has taken so long. */
const ENOUGH = { finds: 3, cpuMs: 5000 };
export const FAILED_WITHOUT_CANARY = "FAILED without a canary";

/** `seconds` is the CPU time of a whole hunt, with all its worlds, that the search stands for. */
export type Rate = readonly [finds: number, seconds: number];

export interface Sought {
  readonly world: World;
  readonly canary: Canary<unknown>;
}

export const ALL_CANARIES: readonly Sought[] = WORLDS.flatMap((world) =>
  world.canaries.map((canary) => ({ world, canary })),
);

export function storedRates(): Record<string, Rate | undefined> {
  return JSON.parse(readFileSync(FILE, "utf8")) as Record<string, Rate>;
}

export function secondsPerFind([finds, seconds]: Rate = [0, 1]): number {
  return seconds / finds;
}

/**
 * A find is a seed that fails with the canary, and passes without it. Seeds that lack a needed feature are not run, but they count as
 * if they had taken as long as the others. So do the other worlds.
 */
export async function search(
  { world, canary }: Sought,
  run: RunJob,
  nextSeed: () => number,
  isEnough: (rate: Rate, cpuMs: number) => boolean,
  report: (line: string) => void,
): Promise<Rate> {
  let [finds, drawn, runs, cpuMs] = [0, 0, 0, 0];
  const rate = (): Rate => [finds, Math.ceil((cpuMs * drawn) / runs / world.share / 1000)];
  while (runs === 0 || !isEnough(rate(), cpuMs)) {
    const job = { world: world.name, seed: nextSeed() };
    const swarm = new Swarm(job, world.features);
    drawn++;
    if (canary.needs?.some((name) => !swarm.has(name)) === true) continue;
    const outcome = await run({ ...job, canary: canary.name });
    runs++;
    cpuMs += outcome.cpuMs;
    if ("figures" in outcome || outcome.failure.hasCrashed === true) continue;
    const plain = await run(job);
    if ("figures" in plain) finds++;
    else report(`${FAILED_WITHOUT_CANARY}: ${plain.failure.reason}\n    ${commandOf(job)}`);
  }
  return rate();
}

/** Searches each canary with fresh seeds, for at most `seconds` of a whole hunt. Returns those that were not found. */
export async function measureCanaries(
  sought: readonly Sought[],
  options: { readonly workers: number; readonly seconds: number; readonly report: (line: string) => void },
  note: (name: string, rate: Rate) => void = storeRate,
): Promise<string[]> {
  const [waiting, missed] = [[...sought], [] as string[]];
  const isEnough = ([finds, seconds]: Rate, cpuMs: number): boolean =>
    finds >= (cpuMs < ENOUGH.cpuMs ? ENOUGH.finds : 1) || seconds >= options.seconds;
  await inWorkers(options.workers, async (run) => {
    for (let each = waiting.shift(); each !== undefined; each = waiting.shift()) {
      const { name } = each.canary;
      const rate = await search(each, run, freshSeed, isEnough, options.report);
      note(name, rate);
      if (rate[0] === 0) missed.push(name);
      const time = rate[0] === 0 ? `missed in ${rate[1]}` : secondsPerFind(rate).toFixed(0);
      options.report(`${time.padStart(14)} s  ${each.world.name}: ${name}`);
    }
  });
  return missed;
}

function storeRate(name: string, rate: Rate): void {
  const rates = { ...storedRates(), [name]: rate };
  const lines = ALL_CANARIES.map(({ canary }) => canary.name)
    .filter((each) => each in rates)
    .map((each) => `  ${JSON.stringify(each)}: [${rates[each]!.join(", ")}]`);
  writeFileSync(FILE, `{\n${lines.join(",\n")}\n}\n`);
}
