// Runs the suites with tinybench and prints nanoseconds per operation. Compare
// figures only within one run on one machine. `--tiny` only shows that everything runs.
import { mkdirSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { dirname, resolve } from "node:path";
import type { Bench, BenchOptions, Task } from "tinybench" with { "resolution-mode": "import" };
import { BasaltError, errorText } from "../../src/base/primitives/index";
import { say, usage } from "../harness/index";
import type { OptionsOf } from "../harness/index";
import { suite as client } from "./client";
import { suite as encoder } from "./encoder";
import { suite as parser } from "./parser";
import { suite as raft } from "./raft";
import { suite as respThresholds } from "./resp-thresholds";
import type { MicroAnswer, MicroSuite, MicroTask } from "./suite";

export const suites: readonly MicroSuite[] = [parser, encoder, client, respThresholds, raft];
const SUITE_NAMES = suites.map(({ name }) => name).join(", ");

export const SUMMARY = "Measures single parts of the server, in nanoseconds per operation.";
export const WORDS = {
  placeholder: "[SUITE…]",
  meaning: `any of ${SUITE_NAMES}; all by default`,
};
export const OPTIONS = {
  task: { placeholder: "TEXT", meaning: "only tasks whose name contains this text" },
  "time-ms": {
    placeholder: "N",
    meaning: "least duration of each task",
    fallback: "500",
    fallbackWith: { tiny: "0" },
  },
  "warm-up-ms": {
    placeholder: "N",
    meaning: "least warm-up before each task",
    fallback: "150",
    fallbackWith: { tiny: "0" },
  },
  tiny: { meaning: "run each task only once or twice, to show that it works" },
  json: { placeholder: "FILE", meaning: "also write the figures to this file" },
} as const;

type Options = OptionsOf<typeof OPTIONS>;

interface Measured {
  readonly suite: string;
  readonly task: string;
  readonly medianNs: number;
  /**
   * Half of the samples differ from the median by at most this share of it. Disturbances by other processes hardly
   * affect it.
   */
  readonly relativeDeviation: number;
  readonly fastestNs: number;
  readonly meanNs: number;
  readonly p99Ns: number;
  readonly samples: number;
}

export async function run(options: Options): Promise<number> {
  const chosen = chosenSuites(options.words);
  const only = options.text("task");
  const [file, timing] = [options.text("json"), timingOf(options)];
  const measured: Measured[] = [];
  for (const suite of chosen) measured.push(...(await runSuite(suite, only, timing)));
  if (measured.length === 0) throw usage(`No task has ${JSON.stringify(only)} in its name.`);
  if (file !== undefined) {
    const head = { format: 1, startedAt: new Date().toISOString(), node: process.version };
    mkdirSync(dirname(resolve(file)), { recursive: true });
    const content = { ...head, processor: cpus()[0]?.model.trim() ?? "unknown", figures: measured };
    writeFileSync(file, `${JSON.stringify(content, undefined, 1)}\n`);
  }
  return 0;
}

function timingOf(options: Options): BenchOptions {
  const tiny = options.has("tiny");
  return {
    time: options.number("time-ms", 0, 3_600_000),
    iterations: tiny ? 2 : 16,
    warmupTime: options.number("warm-up-ms", 0, 3_600_000),
    warmupIterations: tiny ? 1 : 8,
  };
}

function chosenSuites(words: readonly string[]): readonly MicroSuite[] {
  if (words.length === 0) return suites;
  return words.map((word) => {
    const suite = suites.find(({ name }) => name === word);
    if (suite === undefined)
      throw usage(`There is no suite ${JSON.stringify(word)}. The suites are ${SUITE_NAMES}.`);
    return suite;
  });
}

async function runSuite(
  suite: MicroSuite,
  only: string | undefined,
  timing: BenchOptions,
): Promise<Measured[]> {
  const prepared = await suite.prepare();
  try {
    const tasks = prepared.tasks.filter(({ name }) => only === undefined || name.includes(only));
    if (tasks.length === 0) return [];
    const width = Math.max(...tasks.map(({ name }) => name.length));
    say(`\n${suite.title} (${suite.name})\n`);
    const heads = ["median", "fastest", "p99"].map((head) => head.padStart(10));
    say(`  ${"".padEnd(width)}  ${heads[0]}           ${heads[1]}  ${heads[2]}  ns/op`);
    const measured: Measured[] = [];
    for (const task of tasks) {
      const figure = await measure(suite, task, timing);
      measured.push(figure);
      const { medianNs, fastestNs, p99Ns, relativeDeviation } = figure;
      const deviation = (relativeDeviation * 100).toFixed(1).padStart(4);
      const [median, fastest, slow] = [medianNs, fastestNs, p99Ns].map(nanoseconds);
      say(`  ${task.name.padEnd(width)}  ${median} ± ${deviation} %  ${fastest}  ${slow}`);
    }
    return measured;
  } finally {
    await prepared.release?.();
  }
}

/** Each task gets its own `Bench`, so that nothing remains from the previous task. */
async function measure(suite: MicroSuite, task: MicroTask, timing: BenchOptions): Promise<Measured> {
  const tinybench = await import("tinybench");
  const bench: Bench = new tinybench.Bench({ throws: true, ...timing });
  // Set explicitly. Otherwise tinybench would find out by an extra call that it does not await.
  const asynchronous = task.asynchronous === true;
  bench.add(
    task.name,
    asynchronous ? async () => ownDuration(await task.run()) : () => ownDuration(answerAtOnce(task)),
    { async: asynchronous },
  );
  const [done] = await bench.run().catch((error: unknown) => {
    throw new BasaltError("MICRO_FAILED", `${suite.name}, ${task.name}: ${errorText(error)}`, {
      cause: error,
    });
  });
  return figuresOf(suite, task, done);
}

function answerAtOnce(task: MicroTask): MicroAnswer {
  const answer = task.run();
  if (answer instanceof Promise) {
    throw new BasaltError("BAD_TASK", "A task that returns a promise must be marked as asynchronous.");
  }
  return answer;
}

function ownDuration(milliseconds: MicroAnswer): { overriddenDuration: number } | undefined {
  return typeof milliseconds === "number" ? { overriddenDuration: milliseconds } : undefined;
}

function figuresOf(suite: MicroSuite, { name, operations }: MicroTask, done: Task | undefined): Measured {
  const result = done?.result;
  if (result === undefined || !("latency" in result)) {
    throw new BasaltError("MICRO_FAILED", `${suite.name}, ${name}: no figures.`);
  }
  const { latency } = result;
  const perOperation = (milliseconds: number) => (milliseconds * 1e6) / operations;
  return {
    suite: suite.name,
    task: name,
    medianNs: perOperation(latency.p50),
    relativeDeviation: latency.mad / latency.p50,
    fastestNs: perOperation(latency.min),
    meanNs: perOperation(latency.mean),
    p99Ns: perOperation(latency.p99),
    samples: latency.samplesCount,
  };
}

function nanoseconds(figure: number): string {
  return figure.toFixed(figure < 1000 ? 1 : 0).padStart(10);
}
