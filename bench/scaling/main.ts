// `npm run bench:scaling`: measures what more shards, nodes, threads and cores gain while each JavaScript thread has a fixed share of a core.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say, usage } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { GeneratorProcess } from "../load/index";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport, reportStem } from "../report/index";
import { serverKinds } from "../servers/index";
import type { Setting } from "../shards/sharded-cluster";
import { LOAD_NAMES, SETUP_NAMES, hasLoad, loads, setups } from "./plan";
import type { CaseName, LoadName, SetupName } from "./plan";
import { renderChart, renderReport } from "./report";
import type { Results } from "./report";
import { RunningSetup } from "./running-setup";
import type { CappedRun } from "./running-setup";

/** This file is compiled to build/bench/scaling/main.js. */
const ROOT = join(__dirname, "../../..");

const help = {
  command: "npm run bench:scaling",
  summary:
    "Caps each JavaScript thread, and compares numbers of shards, nodes, threads and cores. Needs root. Takes about ten minutes. Writes a report.",
  options: {
    setups: { placeholder: "NAMES", meaning: `only some setups, of ${SETUP_NAMES.join(",")}` },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${LOAD_NAMES.join(",")}` },
    "no-io-threads": {
      meaning: "sockets stay on the capped thread, as on machines with fewer than four cores",
    },
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "1.5" },
    "warm-up-seconds": {
      placeholder: "N",
      meaning: "duration of each load without caps before its first repetition, for each node or core",
      fallback: "1.5",
    },
    "settle-seconds": {
      placeholder: "N",
      meaning:
        "duration of each load with caps before its first repetition, while the balancer places the leaders",
      fallback: "20",
    },
    keys: { placeholder: "N", meaning: "number of keys, with values of 64 bytes", fallback: "100000" },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

interface Plan {
  readonly loads: readonly LoadName[];
  readonly ioThreads: number;
  readonly repetitions: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly settleSeconds: number;
}

async function main(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const plan: Plan = {
    loads: LOAD_NAMES.filter((name) => options.list("loads", LOAD_NAMES)?.includes(name) ?? true),
    ioThreads: options.has("no-io-threads") ? 0 : 1,
    repetitions: options.integer("repeat", 1, 1000),
    seconds: options.number("seconds", 0.1, 600),
    warmUpSeconds: options.number("warm-up-seconds", 0.01, 600),
    settleSeconds: options.number("settle-seconds", 0.01, 600),
  };
  const chosen =
    options.list("setups", SETUP_NAMES) ??
    SETUP_NAMES.filter((name) => name !== "inline" || plan.ioThreads > 0);
  if (plan.ioThreads === 0 && chosen.includes("inline"))
    throw usage("With --no-io-threads, inline is the same as alone.");
  const names = SETUP_NAMES.filter(
    (name) => chosen.includes(name) && plan.loads.some((load) => hasLoad(setups[name], load)),
  );
  if (names.length === 0) throw usage("A server that is alone has only the loads get and set.");
  const keys = options.integer("keys", 100, 100_000_000);
  const { basalt } = serverKinds(ROOT);
  if (basalt.version() === undefined) throw new BasaltError("NOT_BUILT", "Basalt is not built.");
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const setting = { basalt, children, dataDir: data.path, keys, jobs: 0 };
    // No cluster is compared with a single server, so they need not run at the same time.
    const clusters = names.filter((name) => "layout" in setups[name]);
    const singles = names.filter((name) => !clusters.includes(name));
    const results = new Map([
      ...(await measure(clusters, plan, setting)),
      ...(await measure(singles, plan, setting)),
    ]);
    const report = plan.ioThreads === 0 ? "scaling-inline" : "scaling";
    const chart = `${reportStem(environment, report)}-ratios.svg`;
    const text = renderReport(results, environment, plan, chart);
    say(`\n${text}`);
    if (!options.has("no-report")) {
      const charts = [[chart, renderChart(results)]] as const;
      say(`report: ${replaceReport(join(ROOT, "perf-reports"), environment, report, text, charts)}`);
    }
  } finally {
    await children.stop();
  }
  return 0;
}

/** Starts the setups, lets them take turns at each load, and stops them. */
async function measure(names: readonly SetupName[], plan: Plan, setting: Setting): Promise<Results> {
  const { children, keys } = setting;
  const results = new Map<CaseName, CappedRun[]>();
  const running: (readonly [SetupName, RunningSetup])[] = [];
  for (const name of names)
    running.push([name, await RunningSetup.start({ ioThreads: plan.ioThreads, ...setups[name] }, setting)]);
  const firstSpec = running[0]?.[1].specOf("set");
  if (firstSpec === undefined) return results;
  const generator = await children.started(GeneratorProcess.start(firstSpec, children.environment));
  for (const [, setup] of running) {
    await generator.connect(setup.specOf("set"));
    await generator.preload(keys);
  }
  const having = (load: LoadName): typeof running => running.filter(([name]) => hasLoad(setups[name], load));
  for (const load of plan.loads) {
    for (const [name, setup] of having(load)) {
      say(`${loads[load].title}: ${setups[name].title}`);
      await setup.warmUp(generator, load, plan.warmUpSeconds * setups[name].threads);
      results.set(`${load} ${name}`, []);
    }
  }
  for (const [, setup] of running) setup.cap();
  for (const load of plan.loads) {
    const turns = having(load);
    for (const [, setup] of turns) await setup.settle(generator, load, plan.settleSeconds);
    // The order alternates, so that no setup always has the quieter moment.
    for (let repetition = 0; repetition < plan.repetitions; repetition++, turns.reverse())
      for (const [name, setup] of turns)
        results.get(`${load} ${name}`)!.push(await setup.run(generator, load, plan.seconds));
  }
  await children.endAll();
  return results;
}

runProgram(help, main);
