// scripts/bundle-server.mjs finds programs by a pattern, and stores bytecode under a flag of V8. Neither may fail silently.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "basalt-bundle-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

function bundleFrom(cwd: string): { status: number | null; stderr: string } {
  const words = [join(REPOSITORY, "scripts/bundle-server.mjs"), join(folder, "release")];
  return spawnSync(process.execPath, words, { cwd, encoding: "utf8" });
}

test("a release has the program of every process and thread", () => {
  expect(bundleFrom(REPOSITORY)).toMatchObject({ status: 0, stderr: "" });
  const files = readdirSync(join(folder, "release"), { recursive: true, encoding: "utf8" });
  expect(files.filter((name) => name.endsWith(".js")).sort()).toEqual([
    "cli/embedded-loader.js",
    "cli/main.js",
    "cluster/peers/busy/watchdog-thread.js",
    "database/search/threads/thread-main.js",
    "server/process/cores/core-main.js",
    "tools/embedded/index.js",
  ]);
});

test("a program that is named in another way stops the build", () => {
  const main = join(folder, "build/src/cli/main.js");
  mkdirSync(dirname(main), { recursive: true });
  writeFileSync(main, 'new Worker(__dirname + "/thread.js");');
  const { status, stderr } = bundleFrom(folder);
  expect(stderr).toContain("main.js names a program in a way that the bundler cannot follow");
  expect(status).toBe(1);
});

test("V8 accepts the stored bytecode of start(), and it has more than the code that loading runs", () => {
  const bundle = join(REPOSITORY, "build/src/cli/embedded-bundle");
  const source = readFileSync(`${bundle}.js`, "latin1");
  const script = `
    const { readFileSync } = require("node:fs"), { Script } = require("node:vm");
    const source = readFileSync(process.argv[1], "latin1");
    const cachedData = readFileSync(process.argv[2]).subarray(${source.indexOf("\n") + 4});
    const { cachedDataRejected } = new Script(source, { cachedData, filename: "stored" });
    const lazyBytes = new Script(source, { filename: "lazy" }).createCachedData().length;
    console.log(cachedDataRejected, cachedData.length > 2 * lazyBytes);`;
  const words = ["-e", script, `${bundle}.js`, `${bundle}.${process.arch}-${process.versions.v8}.bytecode`];
  expect(spawnSync(process.execPath, words, { env: {}, encoding: "utf8" })).toMatchObject({
    stdout: "false true\n",
    stderr: "",
  });
});
