// How `npm run test:long` chooses its parts, and keeps its report.
import { allParts, partsNamed, purposeOf } from "../../../scripts/long-tests/parts";
import { lastDuration, lastPassingCommit, withResult } from "../../../scripts/long-tests/report";

const PARTS = ["cluster-sim", "cluster/join", "cluster/upgrade", "sim"];

test.each([
  ["sim", ["sim"]],
  ["long/sim.test", ["sim"]],
  ["cluster", ["cluster/join", "cluster/upgrade"]],
  ["upgr", ["cluster/upgrade"]],
  ["nothing", []],
])("the name %s chooses %j", (name, chosen) => {
  expect(partsNamed(name, PARTS)).toEqual(chosen);
});

test("every part says what it proves", () => {
  expect(allParts()).toContain("cluster/upgrade");
  expect(allParts().filter((part) => !/\w.*\.$/.test(purposeOf(part)))).toEqual([]);
});

test("a run replaces only the section of its part", () => {
  const result = { part: "sim", passed: 2, failed: 0, skipped: 0, seconds: 600, lines: "seed 7\n" };
  let report = withResult("", result, "First run.", PARTS);
  report = withResult(
    report,
    { ...result, part: "cluster/join", seconds: 5, lines: "" },
    "Second run.",
    PARTS,
  );
  expect([lastDuration(report, "sim"), lastDuration(report, "cluster-sim")]).toEqual(["10 min", undefined]);
  expect(report).toContain("seed 7");
  report = withResult(report, { ...result, failed: 1, seconds: 9, lines: "" }, "Third run.", PARTS);
  expect(report.split("## ").slice(1)).toEqual([
    "cluster-sim\n\nNo run is recorded.\n\n",
    "cluster/join\n\n5 s: 2 passed, 0 failed. Second run.\n\n",
    "cluster/upgrade\n\nNo run is recorded.\n\n",
    "sim\n\n9 s: 2 passed, 1 failed. Third run.\n",
  ]);
});

test("failures keep the commit on which a part last passed", () => {
  let report = "";
  const after = (failed: number, commit: string) => {
    const result = { part: "sim", passed: 2, failed, skipped: 0, seconds: 1, lines: "" };
    report = withResult(report, result, `Today, commit ${commit}, Node 20.`, PARTS);
    return lastPassingCommit(report, "sim");
  };
  expect([after(1, "a1"), after(0, "b2"), after(10, "c3"), after(1, "d4"), after(0, "e5+")]).toEqual([
    undefined,
    "b2",
    "b2",
    "b2",
    "e5+",
  ]);
});
