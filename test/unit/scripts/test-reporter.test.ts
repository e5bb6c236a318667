// Tests the count line that CI reads, and the search for processes that a test left behind.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { countLine } from "../../../scripts/test-reporter/count-line-reporter";
import { fileTimes } from "../../../scripts/test-reporter/file-times";
import type { RunResults } from "../../../scripts/test-reporter/run-results";
import { endMarkedProcesses, markerName } from "../../../scripts/test-reporter/marked-processes";
import { linesFileName, reportLine } from "../../../scripts/test-reporter/report-line";

function results(changes: Partial<RunResults>): RunResults {
  return {
    numPassedTests: 0,
    numFailedTests: 0,
    numPendingTests: 0,
    numTodoTests: 0,
    numRuntimeErrorTestSuites: 0,
    testResults: [],
    ...changes,
  };
}

test("the count line adds broken test files and leftover processes to the failures, and todo tests to the skipped ones", () => {
  expect(countLine(results({ numPassedTests: 12 }), 0)).toBe("12 passed, 0 failed");
  expect(countLine(results({ numPassedTests: 1, numFailedTests: 2, numPendingTests: 3 }), 0)).toBe(
    "1 passed, 2 failed, 3 skipped",
  );
  expect(countLine(results({ numPassedTests: 1, numTodoTests: 1, numRuntimeErrorTestSuites: 1 }), 1)).toBe(
    "1 passed, 2 failed, 1 skipped",
  );
});

test("the times of the files are listed with the slowest first", () => {
  const file = (name: string, runtime: number) => ({
    testFilePath: `/x/build/test/${name}.test.js`,
    perfStats: { runtime },
  });
  expect(fileTimes([file("unit/a", 40), file("sim/b", 12_345)])).toBe("  12.3 s  sim/b\n   0.0 s  unit/a\n");
});

test("every file in the list of slow files exists", () => {
  const tests = join(__dirname, "..", "..", "..", "..", "test");
  const names = readFileSync(join(tests, "slow-files.txt"), "utf8").match(/^[^#\n].*/gm)!;
  expect(names.filter((name) => !existsSync(join(tests, `${name}.test.ts`)))).toEqual([]);
});

/** At the event `spawn`, Linux may not show the child's environment yet. */
async function marked(marker: string) {
  const child = spawn("cat", { env: { ...process.env, [markerName]: marker } });
  child.stdin.write("ready");
  await once(child.stdout, "data");
  return child;
}

test("a leftover process is found by its mark and killed, and other processes keep running", async () => {
  const marker = `test-of-the-search-${process.pid}`;
  const ours = await marked(marker);
  const other = await marked(`${marker}-other`);
  const ended = once(ours, "exit");
  expect(await endMarkedProcesses(marker, 0)).toEqual(["cat"]);
  expect(await ended).toEqual([null, "SIGKILL"]);
  expect(other.exitCode).toBeNull();
  other.kill();
  await once(other, "exit");
  expect(await endMarkedProcesses(marker, 0)).toEqual([]);
});

test("a marked process that ends within the grace period is not a leftover", async () => {
  const marker = `test-of-the-wait-${process.pid}`;
  const child = await marked(marker);
  setTimeout(() => child.stdin.end(), 200);
  expect(await endMarkedProcesses(marker, 60_000)).toEqual([]);
});

test("report lines are written only while a report is being written", () => {
  const before = process.env[linesFileName];
  const directory = mkdtempSync(join(tmpdir(), "basalt-report-"));
  try {
    delete process.env[linesFileName];
    reportLine("nowhere");
    process.env[linesFileName] = join(directory, "lines");
    reportLine("seed 1");
    reportLine("seed 2");
    expect(readFileSync(join(directory, "lines"), "utf8")).toBe("seed 1\nseed 2\n");
  } finally {
    if (before === undefined) delete process.env[linesFileName];
    else process.env[linesFileName] = before;
    rmSync(directory, { recursive: true });
  }
});
