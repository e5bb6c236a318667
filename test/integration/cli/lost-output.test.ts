// Commands whose output cannot be written, or that fail unexpectedly.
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

test("an unexpected error ends a command with one sentence, which has no password", () => {
  const url = "redis://ada:sesame@127.0.0.1:1";
  const script = `process.umask = () => { throw new RangeError("${url}"); }; require(process.argv[1]);`;
  const { status, stderr } = spawnSync(process.execPath, ["-e", script, ENTRY, "help", url], {
    encoding: "utf8",
  });
  expect([status, stderr]).toEqual([
    70,
    expect.stringMatching(/^Basalt stopped because of an unexpected error: RangeError: redis:.*\n$/),
  ]);
  expect(stderr).not.toContain("sesame");
});
