// `npm run bench`: runs the benchmark with progress on standard output and writes the report. The exit status is 0 on
// success, 1 after a failure and 2 for a wrong command line.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasaltError, errorText } from "../src/base/index";
import { diskDirectory } from "./measure/index";
import { benchHelp, parseBenchOptions } from "./options";
import type { BenchOptions } from "./options";
import { caseTitle, dataSets } from "./plan";
import type { BenchCase } from "./plan";
import {
  REPORT_FORMAT,
  milliseconds,
  readEnvironment,
  renderMarkdown,
  summarise,
  thousands,
  writeReport,
} from "./report/index";
import type { MeasuredServer, Report, Run } from "./report/index";
import { BenchRunner } from "./runner";
import { serverKinds } from "./servers/index";
import type { ServerKind, ServerName } from "./servers/index";

/** This file is compiled to build/bench/main.js. */
const ROOT = join(__dirname, "../..");

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

interface Available {
  readonly kinds: readonly ServerKind[];
  readonly servers: readonly MeasuredServer[];
  readonly missing: readonly ServerName[];
}

/** Finds the requested servers that are installed. Throws if a server that was requested by name is missing. */
function availableServers(options: BenchOptions): Available {
  const all = serverKinds(ROOT);
  const kinds: ServerKind[] = [];
  const servers: MeasuredServer[] = [];
  const missing: ServerName[] = [];
  for (const name of options.servers) {
    const kind = all[name];
    const version = kind.version();
    if (version !== undefined) {
      kinds.push(kind);
      servers.push({ name, title: kind.title, version });
    } else if (options.optionalServers.includes(name)) {
      missing.push(name);
    } else {
      throw new BasaltError(
        "NOT_INSTALLED",
        `${kind.title} is not installed: ${kind.remedy}, or omit it from --server.`,
      );
    }
  }
  return { kinds, servers, missing };
}

/** Estimates the remaining time from the average so far. */
function timeLeft(startedMs: number, done: number, total: number): string {
  const seconds = (((performance.now() - startedMs) / done) * (total - done)) / 1000;
  return seconds < 90 ? `${Math.round(seconds)} s left` : `${Math.round(seconds / 60)} min left`;
}

function progressLine(run: Run, benchCase: BenchCase, done: number, total: number): string {
  const percentiles = run.latency.percentilesUs;
  const perOperation = (cpu: Run["serverCpu"]) => ((cpu.userUs + cpu.systemUs) / run.operations).toFixed(1);
  return [
    `[${String(done).padStart(String(total).length)}/${total}] ${caseTitle(benchCase)}: ${run.server.padEnd(12)}`,
    `${thousands(run.operationsPerSecond).padStart(9)}/s`,
    `p50 ${milliseconds(percentiles[50] ?? NaN)}  p99 ${milliseconds(percentiles[99] ?? NaN)} ms`,
    `CPU/op ${perOperation(run.serverCpu)} µs, generator ${perOperation(run.generatorCpu)} µs`,
  ].join("  ");
}

async function bench(words: readonly string[]): Promise<void> {
  const options = parseBenchOptions(words, ROOT);
  if (options === undefined) {
    process.stdout.write(benchHelp());
    return;
  }
  const { reportDir, dataDir, hasHttpApis, ...load } = options;
  const { kinds, servers, missing } = availableServers(options);
  for (const name of missing) say(`${name} is skipped: it is not installed`);
  const places = dataDir === undefined ? [tmpdir(), join(ROOT, "data-bench")] : [dataDir];
  const data = diskDirectory(places);
  // Created before the runs, so that a wrong directory is noticed now and not after half an hour.
  if (reportDir !== undefined) mkdirSync(reportDir, { recursive: true });
  const environment = readEnvironment(ROOT, words, data.fileSystem);

  const startedMs = performance.now();
  const runner = new BenchRunner(options, kinds, data.path, {
    step: say,
    ran: (run, benchCase, done, total) =>
      say(`${progressLine(run, benchCase, done, total)}  ${timeLeft(startedMs, done, total)}`),
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.once(signal, () => {
      void runner.stop().finally(() => process.exit(130));
    });
  }
  const runs = await runner.run();

  const report: Report = {
    format: REPORT_FORMAT,
    name: options.label,
    environment,
    servers,
    missingServers: missing,
    options: load,
    cases: summarise(
      dataSets(options).flatMap(({ cases }) => cases),
      servers.map(({ name }) => name),
      runs,
    ),
    runs,
    disk: runner.diskRuns,
  };
  if (reportDir === undefined) say(`\n${renderMarkdown(report)}`);
  else {
    const files = writeReport(report, reportDir);
    say(`\n${files.page}`);
    say(`report: ${files.markdown} and ${files.json}`);
  }
  if (!hasHttpApis) return;
  await benchApi("dynamodb", "DynamoDB API", options, data.path);
  await benchApi("http", "router's API", options, data.path);
}

/** Runs `npm run bench:dynamodb` or `bench:http`, which have their own servers, load generator and report. */
async function benchApi(
  folder: string,
  title: string,
  { seconds, repetitions, reportDir }: BenchOptions,
  dataPath: string,
): Promise<void> {
  const words = [
    ...[
      "--seconds",
      String(Math.min(600, Math.max(0.1, seconds))),
      "--repeat",
      String(repetitions),
      "--dir",
      dataPath,
    ],
    ...(reportDir === undefined ? ["--no-report"] : ["--out", reportDir]),
  ];
  say(`\nThe ${title}`);
  const child = spawn(process.execPath, [join(__dirname, folder, "main.js"), ...words], {
    stdio: "inherit",
  });
  // It stops its servers when it gets a signal.
  process.once("exit", () => child.kill());
  await once(child, "close");
  if (child.exitCode !== 0) throw new BasaltError("WRONG_REPLY", `The benchmark of the ${title} has failed.`);
}

bench(process.argv.slice(2)).catch((error: unknown) => {
  process.stderr.write(`bench: ${errorText(error)}\n`);
  process.exit(error instanceof BasaltError && error.code === "USAGE" ? 2 : 1);
});
