// Runs the whole bench in its tiny form, as CI does. This proves that the bench works. It says nothing about speed.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SavedReport } from "../../../bench/harness/index";
import type { Run } from "../../../bench/redis/runner";

const ENTRY = join(__dirname, "../../../bench/main.js");
const redisInstalled = spawnSync("redis-server", ["--version"]).status === 0;

let directory: string;
let dataDir: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-bench-smoke-"));
  dataDir = join(directory, "data");
  mkdirSync(dataDir);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function bench(...words: string[]) {
  return spawnSync(process.execPath, [ENTRY, ...words], { encoding: "utf8", timeout: 100_000 });
}

/** Runs the tiny form on the given servers, checks that it cleaned up, and returns its report. */
function tinyReport(servers: string): SavedReport {
  const out = join(directory, "reports");
  const { status, stdout, stderr } = bench("--tiny", "--server", servers, "--out", out, "--dir", dataDir);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  expect(readdirSync(dataDir)).toEqual([]);
  const names = readdirSync(out).sort();
  expect(names.map((name) => name.replace(/^\d{4}-\d\d-\d\d-[0-9a-z]+-/, ""))).toEqual([
    "tiny.json",
    "tiny.md",
  ]);
  const report = JSON.parse(readFileSync(join(out, names[0]!), "utf8")) as SavedReport;
  for (const block of report.text.split("\n\n")) expect(stdout).toContain(block);
  return report;
}

const runsOf = ({ samples }: SavedReport): Run[] => Object.values(samples).flat() as Run[];

/** Number of cases in the tiny plan whose data fit in memory. */
const MEMORY_CASES = 14;

function expectEveryCase(report: SavedReport, servers: readonly string[]): void {
  const inMemory = runsOf(report).filter((run) => run.case.data === undefined);
  expect(inMemory.map(({ server }) => server)).toEqual(
    Array.from({ length: MEMORY_CASES }, () => servers).flat(),
  );
  for (const run of runsOf(report)) expect(Math.min(run.speed, run.latency.count)).toBeGreaterThan(0);
  // The open loop has no ratio.
  expect(Object.keys(report.ratios)).toHaveLength((MEMORY_CASES - 1) * (servers.length - 1));
}

test("a load that removes elements ends before it runs out of them", () => {
  const load = ["--workload", "rpop,spop,zpopmin", "--pipeline", "4", "--keys", "1000", "--seconds", "20"];
  const { status, stderr } = bench("--tiny", "--server", "basalt", "--dir", dataDir, "--no-report", ...load);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});

test("the tiny bench measures redis-server alone, with and without its append-only file", () => {
  if (!redisInstalled) {
    console.warn("skipped: redis-server is not installed");
    return;
  }
  const report = tinyReport("redis,redis-memory");
  expectEveryCase(report, ["redis", "redis-memory"]);
  // Redis has no cache that its data could exceed.
  expect(runsOf(report)).toHaveLength(2 * MEMORY_CASES);
});

test("the tiny bench measures Basalt, and redis-server beside it if that is installed", () => {
  const servers = redisInstalled ? ["basalt", "redis"] : ["basalt"];
  const report = tinyReport("both");
  expectEveryCase(report, servers);
  const beyond = runsOf(report).filter((run) => run.case.data === "disk");
  expect(beyond.map((run) => [run.server, run.readBytes > 0])).toEqual([["basalt", true]]);
  const open = runsOf(report).find(({ openLoop }) => openLoop !== undefined);
  expect(open?.openLoop).toMatchObject({ rate: 500, unsent: 0 });
});

test("the short report shows its progress, prints one screen, and writes one page", () => {
  const out = join(directory, "reports");
  const { status, stdout, stderr } = bench("latency", "--seconds", "1", "--out", out, "--dir", dataDir);
  expect({ status, stderr }).toEqual({
    status: 0,
    stderr: expect.stringMatching(/^(\[[#.]+\] .*\n){6}$/) as unknown,
  });
  expect(stdout).toMatch(/three nodes[^]*BullMQ[^]*Time was short[^]*latency\.html\n$/);
  expect([readdirSync(out), readdirSync(dataDir)]).toEqual([["latency.html"], []]);
  expect(readFileSync(join(out, "latency.html"), "utf8")).toContain("src/protocols/redis/");
});

test("an interrupted bench stops its servers and removes their data", async () => {
  const server = redisInstalled ? "redis" : "basalt";
  const words = ["--tiny", "--seconds", "60", "--server", server, "--dir", dataDir];
  const child = spawn(process.execPath, [ENTRY, ...words], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  await once(child.stdout, "data");
  while (readdirSync(dataDir).length === 0) await new Promise((resolve) => setTimeout(resolve, 20));
  child.kill("SIGTERM");
  // A terminal and a parent may both send a signal.
  setTimeout(() => child.kill("SIGTERM"), 2);
  expect(await exited).toEqual([130, null]);
  expect(readdirSync(dataDir)).toEqual([]);
});

test("a failed part of the manual's figures does not lose the others", () => {
  const out = join(directory, "reports");
  const words = ["manual", "--tiny", "--only", "search,restart", "--out", out, "--dir", dataDir];
  // This Python lacks the peers of search.
  const env = { ...process.env, PYTHONHOME: directory };
  const { status, stdout } = spawnSync(process.execPath, [ENTRY, ...words], { encoding: "utf8", env });
  expect(stdout).toMatch(/\| search \| FAILED .*\n\| restart \| saved [^]*manual --only search\n$/);
  expect([status, readdirSync(dataDir)]).toEqual([1, []]);
  expect(readdirSync(out).sort()).toEqual([expect.stringMatching(/-features\.md$/), "peers.svg"]);
});

test("events happen, and each gets a row and a place in the chart", () => {
  const out = join(directory, "reports");
  const sizes = ["--scale", "0.01", "--warm-up-seconds", "0", "--quiet-seconds", "0.5"];
  const only = ["--only", "backup,move,index,expiry,restart"];
  const { status, stdout, stderr } = bench("events", ...only, ...sizes, "--out", out, "--dir", dataDir);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  expect(stdout.match(/^\| .* \| \*\*[\d.]+ ×\*\* \|/gm)).toHaveLength(5);
  const chart = readdirSync(out).find((name) => name.endsWith("-p99.svg"))!;
  expect(readFileSync(join(out, chart), "utf8")).toContain(">expiry<");
  expect(readdirSync(dataDir)).toEqual([]);
});

test("--help prints the usage, and an unknown option is refused", () => {
  const help = bench("--help");
  expect(help.status).toBe(0);
  expect(help.stdout).toContain("Usage: npm run bench");
  const refused = bench("--fast");
  expect(refused.status).toBe(2);
  expect(refused.stdout).toBe("");
  expect(refused.stderr).toContain("has no option --fast");
  expect(bench("nothing").stderr).toMatch(/There is no benchmark "nothing"[^]*\n {2}cluster /);
});
