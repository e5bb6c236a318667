// redis-cli in all of its modes, and redis-benchmark with its default tests.
import { execFile, spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

const run = promisify(execFile);
const isInstalled = spawnSync("redis-cli", ["--version"]).status === 0;
const directory = temporaryDirectory("tools");
let server: ApplicationServer;

beforeAll(async () => {
  if (!isInstalled) process.stdout.write("skipped: redis-tools are not installed\n");
  server = await startApplicationServer();
});

afterAll(async () => {
  await server.stop();
  directory.remove();
});

const whenInstalled = isInstalled ? test : test.skip;

async function cli(...words: string[]): Promise<string> {
  return (await run("redis-cli", ["-p", String(server.port), ...words])).stdout.trim();
}

/** Runs redis-cli with this input until its output matches, then ends it. Resolves with the output. */
function cliUntil(expected: RegExp, words: readonly string[], input = ""): Promise<string> {
  const child = spawn("stdbuf", ["-oL", "redis-cli", "-p", String(server.port), ...words]);
  return new Promise((resolve, reject) => {
    let output = "";
    const collect = (text: string): void => {
      output += text;
      if (!expected.test(output)) return;
      child.kill();
      resolve(output);
    };
    child.stdout.setEncoding("utf8").on("data", collect);
    child.stderr.setEncoding("utf8").on("data", collect);
    child.once("close", () => reject(new Error(`redis-cli ${words.join(" ")} has ended:\n${output}`)));
    child.stdin.end(input);
  });
}

whenInstalled("redis-cli looks at all keys", async () => {
  const fill =
    "for i = 1, 50 do redis.call('SET', 'text:' .. i, i) redis.call('RPUSH', 'list', i) redis.call('XADD', 'log', '*', 'a', i) end";
  await cli("EVAL", fill, "0");
  expect((await cli("--scan", "--pattern", "text:1*")).split("\n")).toHaveLength(11);
  const big = await cli("--bigkeys");
  expect(big).toContain(`Biggest   list found '"list"' has 50 items`);
  expect(big).toContain(`Biggest stream found '"log"' has 50 entries`);
  expect(await cli("--memkeys")).toMatch(/Biggest stream found '"log"' has \d+ bytes/);
  // Basalt evicts nothing. So it does not know how often keys are used, like a Redis server with its default policy.
  await expect(cli("--hotkeys")).rejects.toMatchObject({
    stderr: expect.stringContaining("access frequency not tracked") as string,
  });
});

whenInstalled("redis-cli loads commands and saves a dump file", async () => {
  const commands = Array.from({ length: 1000 }, (_, at) => `SET piped:${at} ${at}\r\n`).join("");
  expect(await cliUntil(/replies: /, ["--pipe"], commands)).toContain("errors: 0, replies: 1000");
  const file = join(directory.path, "dump.rdb");
  await cli("--rdb", file);
  const check = await run("redis-check-rdb", [file]);
  expect(check.stdout).toContain("RDB looks OK!");

  const library = "#!lua name=tools\nredis.register_function('one', function() return 1 end)";
  expect(await cli("FUNCTION", "LOAD", library)).toBe("tools");
  await cli("--functions-rdb", file);
  const functions = readFileSync(file, "latin1");
  expect(functions).toContain("name=tools");
  expect(functions).not.toContain("piped");
});

whenInstalled("redis-cli measures and watches", async () => {
  await cliUntil(/^\d+ +[\d.]+M/m, ["--stat", "-i", "0.1"]);
  await cliUntil(/^\d+ \d+ [\d.]+ \d+$/m, ["--latency-history", "-i", "0.1"]);
  let isSeen = false;
  const watched = cliUntil(/"GET" "watched"/, ["MONITOR"]).finally(() => {
    isSeen = true;
  });
  while (!isSeen) await cli("GET", "watched");
  await watched;
});

whenInstalled("redis-benchmark runs its default tests", async () => {
  const { stdout, stderr } = await run("redis-benchmark", ["-p", String(server.port), "-n", "500", "-q"]);
  expect(stderr + stdout).not.toMatch(/error|warning/i);
  const tests = [...stdout.matchAll(/([A-Z][A-Z_0-9]+)[^\r\n]*: [\d.]+ requests per second/g)];
  expect(new Set(tests.map(([, name]) => name)).size).toBeGreaterThanOrEqual(16);
});
