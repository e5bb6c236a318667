// Tests the gate's exit codes: 2 for a wrong command line, 1 for a base that cannot be measured.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const ENTRY = join(__dirname, "../../../../..", "build/bench/main.js");

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-gate-test-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test("a wrong command line exits with 2, a base that cannot be built exits with 1", () => {
  const refused = (...words: string[]) => {
    const { status, stderr } = spawnSync(process.execPath, [ENTRY, "gate", ...words], { encoding: "utf8" });
    expect(status).toBe(2);
    return stderr;
  };
  expect(refused("--fast")).toContain("npm run bench -- gate has no option --fast");
  expect(refused("--base", "HEAD", "--base-dir", ".")).toContain("not both");
  expect(refused("--ci", "--base", "HEAD")).toContain("--ci cannot be combined with --base");
  expect(refused("--load", "nothing")).toContain('not "nothing"');
  const unknown = spawnSync(process.execPath, [ENTRY, "gate", "--base", "no-such-commit"], {
    encoding: "utf8",
  });
  expect([unknown.status, unknown.stderr.includes("The base cannot be built: git rev-parse")]).toEqual([
    1,
    true,
  ]);
  const unbuilt = spawnSync(process.execPath, [ENTRY, "gate", "--base-dir", directory], { encoding: "utf8" });
  expect([unbuilt.status, unbuilt.stderr.includes("There is no built Basalt in")]).toEqual([1, true]);
});

test("a gate that has measured nothing does not hold", () => {
  const { status, stderr } = spawnSync(process.execPath, [ENTRY, "gate", "--load", "redis-read"], {
    encoding: "utf8",
    env: { ...process.env, PATH: directory },
  });
  expect([status, stderr]).toEqual([1, expect.stringContaining("Nothing was measured")]);
});
