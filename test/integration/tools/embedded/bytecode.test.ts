// The loader of an embedded node, with a small bundle that shows whether it has found bytecode.
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";

/** Permissions do not stop root, so the check of the package is answered as a read-only mount would. */
const READ_ONLY = 'require("node:fs").accessSync = () => { throw new Error("EROFS"); };';

let directory: ReturnType<typeof temporaryDirectory>;
const file = (name: string): string => join(directory.path, name);

function writeBundle(release: number): void {
  const serve = `(store) => { console.log(${release}, store ? "source" : "bytecode"); store?.(); }`;
  writeFileSync(file("package/embedded-bundle.js"), `// ${release}\n(() => ({ serveProgram: ${serve} }))`);
}

function start(...flags: string[]): string {
  const env = { PATH: process.env["PATH"], HOME: file("home") };
  const words = [...flags, file("package/embedded-loader.js")];
  const { stdout, stderr } = spawnSync(process.execPath, words, { env, encoding: "utf8" });
  return (stdout + stderr).trim();
}

function untilBytecode(...flags: string[]): Promise<true> {
  return eventually(30_000, "no bytecode is stored", () => start(...flags).endsWith("bytecode") || undefined);
}

function bytecodeIn(folder: string): string[] {
  const names = readdirSync(file(folder), { recursive: true, encoding: "utf8" });
  return names.filter((name) => name.endsWith(".bytecode")).map((name) => join(file(folder), name));
}

/** The process that stores bytecode holds this lock. */
function awaitStoring(): void {
  spawnSync("flock", [file("package/embedded-bundle.js"), "true"]);
}

beforeEach(() => {
  directory = temporaryDirectory("bytecode");
  mkdirSync(file("home"));
  cpSync(join(REPOSITORY, "build/src/cli/embedded-loader.js"), file("package/embedded-loader.js"));
  writeBundle(1);
});

afterEach(() => {
  awaitStoring();
  directory.remove();
});

test("a read-only package keeps its bytecode in the user's cache, and the next release replaces it", async () => {
  writeFileSync(file("read-only.js"), READ_ONLY);
  const flags = ["--require", file("read-only.js")];
  for (const release of [1, 2]) {
    writeBundle(release);
    expect(start(...flags)).toBe(`${release} source`);
    await untilBytecode(...flags);
    awaitStoring();
  }
  expect([bytecodeIn("package").length, bytecodeIn("home/.cache/basalt").length]).toEqual([0, 1]);
});

test("bytecode with a flipped bit never runs, and is stored again", async () => {
  await untilBytecode();
  awaitStoring();
  const [path = ""] = bytecodeIn("package");
  const bytes = readFileSync(path);
  bytes[bytes.indexOf("serveProgram")]! ^= 1;
  writeFileSync(path, bytes);
  expect(start()).toBe("1 source");
  await untilBytecode();
  expect(bytecodeIn("home")).toEqual([]);
});
