// The entry point of a server whose disk can fail. It runs the usual command line with the test build of the addon.
//
// BASALT_TEST_FAULTS (JSON) controls the file system. `seed` and `powerLossAtOperation` apply from the start.
// `runningFaults` (see RunningFaults) and `reclaimEveryMs` apply when a SIGUSR2 arrives. SIGPWR cuts the power.
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { runCommandLine, serve } from "../../../src/cli/index";
import { createLogger } from "../../../src/base/observability/index";
import { startServer } from "../../../src/server/process/index";
import { NativeStorage } from "../../../src/storage/engine/native/native-storage";
import type { RunningFaults, TestFaults } from "../../../src/storage/addon/index";

interface Steering extends TestFaults {
  readonly runningFaults?: RunningFaults;
  /** Shortens the ticks of the reclaimer, so that a test need not wait half a minute until the node counts as calm. */
  readonly reclaimEveryMs?: number;
}

const ADDON = join(__dirname, "..", "..", "..", "..", "native", "build", "Release", "basalt_test.node");
const { runningFaults, reclaimEveryMs, ...testFaults } = JSON.parse(
  process.env["BASALT_TEST_FAULTS"] ?? "{}",
) as Steering;

void runCommandLine(process.argv.slice(2), {
  version: "test",
  environment: process.env,
  print: (text) => process.stdout.write(text),
  complain: (sentence) => process.stderr.write(`${sentence}\n`),
  route: () => Promise.reject(new Error("this program only serves")),
  serve: (config) =>
    serve({
      config,
      logger: createLogger(config.logLevel),
      version: "test",
      startServer: (given, logger) =>
        startServer(given, logger, (options) => {
          const storage = new NativeStorage({ ...options, addonPath: ADDON, testFaults });
          process.on("SIGUSR2", () => {
            storage.setFaults(runningFaults ?? {});
            if (reclaimEveryMs !== undefined)
              setInterval(() => storage.reclaimDeletions(2 ** 31), reclaimEveryMs);
          });
          process.on("SIGPWR", () => storage.cutPower());
          return storage;
        }),
      process: {
        on: (event: string, handler: (error: unknown) => void) => process.on(event, handler),
        exit: (code) => process.exit(code),
        complain: (sentence) => process.stderr.write(`${sentence}\n`),
        monotonicMs: () => performance.now(),
      },
    }),
}).then((code) => process.exit(code));
