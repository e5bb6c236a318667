// `npm run bench:soak`: runs a cluster under a mixed load of all protocols for a long time, moves keys, and observes everything that could
// grow. Writes a dated report with charts. The exit status is 1 if a figure has grown or a request has failed.
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { errorText } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { readEnvironment, replaceReport, reportStem } from "../report/index";
import { PROTOCOLS, serverKinds, withSmallCaches } from "../servers/index";
import { figuresOf } from "./figures";
import type { SoakSample } from "./figures";
import type { SoakLoadSpec } from "./load-messages";
import { conclusion, soakCharts, soakReport, trendsOf } from "./report";
import type { SoakRun } from "./report";
import { SoakCluster } from "./soak-cluster";
import { SoakLoad } from "./soak-load";
import { SAMPLES_AT_LEAST } from "./trend";

/** This file is compiled to build/bench/soak/main.js. */
const ROOT = join(__dirname, "../../..");
const SAMPLES = 240;
const PROGRESS_LINES = 60;

const help = {
  command: "npm run bench:soak",
  summary:
    "Observes memory, descriptors, latency and the size of RocksDB under a load of all protocols while keys move. Writes a report with charts.",
  options: {
    minutes: { placeholder: "N", meaning: "duration", fallback: "60" },
    clients: { placeholder: "N", meaning: "number of Redis connections", fallback: "12" },
    pipeline: { placeholder: "N", meaning: "commands in flight per connection", fallback: "4" },
    rate: {
      placeholder: "N",
      meaning: "most Redis commands per second, all clients together",
      fallback: "1000",
    },
    "api-rate": {
      placeholder: "N",
      meaning: "most requests per second of each other protocol",
      fallback: "50",
    },
    "move-seconds": { placeholder: "N", meaning: "pause between two moves of keys", fallback: "30" },
    "cache-bytes": {
      placeholder: "N",
      meaning: "total size of a node's caches, which must fill during the warm-up",
      fallback: String(12 * 2 ** 20),
    },
    keys: { placeholder: "N", meaning: "number of keys of each kind", fallback: "3000" },
    "value-bytes": { placeholder: "N", meaning: "size of values in bytes", fallback: "2048" },
    seed: { placeholder: "N", meaning: "seed of the random commands", fallback: "1" },
    out: { placeholder: "DIR", meaning: "directory of the report", fallback: "perf-reports" },
    dir: { placeholder: "DIR", meaning: "directory of the nodes' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

type Options = GivenOptions<keyof typeof help.options>;

async function soak(options: Options): Promise<number> {
  const minutes = options.number("minutes", 0.1, 100_000);
  const load = {
    clients: options.integer("clients", 1, 10_000),
    pipeline: options.integer("pipeline", 1, 1000),
    rate: options.integer("rate", 1, 10_000_000),
    apiRate: options.integer("api-rate", 1, 10_000_000),
    keys: options.integer("keys", 10, 100_000_000),
    valueBytes: options.integer("value-bytes", 1, 2 ** 20),
    seed: options.integer("seed", 0, 2 ** 32),
  };
  const moveSeconds = options.number("move-seconds", 0, 100_000);
  const basalt = withSmallCaches(serverKinds(ROOT).basalt, options.integer("cache-bytes", 2 ** 21, 2 ** 36))!;
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const children = new Children();
  children.stopOnSignals();
  let run: SoakRun;
  try {
    const cluster = await SoakCluster.start(basalt, data.path, children);
    const spec = { ...load, nodes: cluster.ports };
    const ending = new AbortController();
    const moving = keepMoving(cluster, moveSeconds, ending.signal);
    const samples = await watch(children, cluster, spec, minutes * 60).finally(() => ending.abort());
    const { moves, failures } = await moving;
    run = { spec, samples, moves, failures: [...failures, ...samples.flatMap(failuresOf)] };
  } finally {
    await children.stop();
  }
  const trends = trendsOf(run.samples);
  const charts = soakCharts(reportStem(environment, "soak"), run.samples);
  const text = soakReport(environment, run, trends, charts.keys());
  say(`\n${text}`);
  if (!options.has("no-report")) {
    const directory = resolve(options.text("out") ?? "perf-reports");
    say(`report: ${replaceReport(directory, environment, "soak", text, charts)}`);
  }
  say(conclusion(trends));
  return run.failures.length > 0 || trends.some(({ trend }) => trend.verdict === "grows") ? 1 : 0;
}

async function keepMoving(
  cluster: SoakCluster,
  pauseSeconds: number,
  signal: AbortSignal,
): Promise<Pick<SoakRun, "moves" | "failures">> {
  let moves = 0;
  const failures: string[] = [];
  // The pause is rejected when the soak ends.
  while (await sleep(pauseSeconds * 1000, true, { signal }).catch(() => false)) {
    await cluster.move().then(
      () => moves++,
      (error: unknown) => failures.push(`move: ${errorText(error)}`),
    );
  }
  return { moves, failures };
}

function failuresOf({ load }: SoakSample): string[] {
  return PROTOCOLS.flatMap((protocol) => load[protocol].failures.map((message) => `${protocol}: ${message}`));
}

/** Takes samples at even intervals until the time is up. */
async function watch(
  children: Children,
  cluster: SoakCluster,
  spec: SoakLoadSpec,
  seconds: number,
): Promise<SoakSample[]> {
  const load = await children.started(SoakLoad.start(spec, children.environment));
  const count = Math.max(SAMPLES_AT_LEAST, Math.min(SAMPLES, Math.floor(seconds)));
  const everyMs = (seconds * 1000) / count;
  const begun = performance.now();
  let before = begun;
  const samples: SoakSample[] = [];
  while (samples.length < count) {
    await sleep(Math.max(0, begun + (samples.length + 1) * everyMs - performance.now()));
    const loadSample = await load.sample();
    const now = performance.now();
    samples.push({
      seconds: (now - begun) / 1000,
      nodes: await cluster.sample(),
      keys: await cluster.countKeys(),
      load: loadSample,
      loadSeconds: (now - before) / 1000,
    });
    before = now;
    for (const failure of new Set(failuresOf(samples.at(-1)!))) say(failure);
    if (samples.length % Math.ceil(count / PROGRESS_LINES) === 0) say(progressLine(samples.at(-1)!));
  }
  await children.ended(load);
  return samples;
}

function progressLine(sample: SoakSample): string {
  const figures = figuresOf(sample).map(({ name, value }) => `${name} ${value(sample).toFixed(0)}`);
  return `${(sample.seconds / 60).toFixed(1)} min: ${figures.join("; ")}`;
}

runProgram(help, soak);
