// `npm run test:long`: runs the long tests part by part. Each part has a process of its own, so one that fails or crashes ends no other.
//
//    npm run test:long                          all parts
//    npm run test:long -- kill cluster          these parts, or all of these folders
//    npm run test:long -- hammer -t "standby"   options from the first dash on go to Jest
//    npm run test:long -- --list                the parts, their last times, and the commits on which they last passed
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { linesFileName } from "../test-reporter/report-line";
import { REPOSITORY, allParts, compiledFileOf, partsNamed, purposeOf } from "./parts";
import { countLine, duration, lastDuration, lastPassingCommit, withResult } from "./report";
import type { PartResult } from "./report";

const REPORT = join(REPOSITORY, "perf-reports", "long-tests.md");
const JEST = join(REPOSITORY, "node_modules", "jest", "bin", "jest.js");
const COUNTS = /(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\n$/;
const TAIL_BYTES = 200;
/** Variables that change the length of a proof. The report names them, so that a short run is not taken for a full one. */
const SIZES = /^BASALT_\w+_(SEEDS|SECONDS|MINUTES|RUNS|COMMANDS|ELEMENTS|KEYS)=/;

function readReport(): string {
  return existsSync(REPORT) ? readFileSync(REPORT, "utf8") : "";
}

async function runPart(part: string, options: readonly string[]): Promise<PartResult> {
  const linesFile = join(REPOSITORY, "build", `long-report-${process.pid}.txt`);
  writeFileSync(linesFile, "");
  const startedMs = performance.now();
  const jest = spawn(process.execPath, [JEST, "--ci", "--runTestsByPath", compiledFileOf(part), ...options], {
    cwd: REPOSITORY,
    env: { ...process.env, BASALT_TEST_TIER: "long", [linesFileName]: linesFile },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let tail = "";
  jest.stdout.setEncoding("utf8").on("data", (text: string) => {
    process.stdout.write(text);
    tail = (tail + text).slice(-TAIL_BYTES);
  });
  await once(jest, "close");
  const [passed = 0, failed = 0, skipped = 0] = (COUNTS.exec(tail) ?? [])
    .slice(1)
    .map((count) => Number(count ?? 0));
  const lines = readFileSync(linesFile, "utf8");
  rmSync(linesFile);
  const seconds = (performance.now() - startedMs) / 1000;
  return {
    part,
    passed,
    failed: jest.exitCode === 0 ? failed : Math.max(1, failed),
    skipped,
    seconds,
    lines,
  };
}

function describeRun(): string {
  const git = (...words: string[]): string =>
    execFileSync("git", words, { cwd: REPOSITORY, encoding: "utf8" }).trim();
  const changed = (): string => (git("status", "--porcelain", "--", ".", ":!*.md") === "" ? "" : "+");
  const commit = existsSync(join(REPOSITORY, ".git"))
    ? `, commit ${git("rev-parse", "--short=8", "HEAD")}${changed()}`
    : "";
  const machine = `${cpus().length} × ${cpus()[0]?.model ?? "unknown processor"}`;
  const sizes = Object.entries(process.env)
    .map(([name, value]) => `${name}=${value}`)
    .filter((setting) => SIZES.test(setting))
    .map((setting) => `, \`${setting}\``);
  return `${new Date().toISOString().slice(0, 10)}${commit}, Node ${process.versions.node}, ${machine}${sizes.join("")}.`;
}

async function main(words: readonly string[]): Promise<number> {
  const parts = allParts();
  const width = Math.max(...parts.map(({ length }) => length));
  if (words.includes("--list")) {
    for (const part of parts) {
      const time = (lastDuration(readReport(), part) ?? "").padStart(7);
      const commit = (lastPassingCommit(readReport(), part) ?? "never").padEnd(9);
      console.log(`${part.padEnd(width)}  ${time}  ${commit}  ${purposeOf(part)}`);
    }
    return 0;
  }
  const optionsAt = words.findIndex((word) => word.startsWith("-"));
  const [names, options] = optionsAt < 0 ? [words, []] : [words.slice(0, optionsAt), words.slice(optionsAt)];
  const unknown = names.find((name) => partsNamed(name, parts).length === 0);
  if (unknown !== undefined) {
    console.error(`There is no long test "${unknown}". See: npm run test:long -- --list`);
    return 1;
  }
  const results: PartResult[] = [];
  for (const part of names.length === 0 ? parts : new Set(names.flatMap((name) => partsNamed(name, parts)))) {
    console.log(`\n== ${part} (last time: ${lastDuration(readReport(), part) ?? "not known"})`);
    const result = await runPart(part, options);
    results.push(result);
    // Options may have left tests out.
    if (options.length === 0) writeFileSync(REPORT, withResult(readReport(), result, describeRun(), parts));
  }
  console.log();
  for (const result of results) {
    console.log(
      `${result.part.padEnd(width)}  ${duration(result.seconds).padStart(7)}  ${result.failed > 0 ? "FAILED" : "passed"}`,
    );
  }
  const sum = (count: "passed" | "failed" | "skipped"): number =>
    results.reduce((all, each) => all + each[count], 0);
  console.log(countLine({ passed: sum("passed"), failed: sum("failed"), skipped: sum("skipped") }));
  return sum("failed") > 0 ? 1 : 0;
}

void main(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
