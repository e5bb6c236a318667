// scripts/test-runtime/ replaces parts of Jest. Its quick `expect` must never pass a comparison that Jest's own would fail, and a file must
// leave nothing behind for the next one of its worker.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";

function failureOf(assertion: () => void): Error {
  try {
    assertion();
  } catch (error) {
    return error as Error;
  }
  throw new Error("The assertion has passed.");
}

test.each<[unknown, unknown]>([
  [1, "1"],
  [0, -0],
  [null, undefined],
  [[1, 2], [1]],
  [{ a: { b: 1 } }, { a: { b: 2 } }],
  [new Map([[1, 2]]), new Map([[1, 3]])],
  [new Set([1]), new Set([2])],
  [Buffer.from("a"), Buffer.from("b")],
  ["a", expect.any(Number)],
])("toEqual and toBe refuse %p for %p", (actual, expected) => {
  expect(failureOf(() => expect(actual).toEqual(expected)).message).toContain("toEqual");
  expect(failureOf(() => expect(actual).toBe(expected)).message).toContain("toBe");
});

test("toBe refuses a copy, and the stack begins in the test", () => {
  const { stack } = failureOf(() => expect({}).toBe({}));
  expect(/^ +at .*/m.exec(stack!)![0]).toContain("test-runtime.test");
});

test("other matchers are Jest's own", async () => {
  expect(failureOf(() => expect(1).not.toBe(1)).message).toContain("not");
  await expect(Promise.reject(new Error("no"))).rejects.toThrow("no");
});

/** Runs the files in one process, in the given order. Returns what they have printed, and Jest's report. */
function runJest(files: Readonly<Record<string, string>>): { stdout: string; stderr: string } {
  const rootDir = mkdtempSync(join(tmpdir(), "basalt-jest-"));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(rootDir, name), text);
    const own = (name: string): string => join(REPOSITORY, "build/scripts/test-runtime", name);
    const config = {
      rootDir,
      testMatch: Object.keys(files).map((name) => `<rootDir>/${name}`),
      testSequencer: own("listed-order.js"),
      testEnvironment: own("environment.js"),
      runtime: own("runtime.js"),
      transform: {},
      cacheDirectory: join(rootDir, "cache"),
    };
    const words = ["node_modules/jest/bin/jest.js", "--runInBand", "--config", JSON.stringify(config)];
    return spawnSync(process.execPath, words, { cwd: REPOSITORY, encoding: "utf8" });
  } finally {
    rmSync(rootDir, { recursive: true });
  }
}

test("each file of a worker finds the same globals, and no time limit or AsyncLocalStorage of an earlier one", () => {
  const file = (name: string, prelude: string): string => `${prelude}
    test("${name} looks around", () => {
      const { TZ } = process.env;
      const state = globalThis[Object.getOwnPropertySymbols(globalThis).find((each) => each.description === "JEST_STATE_SYMBOL")];
      const found = {
        tests: state.rootDescribeBlock.children.length,
        globals: Object.getOwnPropertySymbols(globalThis).filter((each) => each.description !== "TEST_TIMEOUT_SYMBOL").length,
        // Node keeps the value of each enabled storage in a symbol of the promise.
        storages: Object.getOwnPropertySymbols(Promise.resolve()).length,
        isClean: TZ !== "changed" && Math.random() !== 2,
      };
      process.stdout.write(JSON.stringify(found) + "\\n");
      process.env.TZ = "changed";
      jest.spyOn(Math, "random").mockReturnValue(2);
    });
    test("${name} waits", () => new Promise((resolve) => setTimeout(resolve, 300)));`;
  const { stdout, stderr } = runJest({
    "a.test.js": file("a", ""),
    "b.test.js": file("b", "jest.setTimeout(100);"),
    "c.test.js": file("c", ""),
  });
  const lines = stdout.trim().split("\n");
  expect(JSON.parse(lines[0]!)).toMatchObject({ tests: 2, isClean: true });
  expect(lines).toEqual([lines[0], lines[0], lines[0]]);
  expect(stderr).toContain("Exceeded timeout of 100 ms");
  expect(stderr).toMatch(/PASS.*a\.test[^]*FAIL.*b\.test[^]*PASS.*c\.test/);
});
