// The course of a benchmark of an HTTP API: its options, the warm-up, the check in CI, and the report.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Children } from "../children";
import { say } from "../command-line";
import type { GivenOptions } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport } from "../report/index";
import type { Target } from "../report/index";
import { serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";
import {
  CI_SHARE_OF_FLOOR,
  LEAD_IN_SECONDS,
  WARM_UP_SECONDS,
  holdsInCi,
  measure,
  resultsText,
} from "./comparison";
import type { LoadRun } from "./http-load";

/** This file is compiled to build/bench/autocannon/program.js. */
const ROOT = join(__dirname, "../../..");

export interface Servers {
  readonly children: Children;
  readonly basalt: ServerKind;
  readonly dataDir: string;
}

export interface Benchmark<Name extends string> {
  /** Of the report's file. */
  readonly name: string;
  readonly command: string;
  readonly title: string;
  /** The report's first paragraph. */
  readonly setting: string;
  readonly loadNames: readonly Name[];
  readonly loads: Record<Name, { readonly title: string }>;
  readonly targets: readonly Target<Name>[];
  readonly ciLoads: readonly Name[];
  /** Default: the duration of a load. */
  readonly ciWarmUpSeconds?: number;
  /** Starts the servers that the chosen loads need. */
  start(
    servers: Servers,
    names: readonly Name[],
  ): Promise<{ run(name: Name, seconds: number): Promise<LoadRun> }>;
}

export function commonOptions(loadNames: readonly string[], ciLoads: readonly string[]) {
  return {
    repeat: { placeholder: "N", meaning: "repetitions of each load", fallback: "5" },
    seconds: { placeholder: "N", meaning: "duration of each load", fallback: "2" },
    loads: { placeholder: "NAMES", meaning: `only some loads, of ${loadNames.join(",")}` },
    ci: {
      meaning: `only ${ciLoads.join(",")}; fails if a figure is twice below ${CI_SHARE_OF_FLOOR} × its floor`,
    },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    out: { placeholder: "DIR", meaning: "directory of the report, instead of perf-reports" },
    "no-report": { meaning: "write no report" },
  } as const;
}

/** Returns the exit status. */
export async function runBenchmark<Name extends string>(
  benchmark: Benchmark<Name>,
  options: GivenOptions<keyof ReturnType<typeof commonOptions>>,
): Promise<number> {
  const { loadNames, targets } = benchmark;
  const isCi = options.has("ci");
  const repetitions = options.integer("repeat", 1, 1000);
  const seconds = options.number("seconds", 0.1, 600);
  const chosen = options.list("loads", loadNames) ?? (isCi ? benchmark.ciLoads : loadNames);
  const names = loadNames.filter((name) => chosen.includes(name));
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, benchmark.command);
  const children = new Children();
  children.stopOnSignals();
  try {
    const session = await benchmark.start(
      { children, basalt: serverKinds(ROOT).basalt, dataDir: data.path },
      names,
    );
    // The servers compile their hot code meanwhile.
    for (const name of names)
      await session.run(name, isCi ? (benchmark.ciWarmUpSeconds ?? seconds) : WARM_UP_SECONDS);
    const measureAll = () =>
      measure(names, repetitions, async (name) => {
        if (!isCi) await session.run(name, LEAD_IN_SECONDS);
        return session.run(name, seconds);
      });
    if (isCi) return holdsInCi(targets, await measureAll()) || holdsInCi(targets, await measureAll()) ? 0 : 1;
    const results = resultsText(benchmark, await measureAll(), environment, seconds);
    const text = `# ${benchmark.title}, ${environment.startedAt.slice(0, 10)}\n\n${benchmark.setting}\n\n${results}`;
    say(`\n${text}`);
    const folder = options.text("out") ?? join(ROOT, "perf-reports");
    if (!options.has("no-report")) say(`report: ${replaceReport(folder, environment, benchmark.name, text)}`);
    return 0;
  } finally {
    await children.stop();
  }
}
