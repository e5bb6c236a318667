// Runs the smaller programs of bench/ in their shortest forms. This proves that they work and clean up. It says nothing
// about speed.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suites } from "../../../bench/micro/main";

const ENTRY = join(__dirname, "../../../bench/main.js");

let directory: string;
let dataDir: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-programs-"));
  dataDir = join(directory, "data");
  mkdirSync(dataDir);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function run(program: string, ...words: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY, program, ...words], {
    encoding: "utf8",
    timeout: 110_000,
  });
  return { status, stdout, stderr };
}

/** Runs a program that must succeed and leave its data directory empty. */
function runWell(program: string, ...words: string[]): string {
  const { status, stdout, stderr } = run(program, ...words);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  expect(readdirSync(dataDir)).toEqual([]);
  return stdout;
}

test("every suite of micro-benchmarks runs and reports its figures", () => {
  const file = join(directory, "micro.json");
  runWell("micro", "--tiny", "--json", file);
  const { figures } = JSON.parse(readFileSync(file, "utf8")) as {
    figures: { suite: string; medianNs: number }[];
  };
  expect(new Set(figures.map(({ suite }) => suite))).toEqual(new Set(suites.map(({ name }) => name)));
  for (const { medianNs } of figures) expect(medianNs).toBeGreaterThan(0);
});

test("micro-benchmarks can be chosen by suite and by task, and unknown names are refused", () => {
  expect(runWell("micro", "--tiny", "parser", "--task", "SET")).not.toContain("GET");
  expect(run("micro", "nothing")).toMatchObject({ status: 2, stdout: "" });
  expect(run("micro", "parser", "--task", "nothing").stderr).toContain("No task has");
});

test("the restart bench finds all keys after kill -9 under load", () => {
  const stdout = runWell(
    "restart",
    "--keys",
    "3000",
    "--rounds",
    "2",
    "--load-ms",
    "300",
    "--no-report",
    "--dir",
    dataDir,
  );
  expect(stdout).toContain("with 3000 keys of 64 B, killed 2 times");
  expect(stdout).toMatch(/\| until the value, ms \| [\d,.]+ \| .*, 2 runs \|/);
});

test("the shards bench judges each ratio, and counts the work of a request", () => {
  const stdout = runWell(
    "shards",
    "--repeat",
    "1",
    "--seconds",
    "0.2",
    "--warm-up-seconds",
    "0.1",
    "--keys",
    "1000",
    "--jobs",
    "1",
    "--loads",
    "set,script,queue,setP16Apart",
    "--no-report",
    "--dir",
    dataDir,
  );
  expect(stdout.match(/ (aim|floor|\*\*no\*\*) \|$/gm)).toHaveLength(4);
  const cells = /^\| SET, pipeline 16, leaders apart.*: measured \|(.*) \|$/m.exec(stdout)![1]!.split(" | ");
  expect(cells.at(-6)).toBe("3");
  for (const count of cells.slice(-5)) expect(Number.parseFloat(count)).toBeGreaterThan(0);
});

test("the cluster bench compares loads, and measures how long clients wait for a new leader", () => {
  const stdout = runWell(
    "cluster",
    "--repeat",
    "1",
    "--seconds",
    "0.1",
    "--keys",
    "1000",
    "--kills",
    "1",
    "--stops",
    "1",
    "--loads",
    "set,getFollower,get",
    "--no-report",
    "--dir",
    dataDir,
  );
  const rows = stdout.split("\n").filter((line) => / (aim|floor|\*\*no\*\*) \|$/.test(line));
  expect(rows.map((row) => row.split(" | ")[0])).toEqual([
    "| GET through a follower, against the leader",
    "| p99 of SET, 50 clients, ms",
    "| `kill -9` of the leader to the next write, ms",
    "| the same, worst",
    "| gap for writers at a clean stop of the leader, ms",
    "| the same, worst",
  ]);
});

test("the churn bench has a row for each minute", () => {
  const words = "--minutes 2 --minute-seconds 1 --pages 100 --page-bytes 512 --no-report".split(" ");
  const stdout = runWell("churn", ...words, "--dir", dataDir);
  expect(stdout.match(/^\| [12]( \| [\d,.]+){10} \|$/gm)).toHaveLength(2);
});

test("the forwarding bench compares the CPU time of three loads with another checkout's", () => {
  const words = "--pairs 1 --seconds 0.1 --no-report".split(" ");
  const stdout = runWell("forwarding", ...words, "--base-dir", join(ENTRY, "../../.."), "--dir", dataDir);
  expect(stdout.match(/^\| SET.* × \| \*\*[\d.]+ ×\*\*/gm)).toHaveLength(3);
});

test("the soak drives all protocols, moves keys, and writes a report with six charts", () => {
  const out = join(directory, "reports");
  const { status, stderr } = run(
    "soak",
    "--minutes",
    "0.1",
    "--keys",
    "500",
    "--rate",
    "1000",
    "--clients",
    "8",
    "--api-rate",
    "50",
    "--move-seconds",
    "1",
    "--out",
    out,
    "--dir",
    dataDir,
  );
  // A figure may well grow within six seconds, so both verdicts are fine. An error is not.
  expect([0, 1]).toContain(status);
  expect(stderr).toBe("");
  expect(readdirSync(dataDir)).toEqual([]);
  const files = readdirSync(out);
  expect(files.filter((name) => name.endsWith(".svg"))).toHaveLength(6);
  const page = readFileSync(join(out, files.find((name) => name.endsWith(".md")) ?? ""), "utf8");
  expect(page).not.toMatch(/[1-9]\d* requests or moves have failed/);
  expect(page).toMatch(/between the shards [1-9]\d* times/);
  for (const protocol of ["Redis", "DynamoDB", "gRPC", "HTTP"])
    expect(page).toMatch(new RegExp(`\\| ${protocol} \\| [1-9][\\d,]+ \\|`));
  for (const file of files.filter((name) => name.endsWith(".svg"))) {
    expect(page).toContain(`](${file})`);
    expect(readFileSync(join(out, file), "utf8")).not.toContain("NaN");
  }
});

test("the flame program writes an HTML page with 0x", () => {
  const stdout = runWell(
    "flame",
    "--seconds",
    "0.5",
    "--warm-up-seconds",
    "0",
    "--keys",
    "500",
    "--out",
    directory,
    "--dir",
    dataDir,
  );
  const page = /flame graph: (.*\.html)/.exec(stdout)?.[1] ?? "";
  expect(readFileSync(page, "utf8")).toContain("<html");
});

test("a missing perf is refused with a sentence", () => {
  const { status, stderr } = spawnSync(process.execPath, [ENTRY, "flame", "--tool", "perf"], {
    encoding: "utf8",
    env: { ...process.env, PATH: directory },
  });
  expect(status).toBe(1);
  expect(stderr).toContain("perf is not installed: install it");
});

test("the bench of ordered keys finds the keys that it has written", () => {
  const words = "--keys 200 --repeat 1 --seconds 0.1 --loads getFollower,scanMany,scanOne --no-report".split(
    " ",
  );
  expect(runWell("ordered", ...words, "--dir", dataDir)).toMatch(/a scan: 10,000 versions.* \*\*[\d.]+ ×/);
});
