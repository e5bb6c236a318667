// Runs the C++ tests (native/test/run) from a Jest test.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

const RUN = join(__dirname, "../../../../../native/test/run");

/** Throws unless the tests build, run and pass. */
export function runNativeTests(options: readonly string[], timeoutMs: number): void {
  const { status, stdout, stderr } = spawnSync(RUN, options, { encoding: "utf8", timeout: timeoutMs });
  if (status !== 0 || !/\b[1-9]\d* tests passed/.test(stdout)) {
    throw new Error(`native/test/run ended with ${status}\n${stdout.slice(-4000)}\n${stderr.slice(-4000)}`);
  }
}
