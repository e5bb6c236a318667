// Git keeps earlier reports, so the folder holds only those behind the manual.
import { join } from "node:path";
import { ROOT, datedReports } from "../../../bench/harness/index";

test("perf-reports/ has at most eight dated reports", () => {
  const files = datedReports(join(ROOT, "perf-reports")).map(({ file }) => file);
  expect(files.length).toBeGreaterThan(0);
  expect(files.slice(8)).toEqual([]);
});
