// The JavaScript half of `npm run coverage`, in a small repository of its own.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stop, transformSync } from "esbuild";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

const SAMPLE = `interface Unused { readonly size: number }
export function sign(value: number): string {
  if (value < 0) {
    return "negative";
  }
  return value === 0
    ? "zero"
    : "positive";
}
export async function later(): Promise<unknown> {
  await new Promise((resolve) => process.once("message", resolve));
  return function never(): number {
    return 1;
  };
}
export const inThread = (): number => 2;
`;

let root: ReturnType<typeof temporaryDirectory>;

function compile(source: string): void {
  const options = { loader: "ts", sourcemap: true, sourcefile: "../../src/sample.ts" } as const;
  const { code, map } = transformSync(source, options);
  const exported = `${code.replaceAll("export ", " ".repeat(7))}module.exports = { sign, later, inThread };`;
  writeFileSync(join(root.path, "src/sample.ts"), source);
  writeFileSync(join(root.path, "build/src/sample.js"), exported);
  writeFileSync(join(root.path, "build/src/sample.js.map"), map);
}

/** Runs `program` with the recorder. Returns the lines of the functions and branches that no run has reached. */
function measure(program: string): unknown {
  // Through `env`, the process gets no second recorder if this test itself is measured.
  const node = (...words: string[]): string =>
    execFileSync("env", ["-i", process.execPath, ...words], { cwd: root.path, encoding: "utf8" });
  for (const name of ["records", "listeners"])
    mkdirSync(join(root.path, "build/coverage", name), { recursive: true });
  writeFileSync(join(root.path, "program.js"), `const sample = require("./build/src/sample"); ${program}`);
  node("--require", join(root.path, "build/scripts/coverage/recorder.js"), "program.js");
  return JSON.parse(
    node(
      "-p",
      `const [{ functions, unreached }] = require("./build/scripts/coverage/v8-totals").addRecords();
       const linesOf = (places) => places.map(({ line }) => line);
       JSON.stringify({ functions: linesOf(functions.filter(({ hasRun }) => !hasRun)), branches: linesOf(unreached) })`,
    ),
  );
}

beforeEach(() => {
  root = temporaryDirectory("coverage");
  for (const folder of ["src", "build/src"]) mkdirSync(join(root.path, folder), { recursive: true });
  const tool = "build/scripts/coverage";
  cpSync(join(REPOSITORY, tool), join(root.path, tool), { recursive: true });
  symlinkSync(join(REPOSITORY, "node_modules"), join(root.path, "node_modules"));
  compile(SAMPLE);
});
afterEach(() => root.remove());
afterAll(stop);

test("runs add up, until the code changes", () => {
  expect(measure("sample.sign(1)")).toEqual({ functions: [10, 11, 12, 16], branches: [4, 7] });
  expect(measure("sample.sign(-1); sample.later()")).toEqual({ functions: [12, 16], branches: [7, 12] });
  compile(SAMPLE.replace("zero", "none"));
  expect(measure("sample.sign(-1)")).toEqual({ functions: [10, 11, 12, 16], branches: [6] });
});

test("a killed child counts, with its threads, although it has no NODE_OPTIONS", () => {
  // The child saves once while `later` waits. V8 then no longer reports `never`, which must not count as run.
  const program = `
    const { Worker, isMainThread, parentPort } = require("node:worker_threads");
    if (!isMainThread) {
      parentPort.postMessage(sample.inThread());
      setInterval(() => {}, 1000);
    } else if (process.send) {
      const done = sample.later();
      process.emit("testFileEnded");
      done.then(() => new Worker(__filename).on("message", () => process.send(sample.sign(0))));
    } else {
      const child = require("node:child_process").fork(__filename, { env: {}, execArgv: [] });
      child.on("message", () => child.kill("SIGKILL")).send("go");
    }`;
  expect(measure(program)).toEqual({ functions: [12], branches: [4, 8] });
});
