// `npm run bench:shards`: compares clusters with different numbers of shards. Writes a dated report with the floor and the aim of each ratio.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport, reportStem } from "../report/index";
import { serverKinds } from "../servers/index";
import { COMPARISON_NAMES, NAMES_WITH_FLOORS, comparisons } from "./comparisons";
import type { Side, Sides } from "./comparisons";
import { renderChart, renderReport } from "./report";
import { startClusters } from "./preparation";
import type { LoadRun } from "./sharded-cluster";

/** This file is compiled to build/bench/shards/main.js. */
const ROOT = join(__dirname, "../../..");

const help = {
  command: "npm run bench:shards",
  summary: "Compares three shards with one on the same cores. Takes about ten minutes. Writes a report.",
  options: {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "3" },
    "warm-up-seconds": {
      placeholder: "N",
      meaning:
        "duration of each load before the first repetition, while the leaders gather (in about 7 s) and the nodes compile their hot code",
      fallback: "20",
    },
    keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
    jobs: { placeholder: "N", meaning: "hundreds of BullMQ jobs in each repetition", fallback: "30" },
    loads: {
      placeholder: "NAMES",
      meaning: `some of ${COMPARISON_NAMES.join(",")}; by default, those with a floor`,
    },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const warmUpSeconds = options.number("warm-up-seconds", 0.1, 600);
  const keys = options.integer("keys", 100, 100_000_000);
  const jobs = options.integer("jobs", 1, 10_000);
  const chosen = options.list("loads", COMPARISON_NAMES) ?? NAMES_WITH_FLOORS;
  const names = COMPARISON_NAMES.filter((name) => chosen.includes(name));
  const { basalt } = serverKinds(ROOT);
  if (basalt.version() === undefined) throw new BasaltError("NOT_BUILT", "Basalt is not built.");
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const sides = names.flatMap((name) => [comparisons[name].base, comparisons[name].measured]);
    const clusters = await startClusters(sides, { basalt, children, dataDir: data.path, keys, jobs });
    const run = ({ layout, load }: Side): Promise<LoadRun> => clusters.get(layout)!.run(load, seconds);
    const results = new Map(names.map((name) => [name, new Array<Sides<LoadRun>>()]));
    for (const name of names) {
      const comparison = comparisons[name];
      for (const { layout, load } of [comparison.base, comparison.measured])
        await clusters.get(layout)!.warmUp(load, warmUpSeconds);
      for (let repetition = 1; repetition <= repetitions; repetition++)
        results.get(name)!.push(await onBoth(comparison, repetition, run));
      say(`done: ${comparison.title}`);
    }
    const chart = `${reportStem(environment, "shards")}-ratios.svg`;
    const text = renderReport(results, { environment, keys, seconds, repetitions, chart });
    say(`\n${text}`);
    if (!options.has("no-report")) {
      const charts = [[chart, renderChart(results)]] as const;
      say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, "shards", text, charts)}`);
    }
  } finally {
    await children.stop();
  }
  return 0;
}

/** Every second time in the opposite order, so that neither side always has the quieter moment. */
async function onBoth(
  { base, measured }: Sides<Side>,
  repetition: number,
  run: (side: Side) => Promise<LoadRun>,
): Promise<Sides<LoadRun>> {
  if (repetition % 2 === 1) return { base: await run(base), measured: await run(measured) };
  return { measured: await run(measured), base: await run(base) };
}

runProgram(help, main);
