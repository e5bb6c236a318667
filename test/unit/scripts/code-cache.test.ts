// scripts/test-runtime/code-cache.ts replaces two private functions of Node's loader. These tests fail if Node stops calling one.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";

const CODE_CACHE = join(REPOSITORY, "build/scripts/test-runtime/code-cache.js");
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(REPOSITORY, "build", ".code-cache-test-"));
  writeFileSync(join(folder, "outer.js"), 'module.exports = require("./inner");');
  writeFileSync(join(folder, "inner.js"), 'module.exports = "first";');
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Runs `spy`, loads outer.js, and prints its export. */
function load(spy: string): string {
  const script = `${spy}; console.log(require(${JSON.stringify(join(folder, "outer.js"))}))`;
  const run = spawnSync(process.execPath, ["--require", CODE_CACHE, "-e", script], {
    env: {},
    encoding: "utf8",
  });
  expect(run).toMatchObject({ status: 0, stderr: "" });
  return run.stdout;
}

test("a second process runs stored bytecode, except for a module that has changed", () => {
  const spy = `vm.Script = class extends vm.Script {
    constructor(...values) { super(...values); console.log(this.cachedDataRejected === false ? "stored" : "compiled"); }
  }`;
  expect(load(spy)).toBe("compiled\ncompiled\nfirst\n");
  expect(load(spy)).toBe("stored\nstored\nfirst\n");
  // V8 itself compares only the length of the source.
  writeFileSync(join(folder, "inner.js"), 'module.exports = "other";');
  expect(load(spy)).toBe("stored\ncompiled\nother\n");
});

test("Node does not search for a relative import of a compiled module", () => {
  const spy = `const Module = require("node:module"), { _findPath } = Module;
    Module._findPath = (name, ...rest) => (console.log(path.basename(name)), _findPath(name, ...rest))`;
  expect(load(spy)).toBe("outer.js\nfirst\n");
});
