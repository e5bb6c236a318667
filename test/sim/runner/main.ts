// The command line of the simulators. It runs a range of seeds, or pins the seeds of canaries.
import { writeFileSync } from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { CLUSTER_CANARIES } from "../cluster/cluster-canaries";
import { drawFailure } from "../cluster/cluster-seeds";
import { pinCanaries } from "./canary-seeds";
import { RESULTS, progressText, runPart, seedsLeft } from "./seed-range";
import type { SeedRange } from "./seed-range";
import { CLUSTER, SIMULATORS } from "./simulators";
import type { Simulator, SimulatorCanary } from "./simulators";

const USAGE = `npm run sim -- [node|cluster|shards|tables|moves|replicas|documents|searches|feeds|archives|standby|lone-standby] [--seeds N] [--seed FIRST] [--minutes M] [--canary TEXT] [--workers W]
npm run sim -- [node|cluster|shards] --pin [--rare] [--canary TEXT] [--workers W]`;
const STRING = { type: "string" } as const;
const FLAG = { type: "boolean" } as const;
const OPTIONS = {
  seeds: STRING,
  seed: STRING,
  minutes: STRING,
  canary: STRING,
  workers: STRING,
  pin: FLAG,
  rare: FLAG,
};
const EXIT = { passed: 0, failed: 1, unfinished: 2 } as const;

function report(line: string): void {
  process.stdout.write(`${line}\n`);
}

function numberOf(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  const kind = name === "minutes" ? "number" : "whole number";
  if (value > 0 && (name === "minutes" || Number.isSafeInteger(value))) return value;
  throw new Error(`--${name} needs a ${kind} above 0, not '${text}'. Usage:\n${USAGE}`);
}

function simulatorOf(name: string): Simulator {
  const simulator = SIMULATORS.find((each) => each.name === name);
  if (simulator === undefined) throw new Error(`There is no simulator '${name}'. Usage:\n${USAGE}`);
  return simulator;
}

function canaryOf({ canaries }: Simulator, text: string): SimulatorCanary {
  const canary = canaries.find(({ name }) => name.includes(text));
  if (canary !== undefined) return canary;
  const names = canaries.map(({ name }) => `  ${name}`).join("\n");
  throw new Error(`No canary has '${text}' in its name. The canaries are:\n${names}`);
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const simulator = positionals.length === 0 ? CLUSTER : simulatorOf(positionals.join(" "));
  const canary = values.canary === undefined ? undefined : canaryOf(simulator, values.canary);
  const workers = numberOf(values.workers, "workers") ?? 2;
  if (values.pin === true) {
    let code: number = EXIT.passed;
    for (const each of positionals.length === 0 && canary === undefined ? SIMULATORS : [simulator]) {
      const usual = each.canaries.filter(({ isRare }) => values.rare === true || isRare !== true);
      if (!(await pinCanaries(each, canary === undefined ? usual : [canary], { workers, report })))
        code = EXIT.failed;
    }
    return code;
  }
  const range = {
    simulator: simulator.name,
    firstSeed: numberOf(values.seed, "seed") ?? 1,
    seeds: numberOf(values.seeds, "seeds") ?? 100,
    canary: canary?.name,
  };
  return runSeeds(range, workers, numberOf(values.minutes, "minutes") ?? 10);
}

async function runSeeds(range: SeedRange, workers: number, minutes: number): Promise<number> {
  const progress = await runPart(range, { workers, minutes, report });
  const failures = progress.failures.toSorted((one, other) => one.seed - other.seed);
  for (const { reason, file } of failures) report(`${reason}\n    ${path.relative(".", file)}`);
  report(progressText(range, progress));
  const left = seedsLeft(range, progress);
  if (left > 0) report(`${left} seeds are left. The same command continues.`);
  if (failures[0] === undefined) return left > 0 ? EXIT.unfinished : EXIT.passed;
  if (range.simulator === CLUSTER.name) await draw(failures[0].seed, range.canary);
  return EXIT.failed;
}

async function draw(seed: number, canary: string | undefined): Promise<void> {
  const sabotage = CLUSTER_CANARIES.find(({ name }) => name === canary)?.sabotage;
  const file = path.join(RESULTS, `seed-${seed}.svg`);
  writeFileSync(file, await drawFailure({ seed, ...(sabotage && { sabotage }) }));
  report(`Picture: ${path.relative(".", file)}`);
}

main().then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = EXIT.failed;
  },
);
