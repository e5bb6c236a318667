// Tests the program behind scripts/raft-trace: its output and its exit codes.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const REPOSITORY = join(__dirname, "../../../../../..");
const PROGRAM = join(__dirname, "trace", "main.js");
const SCENARIO = join(REPOSITORY, "test/unit/raft/core/conformance/scenarios/5.2-election-by-majority.txt");

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "basalt-raft-trace-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function run(...args: string[]): { code: number | null; output: string; problems: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...args]);
  return { code: status, output: stdout.toString(), problems: stderr.toString() };
}

function fileWith(name: string, text: string): string {
  const file = join(folder, name);
  writeFileSync(file, text);
  return file;
}

test("the program exits with 0 if all files are equal, and prints nothing with --quiet", () => {
  const { code, output } = run(SCENARIO, SCENARIO);
  expect(code).toBe(0);
  expect(output).toContain("2 of 2 files equal");
  expect(run("--quiet", SCENARIO)).toEqual({ code: 0, output: "", problems: "" });
});

test("the program exits with 1 at a difference, and prints the file, the line, the expected and the actual output", () => {
  const text = readFileSync(SCENARIO, "utf8").replace("1: StateLeader", "1: StateFollower");
  const line = text.slice(0, text.lastIndexOf("raft-state")).split("\n").length;
  const file = fileWith("changed.txt", text);
  const { code, output } = run("--quiet", SCENARIO, file);
  expect(code).toBe(1);
  expect(output).toContain(`${file}:${line}: raft-state differs\nexpected:\n1: StateFollower (Voter)`);
  expect(output).toContain("got:\n1: StateLeader (Voter)");
});

test("the program exits with 1 if a file is missing or has no block, and with 2 if it is used wrongly", () => {
  expect(run(join(folder, "absent.txt")).code).toBe(1);
  expect(run(fileWith("empty.txt", "# nothing\n"))).toMatchObject({ code: 1 });
  expect(run().code).toBe(2);
  expect(run("--loud", SCENARIO).code).toBe(2);
  expect(run("--help").code).toBe(0);
});
