// `npm run bench:churn`: shows whether a node becomes slower or larger with age.
//
// A machine's own speed may drift, too. So a reference server takes a short, fixed load several times a minute. The node is suspended
// meanwhile, so that it neither disturbs the reference nor catches up with its background work.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { GeneratorProcess, KEY_BYTES, SESSION_BYTES, SESSION_SECONDS } from "../load/index";
import type { LoadResult, LoadSpec } from "../load/index";
import { cpuBetween, directoryBytes, diskDirectory, processUsage, totalUs } from "../measure/index";
import { Questions } from "../questions";
import { readEnvironment, replaceReport, thousands } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";
import type { ServerKind } from "../servers/index";

/** This file is compiled to build/bench/churn/main.js. */
const ROOT = join(__dirname, "../../..");
const SLICES = 6;
/** The reference runs for this part of each slice. */
const REFERENCE_SHARE = 0.05;

const help = {
  command: "npm run bench:churn",
  summary:
    "Overwrites pages, lets sessions expire and runs queues. Compares each minute with the first, and writes a report.",
  options: {
    minutes: { placeholder: "N", meaning: "duration", fallback: "30" },
    "minute-seconds": { placeholder: "N", meaning: "a shorter minute, for a trial", fallback: "60" },
    pages: { placeholder: "N", meaning: "number of pages", fallback: "230000" },
    "page-bytes": { placeholder: "N", meaning: "size of a page", fallback: "4096" },
    dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" },
    "no-report": { meaning: "write no report" },
  },
} as const satisfies ProgramHelp<string>;

type Load = Pick<LoadSpec, "workload" | "keys" | "valueBytes">;

interface Side {
  readonly server: ServerProcess;
  readonly generator: GeneratorProcess;
  readonly load: Load;
}

interface Minute {
  readonly rate: number;
  readonly referenceRate: number;
  readonly cpuUs: number;
  readonly writtenBytes: number;
  readonly liveBytes: number;
  /** The largest of the minute. */
  readonly directoryBytes: number;
}

const HEAD = `| minute | requests/s | × first | reference × first | corrected × first | CPU µs/request | × first | disk bytes/request | live MB | directory MB | × live |\n|${"---:|".repeat(11)}`;

function rowOf(number: number, minute: Minute, first: Minute): string {
  const [speed, drift] = [minute.rate / first.rate, minute.referenceRate / first.referenceRate];
  const cells = [
    ...[number, minute.rate].map(thousands),
    ...[speed, drift, speed / drift, minute.cpuUs, minute.cpuUs / first.cpuUs].map((each) => each.toFixed(2)),
    ...[minute.writtenBytes, minute.liveBytes / 1e6, minute.directoryBytes / 1e6].map(thousands),
    (minute.directoryBytes / minute.liveBytes).toFixed(2),
  ];
  return `| ${cells.join(" | ")} |`;
}

function sumOf(results: readonly LoadResult[], figure: "operations" | "elapsedUs"): number {
  return results.reduce((sum, result) => sum + result[figure], 0);
}

async function measureMinute(
  { server, generator, load }: Side,
  reference: Side,
  seconds: number,
): Promise<Minute> {
  const own: LoadResult[] = [];
  const others: LoadResult[] = [];
  const before = processUsage(server.pid);
  let largest = 0;
  for (let slice = 0; slice < SLICES; slice++) {
    process.kill(server.pid, "SIGSTOP");
    const referenceLoad = reference.generator.closedLoop((seconds / SLICES) * REFERENCE_SHARE);
    others.push(await referenceLoad.finally(() => process.kill(server.pid, "SIGCONT")));
    own.push(await generator.closedLoop((seconds / SLICES) * (1 - REFERENCE_SHARE)));
    largest = Math.max(largest, directoryBytes(server.dataDir));
  }
  const after = processUsage(server.pid);
  const questions = await Questions.connect(server.port);
  const sessions = Number(await questions.ask("DBSIZE").finally(() => questions.close())) - load.keys;
  const requests = sumOf(own, "operations");
  return {
    rate: (requests / sumOf(own, "elapsedUs")) * 1e6,
    referenceRate: (sumOf(others, "operations") / sumOf(others, "elapsedUs")) * 1e6,
    cpuUs: totalUs(cpuBetween(before, after)) / requests,
    writtenBytes: (after.writtenBytes - before.writtenBytes) / requests,
    liveBytes: load.keys * (KEY_BYTES + load.valueBytes) + sessions * (KEY_BYTES + SESSION_BYTES),
    directoryBytes: largest,
  };
}

async function churn(options: GivenOptions<keyof typeof help.options>): Promise<number> {
  const minutes = options.integer("minutes", 1, 100_000);
  const seconds = options.number("minute-seconds", 1, 60);
  const keys = options.integer("pages", 1, 100_000_000);
  const valueBytes = options.integer("page-bytes", 1, 2 ** 20);
  const given = options.text("dir");
  const data = diskDirectory(given === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [given]);
  const environment = readEnvironment(ROOT, process.argv.slice(2), data.fileSystem, help.command);
  const { basalt, redis } = serverKinds(ROOT);
  const referenceKind = redis.version() === undefined ? basalt : redis;
  const children = new Children();
  children.stopOnSignals();
  const start = async (kind: ServerKind, load: Load, warmUpSeconds: number): Promise<Side> => {
    const server = await children.started(ServerProcess.start(kind, data.path, children.environment));
    const spec: LoadSpec = {
      ...load,
      port: server.port,
      clients: 50,
      pipeline: 1,
      distribution: "uniform",
      seed: 1,
      compressible: true,
    };
    const generator = await children.started(GeneratorProcess.start(spec, children.environment));
    await generator.preload(load.keys);
    await generator.closedLoop(warmUpSeconds);
    return { server, generator, load };
  };
  const lines = [
    `# Churn, ${environment.startedAt.slice(0, 10)}

Commit ${environment.commitShort}, ${environment.cores} × ${environment.processor}: \`${environment.command}\`

50 clients read and overwrite ${thousands(keys)} pages of ${valueBytes} B that compress to half, write sessions that live for ${SESSION_SECONDS} s, and run three queues.
The reference shows the machine's own drift: SETs of 64 B on a second server (${referenceKind.title}). "Corrected" is divided by it.
Live data is the keys and values of pages and sessions. The directory's size is the largest of the minute.

${HEAD}`,
  ];
  try {
    say(lines[0]!);
    const reference = await start(referenceKind, { workload: "set", keys: 1000, valueBytes: 64 }, 1);
    // Sessions must expire in the first minute as in all others.
    const node = await start(
      basalt,
      { workload: "churn", keys, valueBytes },
      Math.min(seconds, SESSION_SECONDS),
    );
    let first: Minute | undefined;
    for (let number = 1; number <= minutes; number++) {
      const minute = await measureMinute(node, reference, seconds);
      lines.push(rowOf(number, minute, (first ??= minute)));
      say(lines.at(-1)!);
    }
  } finally {
    await children.stop();
  }
  if (!options.has("no-report"))
    say(
      `report: ${replaceReport(join(ROOT, "perf-reports"), environment, "churn", `${lines.join("\n")}\n`)}`,
    );
  return 0;
}

runProgram(help, churn);
