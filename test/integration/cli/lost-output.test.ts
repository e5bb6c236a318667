// Commands whose output cannot be written.
import { spawnSync } from "node:child_process";
import { ENTRY } from "../../support/processes/basalt-process";

test.each([
  ["completion bash >/dev/full", 1, /^The output could not be written: ENOSPC.*\n$/],
  ["completion bash | true", 0, /^$/],
  ["build >&2", 0, /^Basalt is built\.\n$/],
])("basalt %s ends with %i", (line, code, complaint) => {
  const { status, stderr } = spawnSync(
    "bash",
    ["-o", "pipefail", "-c", `"$0" "$1" ${line}`, process.execPath, ENTRY],
    { encoding: "utf8" },
  );
  expect([status, stderr]).toEqual([code, expect.stringMatching(complaint)]);
});
