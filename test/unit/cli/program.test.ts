// Runs the real program for everything that needs no server: version, help and refusals, with their streams and exit
// codes.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { HIGHEST_LEVEL } from "../../../src/base/primitives/index";

const REPOSITORY = join(__dirname, "..", "..", "..", "..");
const MAIN = join(REPOSITORY, "build", "src", "cli", "main.js");

function run(...words: string[]): { status: number | null; stdout: string; stderr: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...words], { encoding: "utf8" });
  return { status, stdout, stderr };
}

test("--version prints the version, which follows the level, and the commit", () => {
  const { version } = JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8")) as {
    version: string;
  };
  expect(version.split(".")[1]).toBe(String(HIGHEST_LEVEL));
  const commit = readFileSync(join(REPOSITORY, "build/commit"), "utf8").trim();
  const stdout = `basalt ${version}${commit && ` (commit ${commit})`}\n`;
  expect(run("--version")).toEqual({ status: 0, stdout, stderr: "" });
  expect(spawnSync(join(REPOSITORY, "scripts/basalt"), ["-v"], { encoding: "utf8" }).stdout).toBe(stdout);
});

test("help is written to standard output", () => {
  expect(run("serve", "--help")).toMatchObject({
    status: 0,
    stderr: "",
    stdout: expect.stringContaining("--fsync"),
  });
});

test("a refusal is one line on standard error", () => {
  const sentence = "Unknown option --redis-prot: did you mean --redis-port? See serve --help.\n";
  expect(run("serve", "--redis-prot", "1")).toEqual({ status: 1, stdout: "", stderr: sentence });
});

test("a reader that closes the pipe early causes no error", () => {
  const shell = `"${process.execPath}" "${MAIN}" serve --help | true; exit "\${PIPESTATUS[0]}"`;
  const { status, stderr } = spawnSync("bash", ["--norc", "-c", shell], { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});
