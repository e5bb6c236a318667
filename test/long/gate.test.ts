// Tests the speed gate itself, end to end. The gate must fail if the server is made 30 % slower from outside, and must
// hold without that. The base of the comparison is this very build. The test measures speed, so nothing else may run
// beside it. It must also fail by the latency budgets of CI if one protocol is slowed, or the network of a cluster.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PATH_NAMES } from "../../bench/gate/paths";

const ROOT = join(__dirname, "../../..");
const ENTRY = join(ROOT, "build/bench/main.js");
const SLOW_DOWN = join(__dirname, "slow-down.js");
const SLOW_PATH = join(__dirname, "slow-path.js");

const limits = { clients: 20, valueBytes: 64, throughputRatioMin: 0.5, cpuRatioMax: 1.15 };
const budgets = {
  forms: {
    base: {
      pairs: 7,
      secondPairs: 7,
      mostPairs: 15,
      seconds: 0.3,
      warmUpSeconds: 0.7,
      keys: 2000,
      loads: {
        get16: { workload: "get", pipeline: 16, ...limits },
        set16: { workload: "set", pipeline: 16, ...limits },
      },
    },
  },
};

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-gate-test-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

interface Verdict {
  readonly limit: { readonly figure: string };
  readonly first: readonly number[];
  readonly second?: readonly number[];
}

function gate(...words: string[]) {
  const file = join(directory, "budgets.json");
  writeFileSync(file, JSON.stringify(budgets));
  return run(["--base-dir", ROOT, "--budgets", file, ...words]);
}

function run(words: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const json = join(directory, "verdicts.json");
  const data = mkdtempSync(join(directory, "data-"));
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [ENTRY, "gate", "--dir", data, "--json", json, ...words],
    {
      encoding: "utf8",
      timeout: 110_000,
      env: { ...process.env, ...environment },
    },
  );
  expect(stderr).toBe("");
  expect(readdirSync(data)).toEqual([]);
  const { runs } = JSON.parse(readFileSync(json, "utf8")) as { runs: { verdicts: Verdict[] }[] };
  return { status, stdout, verdicts: runs.flatMap(({ verdicts }) => verdicts) };
}

test("a slow-down of 30 % fails the gate by CPU per operation, after a second measurement", () => {
  const { status, stdout, verdicts } = gate("--require", SLOW_DOWN);
  expect(stdout).toContain("with fresh servers");
  expect(stdout).toMatch(/The gate fails, missed twice: .*CPU per operation, ratio/);
  expect(status).toBe(1);
  const cpu = verdicts.filter(({ limit, second }) => limit.figure === "cpuRatio" && second !== undefined);
  expect(cpu.length).toBeGreaterThan(0);
  for (const { first, second } of cpu) {
    expect(first).toHaveLength(7);
    expect(second?.length).toBeGreaterThanOrEqual(7);
  }
});

test("the same tree without the slow-down passes the gate", () => {
  const { status, stdout, verdicts } = gate("--pairs", "5");
  expect(stdout).toContain("The gate holds: 4 figures within their limits.");
  expect(status).toBe(0);
  expect(verdicts.map(({ limit }) => limit.figure).sort()).toEqual([
    "cpuRatio",
    "cpuRatio",
    "throughputRatio",
    "throughputRatio",
  ]);
});

test.each(["redis", "dynamodb", "grpc", "http", "cluster"])(
  "a millisecond more on the path of %s misses CI's latency budgets for its reads and its writes",
  (path) => {
    const loads = `${path}-read,${path}-write`;
    const { status, stdout } = run(["--ci", "--load", loads, "--require", SLOW_PATH], { SLOW_PATH: path });
    expect(stdout).toMatch(
      new RegExp(`missed twice: .*${path}-read: median latency.*${path}-write: median latency`),
    );
    expect(status).toBe(1);
  },
);

test("without a slow-down, all paths are within CI's latency budgets", () => {
  const { status, stdout } = run(["--ci", "--load", PATH_NAMES.join(",")]);
  expect(stdout).toContain("The gate holds: 20 figures within their limits.");
  expect(status).toBe(0);
});
