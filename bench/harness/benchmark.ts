// The course of every benchmark: read the options, run it on a rig, clean up, and write the report.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { runProgram, say } from "./command-line";
import type { GivenOptions, ProgramHelp, ProgramOption } from "./command-line";
import { readEnvironment } from "./environment";
import { Report } from "./report";
import { ROOT, Rig } from "./rig";

/** The exports of a benchmark's main.ts. */
interface BenchmarkModule {
  readonly SUMMARY: string;
  readonly OPTIONS: Readonly<Record<string, ProgramOption>>;
  readonly WORDS?: ProgramHelp<string>["words"];
  /** May return an exit status. */
  run(options: GivenOptions<string>, rig: Rig, report: Report): Promise<number | void>;
}

export interface Benchmark {
  readonly title: string;
  /** A tool has its own output in place of a report. */
  readonly isTool?: true;
  /** It starts no server, so it has no --dir. */
  readonly hasNoData?: true;
  load(): Promise<BenchmarkModule>;
}

const DIR = { dir: { placeholder: "DIR", meaning: "directory of the servers' data, on a disk" } };
const REPORT_OPTIONS = {
  out: { placeholder: "DIR", meaning: "directory of the report, instead of build/reports" },
  "no-report": { meaning: "only print the report" },
};

export function helpOf(name: string, benchmark: Benchmark, code: BenchmarkModule): ProgramHelp<string> {
  const options = {
    ...code.OPTIONS,
    ...(!benchmark.hasNoData && DIR),
    ...(!benchmark.isTool && REPORT_OPTIONS),
  };
  return {
    command: `npm run bench -- ${name}`,
    summary: code.SUMMARY,
    options,
    ...(code.WORDS && { words: code.WORDS }),
  };
}

export async function runBenchmark(
  name: string,
  benchmark: Benchmark,
  words: readonly string[],
): Promise<void> {
  const code = await benchmark.load();
  const help = helpOf(name, benchmark, code);
  const main = async (given: GivenOptions<string>): Promise<number> => {
    const rig = new Rig(given.text("dir"));
    const report = new Report(name, benchmark.title, readEnvironment(ROOT, help.command, words));
    const out =
      benchmark.isTool || given.has("no-report")
        ? undefined
        : (given.text("out") ?? join(ROOT, "build/reports"));
    // A wrong directory must show before the measurement.
    if (out !== undefined) mkdirSync(out, { recursive: true });
    rig.stopOnExit();
    const status = await code.run(given, rig, report).finally(() => rig.stop());
    if (report.isEmpty) return status ?? 0;
    report.finish(rig.data.fileSystem);
    if (out !== undefined) say(`report: ${report.write(out)}`);
    return status ?? 0;
  };
  runProgram<string>(help, main, words);
}
