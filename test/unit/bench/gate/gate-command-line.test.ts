// Tests the gate's exit codes: 2 for a wrong command line, 1 for a base that cannot be measured.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BENCHMARKS } from "../../../../bench/benchmarks";
import * as gate from "../../../../bench/gate/main";
import { helpOf } from "../../../../bench/harness/benchmark";
import { readCommandLine } from "../../../../bench/harness/command-line";
import { Rig } from "../../../../bench/harness/index";

const ENTRY = join(__dirname, "../../../../..", "build/bench/main.js");

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-gate-test-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Runs the gate in this process. A USAGE error is the one that exits with 2. */
function failureOf(...words: string[]): Promise<unknown> {
  const options = readCommandLine(helpOf("gate", BENCHMARKS["gate"]!, gate), words)!;
  return gate.run(options, new Rig(directory)).catch((error: unknown) => error);
}

const failure = (code: unknown, text: string) => ({
  code,
  message: expect.stringContaining(text) as unknown,
});

test("a wrong command line exits with 2, a base that cannot be built exits with 1", async () => {
  const wrong = spawnSync(process.execPath, [ENTRY, "gate", "--fast"], { encoding: "utf8" });
  expect([wrong.status, wrong.stderr]).toEqual([
    2,
    expect.stringContaining("npm run bench -- gate has no option --fast"),
  ]);
  for (const [words, text] of [
    ["--base HEAD --base-dir .", "not both"],
    ["--ci --base HEAD", "--ci cannot be combined with --base"],
    ["--load nothing", 'not "nothing"'],
  ] as const)
    expect(await failureOf(...words.split(" "))).toMatchObject(failure("USAGE", text));
  const unknown = spawnSync(process.execPath, [ENTRY, "gate", "--base", "no-such-commit"], {
    encoding: "utf8",
  });
  expect([unknown.status, unknown.stderr.includes("The base cannot be built: git rev-parse")]).toEqual([
    1,
    true,
  ]);
  expect(await failureOf("--base-dir", directory)).toMatchObject(
    failure(expect.not.stringMatching(/^USAGE$/), "There is no built Basalt in"),
  );
});

test("a gate that has measured nothing does not hold", () => {
  const { status, stderr } = spawnSync(process.execPath, [ENTRY, "gate", "--load", "redis-read"], {
    encoding: "utf8",
    env: { ...process.env, PATH: directory },
  });
  expect([status, stderr]).toEqual([1, expect.stringContaining("Nothing was measured")]);
});
