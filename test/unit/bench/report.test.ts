// Tests turns, the tables of reports, and their files.
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waits } from "../../../bench/cluster/targets";
import { readEnvironment } from "../../../bench/harness/environment";
import { Report, against, inTurns, replaceReport, table } from "../../../bench/harness/index";
import type { Sample } from "../../../bench/harness/index";
import { figureTable, loadTable, ratioTable } from "../../../bench/harness/tables";
import { reportRuns } from "../../../bench/redis/report";
import type { Run } from "../../../bench/redis/runner";
import { casesOf } from "../../../bench/redis/plan";
import { optionsOf } from "./redis-options";

const environment = {
  startedAt: "2026-11-21T08:00:00.000Z",
  commit: "9a3b095",
  modified: true,
  command: "npm run bench -- soak",
  machine: "2 × Some CPU",
};
const runs = (cost: number, ...speeds: number[]): Sample[] => speeds.map((speed) => ({ speed, cost }));
const results = new Map([
  ["one", runs(300, 80_000, 30_000, 70_000)],
  ["other", runs(100, 100_000, 50_000, 50_000)],
]);

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-report-"));
  jest.spyOn(process.stdout, "write").mockReturnValue(true);
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(directory, { recursive: true, force: true });
});

test("every second repetition has the opposite order, and none begins after the time limit", async () => {
  let count = 0;
  const next = async (): Promise<number> => count++;
  expect(Object.fromEntries(await inTurns(["a", "b"], 3, next))).toEqual({ a: [0, 3, 4], b: [1, 2, 5] });
  expect(Object.fromEntries(await inTurns(["a", "b"], 3, next, 0))).toEqual({ a: [6], b: [7] });
});

test("a table rounds its figures, and leaves out empty columns", () => {
  const rows = [
    ["x", 1234.5, undefined],
    ["y", 0.12345, NaN],
  ];
  expect(table(["a", "b", "c"], rows)).toBe("| a | b |\n| --- | ---: |\n| x | 1,235 |\n| y | 0.123 |");
  expect(table(["a"], [])).toBe("");
});

test("a ratio is the median of the pairs, and only measured comparisons have a row", () => {
  // The pairs give 0.8, 0.6 and 1.4. The ratio of the two medians would be 1.4.
  const text = ratioTable([against("both", ["one", "other"]), against("absent", ["one", "third"])], results);
  expect(text.split("\n").slice(2)).toEqual(["| both | **0.80 × (0.60–1.40)** | 3.00 × (3.00–3.00) |"]);
  expect(loadTable(results, String, {})).toContain("| one | 70,000 | 30,000–80,000 | 3 | 300 |");
});

test.each([
  ["speed", 0.5, 0.8, "aim"],
  ["speed", 0.5, 1, "floor"],
  ["speed", 0.9, undefined, "**no**"],
  ["cost", 4, 3, "aim"],
  ["cost", 4, undefined, "floor"],
  ["cost", 2.5, 1.5, "**no**"],
] as const)("a ratio of %s with the floor %s and the aim %s reaches: %s", (judged, floor, aim, verdict) => {
  const text = ratioTable([against("both", ["one", "other"], floor, aim, judged)], results);
  expect(text.split(" | ").at(-1)).toBe(`${verdict} |`);
});

test("of the waits for a new leader, both the median and the worst are judged", () => {
  expect(
    figureTable(waits([], [900, 950, 2600], []))
      .split("\n")
      .slice(2),
  ).toEqual([
    "| `kill -9` of the leader to the next write, ms | 950 | 900–2,600, 3 runs | 1,500 | 1,000 | aim |",
    "| the same, worst | 2,600 | – | 2,500 | 2,000 | **no** |",
  ]);
});

test("the report against Redis warns of disturbances, and has no ratios for open loops", () => {
  const latency = { count: 1, meanUs: 1, maxUs: 1, percentilesUs: { 99: 600 } };
  const figures = {
    operations: 10,
    elapsedUs: 1,
    sentBytes: 0,
    receivedBytes: 0,
    generatorCost: 1,
    readBytes: 0,
  };
  const all = casesOf(optionsOf("--workload=set", "--pipeline=1", "--rate=0,1000")).flatMap((each) =>
    (["basalt", "redis"] as const).map((server): Run => ({
      ...figures,
      ...(each.rate && { openLoop: { rate: each.rate, unsent: 0, lateness: latency } }),
      case: each,
      server,
      latency,
      speed: server === "basalt" ? 50 : 100,
      isQuiet: server === "redis",
      otherCores: 0.4,
      writtenBytes: 1280,
    })),
  );
  const report = new Report("bench", "Redis", environment);
  reportRuns(report, all, ["basalt", "redis"]);
  const page = readFileSync(report.write(directory), "utf8");
  expect(page).toContain("> In 2 of 4 runs the server was still busy");
  expect(page).toContain("up to 0.40 cores");
  expect(page.match(/^.*basalt \/ redis.*$/gm)).toEqual([
    "| SET, pipeline 1, 50 clients, 64 B: basalt / redis | **0.50 ×** |",
  ]);
  expect(page).toMatch(/1000\/s: basalt .* 0\.6 \|\n/);
  expect(page).toContain("| SET, pipeline 1, 50 clients, 64 B: basalt | 2 |");
});

test("a report has its machine and command, its charts, and every run as JSON", () => {
  const report = new Report("soak", "A soak", environment);
  report.compare([against("both", ["one", "other"])], results);
  report.chart("load", "<svg/>");
  report.finish("ext4");
  const page = readFileSync(report.write(directory), "utf8");
  const stem = "2026-11-21-9a3b095-soak";
  expect(readdirSync(directory).sort()).toEqual([`${stem}-load.svg`, `${stem}.json`, `${stem}.md`]);
  expect(page).toMatch(
    /^# A soak, 2026-11-21\n[^]*soak-load\.svg[^]*Some CPU.*uncommitted[^]*bench -- soak\n```\n$/,
  );
  const saved: unknown = JSON.parse(readFileSync(join(directory, `${stem}.json`), "utf8"));
  expect(saved).toMatchObject({ ratios: { both: 0.8 }, samples: Object.fromEntries(results) });
});

test("a report replaces the last one of its name, keeps other pages, and is listed in the README", () => {
  const kept = ["2026-11-20-1234567-long-soak.md", "2026-11-20-1234567-soak-two.md", "soak.md"];
  for (const file of [...kept, "2026-11-20-1234567-soak.md", "2026-11-20-1234567-soak-load.svg"])
    writeFileSync(join(directory, file), "");
  const readme = join(directory, "README.md");
  writeFileSync(
    readme,
    "# Reports\n<!-- reports: written by npm run bench -->\nold\n<!-- end of reports -->\nThe rest.\n",
  );
  replaceReport(directory, environment, "soak", "A soak", "page");
  expect(readdirSync(directory).sort()).toEqual([...kept, "README.md", "2026-11-21-9a3b095-soak.md"].sort());
  const text = readFileSync(readme, "utf8");
  expect(text).toMatch(
    /^# Reports\n[^]*\| \[soak\]\(2026-11-21-9a3b095-soak.md\) \| 2026-11-21 \| 9a3b095 \|[^]*\nThe rest.\n$/,
  );
  expect(text).not.toContain("old");
});

test("the command of a report is quoted for a shell, and has no paths of this machine", () => {
  const words = ["--dir", "/here", "--only", "it's", "--out=/there", "--tiny"];
  expect(readEnvironment(directory, "bench", words).command).toBe(`bench --only 'it'\\''s' --tiny`);
});
