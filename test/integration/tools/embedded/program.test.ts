// Real programs that load the package: their output, their signals and their leftovers.
import { spawn, spawnSync } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { eventually } from "../../../support/cluster/deadlines";
import { ENTRY, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";

const project = temporaryDirectory("program");
const temporary = join(project.path, "temporary files");
const programs: ChildProcessWithoutNullStreams[] = [];

beforeAll(() => {
  for (const name of ["node_modules/@basalt-db", "temporary files"])
    mkdirSync(join(project.path, name), { recursive: true });
  symlinkSync(REPOSITORY, join(project.path, "node_modules/@basalt-db/server"));
});
afterAll(() => {
  for (const program of programs) program.kill("SIGKILL");
  project.remove();
});

/** The program prints one line of JSON. It has a process group of its own, as it would in a terminal. */
async function run(type: "module" | "commonjs", source: string) {
  const child = spawn(process.execPath, [`--input-type=${type}`, "-e", source], {
    cwd: project.path,
    env: { ...process.env, TMPDIR: temporary, NODE_OPTIONS: "" },
    detached: true,
  });
  programs.push(child);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => {
      output += String(text);
    });
  }
  const ended = once(child, "close").then(([code]) => ({ code: code as number, output }));
  await Promise.race([once(child.stdout, "data"), ended]);
  if (!output.startsWith("[")) throw new Error(output);
  return { pid: child.pid!, ended, pids: JSON.parse(output) as number[] };
}

/** A zombie has no command line. */
function isAlive(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`).length > 0;
  } catch {
    return false;
  }
}

function untilNothingIsLeft(pids: readonly number[]): Promise<true> {
  return eventually(30_000, "a node or a folder is left", () =>
    pids.some(isAlive) || readdirSync(temporary).length > 0 ? undefined : true,
  );
}

test("a program that forgets stop() ends by itself, and Basalt prints nothing", async () => {
  const { pids, ended } = await run(
    "commonjs",
    `require("@basalt-db/server").start().then((db) => db.reset().then(() => console.log([db.pid])))`,
  );
  expect(await ended).toEqual({ code: 0, output: `[ ${pids[0]} ]\n` });
  await untilNothingIsLeft(pids);
});

function outputOf(...words: string[]): { stdout: string; stderr: string } {
  const env = { ...process.env, TMPDIR: temporary, NODE_OPTIONS: "" };
  return spawnSync(process.execPath, words, { cwd: project.path, env, encoding: "utf8" });
}

test("a report of coverage has the project's files, and none of the build", () => {
  const source = `require("node:test").test("price", async () => (await require("@basalt-db/server").start()).stop());`;
  writeFileSync(join(project.path, "price.test.js"), `${source}\nrequire("./price");`);
  writeFileSync(join(project.path, "price.js"), "exports.cents = 1;");
  const { stdout } = outputOf(
    "--test",
    "--test-reporter=tap",
    "--experimental-test-coverage",
    "price.test.js",
  );
  expect(stdout).toMatch(/# pass 1[^]*price\.js .*100/);
  expect(stdout).not.toMatch(/embedded-|node-process|embedded\.js/);
});

test.each([
  ["cjs", "main.cjs"],
  ["esm", "main.mjs"],
] as const)(
  "in a bundle of the format %s, a start says that the package must be external",
  (format, name) => {
    const contents = `import { start } from "@basalt-db/server"; start().catch((error) => console.log(error.code, error.message));`;
    const outfile = join(project.path, "dist", name);
    buildSync({
      stdin: { contents, resolveDir: project.path },
      bundle: true,
      platform: "node",
      format,
      outfile,
    });
    expect(outputOf(outfile).stdout).toMatch(/^BUNDLED .*--external:@basalt-db\/server/);
  },
);

test("a build reports its steps while it runs, to `log` or else on standard error", () => {
  const root = join(project.path, "source package");
  for (const name of ["src/tools/embedded/entry.js", "scripts/check-system.js"]) {
    mkdirSync(join(root, name, ".."), { recursive: true });
    copyFileSync(join(REPOSITORY, name), join(root, name));
  }
  // It ends only when its step has been reported.
  const script =
    "#!/bin/sh\necho 'setup: compiling' >&2\nuntil [ -e heard ]; do sleep 0.05; done\necho 'no compiler' >&2; exit 1";
  writeFileSync(join(root, "scripts/build-for-program"), script, { mode: 0o755 });
  const started = (options: string) =>
    outputOf(
      "-e",
      `require("./source package/src/tools/embedded/entry").start(${options}).catch((error) => console.log(error.code, error.message))`,
    );
  const logged = started(
    `{ log: (line) => (console.log(JSON.parse(line).msg), fs.writeFileSync("heard", "")) }`,
  );
  expect(logged.stdout).toMatch(/npx basalt build\nsetup: compiling\nBUILD_FAILED [^]*no compiler/);
  expect(started("").stderr).toMatch(/npx basalt build\nsetup: compiling\n$/);
  expect([logged.stderr, started(`{ logLevel: "silent" }`).stderr]).toEqual(["", ""]);
});

test("`basalt build` ends by itself", () => {
  expect(outputOf(ENTRY, "build")).toMatchObject({ status: 0, stdout: "Basalt is built.\n" });
});

test("Ctrl-C is the program's own affair, and the server still answers after it", async () => {
  const { pid, pids, ended } = await run(
    "module",
    `import { start } from "@basalt-db/server";
     const events = process.eventNames();
     const db = await start();
     if (String(process.eventNames()) !== String(events)) throw new Error(String(process.eventNames()));
     process.stdin.resume();
     process.on("SIGINT", () => db.reset().then(db.reset).then(db.stop).then(() => process.exit(7)));
     console.log([db.pid]);`,
  );
  process.kill(-pid, "SIGINT");
  expect(await ended).toEqual({ code: 7, output: `[ ${pids[0]} ]\n` });
});

test("after kill -9 of the program's group, no node stays, not even a paused one", async () => {
  const { pid, pids } = await run(
    "module",
    `import { startCluster } from "@basalt-db/server";
     const cluster = await startCluster({ nodes: 2 });
     await cluster.pause(1);
     process.stdin.resume();
     console.log(cluster.nodes.map(({ pid }) => pid));`,
  );
  expect(pids.filter(isAlive)).toHaveLength(2);
  process.kill(-pid, "SIGKILL");
  await untilNothingIsLeft(pids);
});

test("if the folder's keeper is killed too, the next start deletes that folder, but none that is in use", async () => {
  const source = `import { start } from "@basalt-db/server";
    const db = await start();
    process.stdin.resume();
    console.log([db.pid]);`;
  const killed = await run("module", source);
  const [abandoned] = readdirSync(temporary);
  const living = await run("module", source);
  const children = readFileSync(`/proc/${killed.pid}/task/${killed.pid}/children`, "utf8");
  for (const pid of [...children.trim().split(" ").map(Number), killed.pid]) process.kill(pid, "SIGKILL");
  await killed.ended;
  expect(readdirSync(temporary)).toHaveLength(2);
  await (
    await run("module", source.replace("process.stdin.resume()", "await db.stop()"))
  ).ended;
  expect(existsSync(join(temporary, abandoned!))).toBe(false);
  expect(readdirSync(temporary)).toHaveLength(1);
  process.kill(living.pid, "SIGKILL");
  await untilNothingIsLeft(living.pids);
});
