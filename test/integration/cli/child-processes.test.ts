// A child process that cannot start for lack of file descriptors has no pipes. Each of its parents must name the cause.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

/** Runs `work` in a process that has no descriptor left while it starts its child number `starved`. Returns the output. */
function outputOf(work: string, starved: number): string {
  const directory = temporaryDirectory("children");
  const script = `
    const { closeSync, openSync } = require("node:fs");
    const { prototype } = require("node:child_process").ChildProcess;
    const { spawn } = prototype;
    let children = 0;
    prototype.spawn = function (options) {
      const files = [];
      if (++children === ${starved}) assert.throws(() => { for (;;) files.push(openSync("/dev/null")); });
      spawn.call(this, options);
      for (const file of files) closeSync(file);
    };
    const load = (file) => require(path.join(${JSON.stringify(join(REPOSITORY, "build/src"))}, file));
    const report = ({ code, message }) => { console.log(code, message); process.exitCode = 1; };
    const basalt = (line) => { process.argv.push("basalt", ...line.split(" ")); load("cli/main"); };
    ${work}`;
  const { status, stdout, stderr } = spawnSync(
    "prlimit",
    ["--nofile=1000", process.execPath, "-e", `{ process.execArgv = []; ${script} }`],
    {
      cwd: directory.path,
      encoding: "utf8",
      timeout: 30_000,
    },
  );
  directory.remove();
  return `${status}: ${stdout}${stderr}`;
}

const START = 'load("tools/embedded/index").start().catch(report)';
const SERVE =
  'basalt("serve --cores 2 --memory 256MiB --redis-port 0 --router-metrics-port off --data-dir data")';
const CLOSED = ["kv", "dynamodb", "router", "manager", "manager-metrics"]
  .map((name) => `--${name}-port=off`)
  .join(" ");
const CLUSTER = `basalt("cluster --nodes 1 --redis-port 1 --grpc-port 2 --memory 1GiB --data-dir data ${CLOSED}")`;

test.each([
  ["the first core", SERVE, 1, /^1: .*Core 1: spawn \S+ EMFILE/s],
  ["the second core", SERVE, 2, /^1: .*Core 2: spawn \S+ EMFILE/s],
  ["the keeper of a temporary folder", START, 1, /^1: NO_FOLDER .* EMFILE/],
  ["an embedded node", START, 2, /^1: CRASHED .* EMFILE/],
  ["a node of a local cluster", CLUSTER, 1, /^1: .*Node 1 cannot start: spawn \S+ EMFILE/s],
  [
    "a program that unpacks",
    'load("tools/key-transfer/files/unpacking").through("tar", ["-t"], stream.Readable.from([]), "a.tar").next().catch(report)',
    1,
    /^1: BAD_OPTION a.tar needs the program tar, .* EMFILE/,
  ],
])("no file descriptor is left for %s", (_, work, starved, expected) => {
  const output = outputOf(work, starved);
  expect(output).toMatch(expected);
  expect(output).not.toContain("TypeError");
});

test("a node of a local cluster goes on if its log cannot be opened", () => {
  // The node prints more than a pipe holds.
  const work = `
    fs.mkdirSync("data/n1.log", { recursive: true });
    process.execArgv = ["-e", "console.log('line'.repeat(500000))"];
    ${CLUSTER}`;
  expect(outputOf(work, 0)).toMatch(
    /^0: .*Node 1 has ended \(code 0\).*The log of node 1 cannot be written: EISDIR/s,
  );
});

test("an embedded node that the kernel refuses at once fails with the kernel's reason", () => {
  expect(outputOf(`process.env.LONG = "x".repeat(2 ** 22); ${START}`, 0)).toBe("1: E2BIG spawn E2BIG\n");
});
