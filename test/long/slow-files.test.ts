// Runs the slow files for which CI has no time (test/slow-files.txt).
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { linesFileName } from "../../scripts/test-reporter/report-line";
import { REPOSITORY } from "../integration/support/basalt-process";

test("the slow files that CI leaves out pass", async () => {
  // Their count of tests must not be taken for that of this part, so all output goes to standard error.
  const run = spawn(join(REPOSITORY, "scripts", "test"), ["--slow-long"], {
    env: { ...process.env, [linesFileName]: "" },
    stdio: ["ignore", process.stderr.fd, "inherit"],
  });
  expect(await once(run, "exit")).toEqual([0, null]);
});
