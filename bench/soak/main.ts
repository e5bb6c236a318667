// Runs a cluster under a mixed load of all protocols for a long time, moves keys, and observes everything that could
// grow. The exit status is 1 if a figure has grown or a request has failed.
import { setTimeout as sleep } from "node:timers/promises";
import { errorText } from "../../src/base/primitives/index";
import { say } from "../harness/index";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { PROTOCOLS, withSmallCaches } from "../servers/index";
import { figuresOf } from "./figures";
import type { SoakSample } from "./figures";
import type { SoakLoadSpec } from "./load-messages";
import { reportSoak } from "./report";
import type { SoakRun } from "./report";
import { SoakCluster } from "./soak-cluster";
import { SoakLoad } from "./soak-load";
import { SAMPLES_AT_LEAST } from "./trend";

const SAMPLES = 240;
const PROGRESS_LINES = 60;

export const SUMMARY =
  "Observes memory, descriptors, latency and the size of RocksDB under a load of all protocols while keys move.";
export const OPTIONS = {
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
} as const;

type Options = OptionsOf<typeof OPTIONS>;

export async function run(options: Options, rig: Rig, report: Report): Promise<number> {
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
  const basalt = withSmallCaches(rig.basalt, options.integer("cache-bytes", 2 ** 21, 2 ** 36))!;
  const cluster = await SoakCluster.start(rig, basalt);
  const spec = { ...load, nodes: cluster.ports };
  const ending = new AbortController();
  const moving = keepMoving(cluster, moveSeconds, ending.signal);
  const samples = await watch(rig, cluster, spec, minutes * 60).finally(() => ending.abort());
  const moved = await moving;
  const failures = [...moved.failures, ...samples.flatMap(failuresOf)];
  return reportSoak(report, { spec, samples, moves: moved.moves, failures }) ? 0 : 1;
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
  rig: Rig,
  cluster: SoakCluster,
  spec: SoakLoadSpec,
  seconds: number,
): Promise<SoakSample[]> {
  const load = await rig.started(SoakLoad.start(spec, rig.environment));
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
  await rig.ended(load);
  return samples;
}

function progressLine(sample: SoakSample): string {
  const figures = figuresOf(sample).map(({ name, value }) => `${name} ${value(sample).toFixed(0)}`);
  return `${(sample.seconds / 60).toFixed(1)} min: ${figures.join("; ")}`;
}
