// Measures time series: additions against SET, an aggregation, and the bytes of a sample on disk. Kvrocks 2.14 has no TS commands, so its SET
// stands in for them.
import { join } from "node:path";
import { SeededRandom, assert } from "../../src/base/primitives/index";
import { SETTLED, against, inTurns, quiet, ratioOf, timed } from "../harness/index";
import type { Comparison, OptionsOf, Report, Rig, Sample } from "../harness/index";
import { workloads } from "../load/index";
import { directoryBytes } from "../measure/index";
import { asking } from "../servers/index";
import type { ServerProcess } from "../servers/index";

const SERIES = 10_000;
const START_MS = 1_700_000_000_000;
const INTERVAL_MS = 10_000;
const HOUR_MS = 3_600_000;
const SAMPLES_A_COMMAND = 5000;
const AFTER_LOADING = { windowMs: 400, limitMs: 20_000 };
const MAX_BYTES_A_SAMPLE = 3;

export const SUMMARY = "Measures time series. Fails if a figure misses its floor.";
export const OPTIONS = {
  seconds: { placeholder: "N", meaning: "duration of a turn of additions", fallback: "2" },
  turns: { placeholder: "N", meaning: "turns of each load, after one to warm up", fallback: "5" },
  samples: { placeholder: "N", meaning: "samples of the counter that is aggregated", fallback: "10000000" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<number> {
  const [seconds, turns] = [options.number("seconds", 0.05, 600), options.integer("turns", 1, 100)];
  const samples = options.integer("samples", 1000, 1e9);
  const isAddingFast = await compareAdditions(rig, report, seconds, turns);
  const server = await rig.server();
  await fillCounter(server.port, samples);
  await quiet([server.pid], AFTER_LOADING);
  const timesMs: number[] = [];
  for (let turn = 0; turn <= turns; turn++) timesMs.push(await averagingMs(server.port, samples));
  const medianMs = timesMs.slice(1).sort((one, other) => one - other)[turns >> 1]!;
  await server.kill("SIGTERM");
  const sampleBytes = directoryBytes(join(server.dataDir, "data")) / samples;
  report.add(
    `The hourly averages of a counter with ${samples} samples took ${medianMs.toFixed(0)} ms, and ${timesMs[0]!.toFixed(0)} ms the first time. ` +
      `After a stop, its data took ${sampleBytes.toFixed(2)} bytes for a sample, without the log.`,
  );
  return isAddingFast && sampleBytes <= MAX_BYTES_A_SAMPLE ? 0 : 1;
}

/** Returns false if a ratio is below its floor. */
async function compareAdditions(rig: Rig, report: Report, seconds: number, turns: number): Promise<boolean> {
  const loads = new Map<string, () => Promise<Sample>>();
  const add = async (
    name: string,
    { pid, port }: ServerProcess,
    workload: "set" | "ts-add",
  ): Promise<void> => {
    const generator = await rig.generator({ port, workload, keys: SERIES });
    await generator.preload(SERIES, [workloads[workload].preload]);
    await generator.closedLoop(seconds);
    loads.set(name, () => timed([pid], () => generator.closedLoop(seconds), SETTLED));
  };
  const basalt = await rig.server();
  await add("TS.ADD", basalt, "ts-add");
  await add("SET", basalt, "set");
  const comparisons: Comparison<string>[] = [against("TS.ADD / SET", ["TS.ADD", "SET"], 0.6, 0.9)];
  if (rig.kinds.kvrocks.version() !== undefined) {
    await add("SET on Kvrocks", await rig.server(rig.kinds.kvrocks), "set");
    comparisons.push(against("TS.ADD / SET on Kvrocks", ["TS.ADD", "SET on Kvrocks"]));
  }
  const results = await inTurns([...loads.keys()], turns, (name) => loads.get(name)!());
  report.add(`50 clients added to ${SERIES} series, in turns of ${seconds} s.`);
  report.compare(comparisons, results, String);
  return comparisons.every(({ floor = 0, pair }) => ratioOf(results, pair)!.median >= floor);
}

/** A counter that is read every ten seconds, up to 3 ms late, and has risen by up to 100. */
function fillCounter(port: number, samples: number): Promise<void> {
  const random = new SeededRandom(1);
  return asking(port, async (questions) => {
    await questions.ask("TS.CREATE", "counter");
    for (let from = 0, total = 0; from < samples; from += SAMPLES_A_COMMAND) {
      const words = ["TS.MADD"];
      for (let at = from; at < Math.min(samples, from + SAMPLES_A_COMMAND); at++) {
        total += random.between(0, 100);
        words.push("counter", String(START_MS + at * INTERVAL_MS + random.between(0, 3)), String(total));
      }
      await questions.askAll([words]);
    }
  });
}

function averagingMs(port: number, samples: number): Promise<number> {
  const hours =
    Math.floor((START_MS + (samples - 1) * INTERVAL_MS) / HOUR_MS) - Math.floor(START_MS / HOUR_MS) + 1;
  return asking(port, async (questions) => {
    const startMs = performance.now();
    const rows = await questions.ask("TS.RANGE", "counter", "-", "+", "AGGREGATION", "avg", String(HOUR_MS));
    assert(Array.isArray(rows) && rows.length === hours, "each hour has its average");
    return performance.now() - startMs;
  });
}
