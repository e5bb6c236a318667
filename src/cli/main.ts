// The program's entry point, started by scripts/basalt. It connects the command line to the real process. The server
// is loaded only for `serve`, so that help and version appear at once.
import { closePortsAtEnd } from "../storage/addon/index";
import { RELEASE, VERSION, withoutLogins } from "../base/config/index";
import { createLogger, flushLogger } from "../base/observability/index";
import type { RunningServer } from "../server/process/index";
import { runCommandLine } from "./command-line";
import { lowerPriority } from "./priority";
import { hideSecrets, keepFilesPrivate, protectData } from "./privacy";
import { ExitCode, REAL_PROCESS, run, serve } from "./serve";

function untilSignalled(): AbortSignal {
  const signalled = new AbortController();
  for (const name of ["SIGTERM", "SIGINT"]) process.once(name, () => signalled.abort());
  return signalled.signal;
}

/** Returns the reason if the text is lost, for example on a full disk. */
function print(text: string): Error | undefined {
  process.stdout.write(text);
  // Writes are synchronous, but their event `error` may come after the exit.
  const error: NodeJS.ErrnoException | null = process.stdout.errored;
  return error === null || error.code === "EPIPE" || error.code === "ECONNRESET" ? undefined : error;
}

async function main(): Promise<number> {
  const hasSecrets = hideSecrets();
  const givenMask = keepFilesPrivate();
  const version = VERSION;
  // A backup often runs beside a node, whose clients come first.
  if (process.argv[2] === "backup") lowerPriority();
  let outputFailure = undefined as Error | undefined;
  const exitCode = await runCommandLine(process.argv.slice(2), {
    version: RELEASE,
    environment: process.env,
    isTerminal: process.stdout.isTTY,
    onInterrupt: (handler) => void process.once("SIGINT", handler),
    async readLine() {
      const { createInterface } = await import("node:readline");
      for await (const line of createInterface({ input: process.stdin })) return line;
      return undefined;
    },
    print(text) {
      outputFailure = print(text) ?? outputFailure;
    },
    complain: (sentence) => REAL_PROCESS.complain(sentence),
    async serve(config, standby) {
      const logger = createLogger(config.logLevel);
      if (hasSecrets && process.env["npm_lifecycle_event"] === "start") {
        logger.warn(
          "ps shows the secrets in npm's command line: use --requirepass-file and --cluster-secret-file",
        );
      }
      protectData(config.dataDir, givenMask, logger);
      const { startCores, loadStandby } = await import("../server/process/index.js");
      const startServer = async (): Promise<RunningServer> => {
        closePortsAtEnd();
        if (standby === undefined) return startCores(config, logger);
        return (await loadStandby())(config, standby, logger, untilSignalled());
      };
      const code = await serve({ config, startServer, logger, version, process: REAL_PROCESS });
      await flushLogger(logger);
      return code;
    },
    async route(config) {
      const logger = createLogger(config.logLevel);
      const { startRouter } = await import("../server/process/index.js");
      const start = () => startRouter(config, logger);
      const code = await run(start, { host: config.host }, { logger, version, process: REAL_PROCESS });
      await flushLogger(logger);
      return code;
    },
  });
  if (outputFailure === undefined) return exitCode;
  REAL_PROCESS.complain(`The output could not be written: ${outputFailure.message}.`);
  return exitCode || 1;
}

// The reader of our output may exit first, as in `basalt help | head -1`. That is not an error.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    REAL_PROCESS.complain(
      `Basalt stopped because of an unexpected error: ${withoutLogins(String(error), process.argv)}`,
    );
    process.exit(ExitCode.failed);
  },
);
