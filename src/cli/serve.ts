// Runs `serve`: starts the server, waits for a reason to stop, and stops it.
//
// The exit codes are part of the command's interface; docs/configuration.md lists them. Unless the exit is clean, one line on
// standard error says why. Stack traces go to the log only.
import { setTimeout as sleep } from "node:timers/promises";
import { closePorts } from "../storage/addon/index";
import { BasaltError, errorText } from "../base/primitives/index";
import { DEFAULT_GRPC_PORT, startWarnings } from "../base/config/index";
import type { ServerConfig } from "../base/config/index";
import type { Logger } from "../base/observability/index";
import { runningBasaltOn } from "../protocols/listeners/index";
import type { RunningServer } from "../server/process/index";

export const ExitCode = { stopped: 0, cannotStart: 1, failed: 70, interrupted: 130 } as const;

/**
 * Under `npm start`, Ctrl-C arrives twice: the terminal signals the whole process group, and npm forwards its own
 * signal. So a second signal within this time is ignored.
 */
const SIGNAL_ECHO_MS = 500;

/** The parts of the Node process that `serve` uses. Tests replace them. */
export interface ProcessPort {
  on(event: "SIGTERM" | "SIGINT", handler: () => void): unknown;
  on(event: "uncaughtException", handler: (error: unknown) => void): unknown;
  /** Ends the process at once. */
  exit(code: number): void;
  /** Writes one line to standard error. For a server, it is the last one. */
  complain(sentence: string): void;
  monotonicMs(): number;
}

export const REAL_PROCESS: ProcessPort = {
  on: (event: string, handler: (error: unknown) => void) => process.on(event, handler),
  exit: (code) => process.exit(code),
  complain(sentence) {
    // Standard error may be a file on the disk that has frozen.
    closePorts();
    process.stderr.write(`${sentence}\n`);
  },
  monotonicMs: () => performance.now(),
};

interface RunOptions {
  readonly logger: Logger;
  readonly version: string;
  readonly process: ProcessPort;
}

export interface ServeOptions extends RunOptions {
  readonly config: ServerConfig;
  /** Rejects with a BasaltError if the server cannot start. Its message is a sentence for people. */
  readonly startServer: (config: ServerConfig, logger: Logger) => Promise<RunningServer>;
}

/** Runs a server until it stops and returns the exit code. */
export function serve(options: ServeOptions): Promise<number> {
  const { config, logger } = options;
  for (const warning of startWarnings(config)) logger.warn(warning);
  const start = (): Promise<RunningServer> =>
    options.startServer(config, logger).catch((error: unknown) => {
      throw withRunningBasalt(error, config);
    });
  return run(start, { host: config.host, node: config.nodeId }, options);
}

/** These come from a port or a data directory that is taken. A core reports its own errors as CORE_FAILED. */
const CONFLICTS = ["LISTEN_FAILED", "PORT_UNAVAILABLE", "GRPC_PORT_UNAVAILABLE", "CORE_FAILED", "DIR_IN_USE"];

function withRunningBasalt(error: unknown, config: ServerConfig): unknown {
  if (!(error instanceof BasaltError) || !CONFLICTS.includes(error.code)) return error;
  const given = Object.entries(config).flatMap(([key, port]) => (key.endsWith("Port") ? [port] : []));
  const asMember = Number(config.cluster?.get(config.nodeId)?.split(":").at(-1) ?? DEFAULT_GRPC_PORT);
  const running = runningBasaltOn(
    config.host,
    error.code === "GRPC_PORT_UNAVAILABLE" ? [...given, config.grpcPort ?? asMember] : given,
  );
  return running === undefined ? error : new BasaltError(error.code, `${sentenceOf(error)} ${running}`);
}

/** The same for any process with ports. `details` go into the line that says "ready". */
export async function run(
  start: () => Promise<RunningServer>,
  details: object,
  options: RunOptions,
): Promise<number> {
  const { logger, process } = options;
  process.on("uncaughtException", (error) => {
    // A call that comes after a failure of the disk must not hide that failure.
    if (error instanceof BasaltError && error.code === "STORAGE_FAILED" && error.cause !== undefined)
      return process.exit(cannotContinue(options, error.cause));
    logger.fatal({ err: error }, "unexpected error");
    process.complain(`Basalt stopped because of an unexpected error: ${sentenceOf(error)}`);
    process.exit(ExitCode.failed);
  });
  const signalled = firstSignal(options);

  let server: RunningServer;
  try {
    server = await start();
  } catch (error) {
    if (error instanceof BasaltError && error.code === "START_STOPPED") {
      logger.info({ reason: error.message }, "stopped");
      return ExitCode.stopped;
    }
    if (!(error instanceof BasaltError)) logger.fatal({ err: error }, "cannot start");
    process.complain(`Basalt cannot start: ${sentenceOf(error)}`);
    return ExitCode.cannotStart;
  }
  logger.info({ ports: server.ports, ...details, version: options.version }, "ready");
  if (server.consoleUrl !== undefined) logger.info(`The console is at ${server.consoleUrl}`);

  const shutdown = server.stopRequested.then(() => "SHUTDOWN");
  const failed = server.failed.then((error) => ({ error }));
  const end = await Promise.race([signalled, shutdown, failed]);
  if (typeof end === "object") return cannotContinue(options, end.error);
  logger.info({ asked: end }, "stopping");
  try {
    const stopping = server.stop();
    const failure = await Promise.race([stopping, failed]);
    if (failure !== undefined) {
      // Let the addon's threads end first. If the process exits while they run, it can die from a signal instead of
      // with our exit code.
      await Promise.race([
        stopping.catch(() => undefined),
        sleep(STOP_AFTER_FAILURE_MS, undefined, { ref: false }),
      ]);
      return cannotContinue(options, failure.error);
    }
  } catch (error) {
    return cannotContinue(options, error);
  }
  logger.info("stopped");
  return ExitCode.stopped;
}

/** How long a stop may still take after the disk has failed. */
const STOP_AFTER_FAILURE_MS = 5000;

/**
 * Resolves with the name of the first signal. A second one ends the process, unless it is the
 * duplicate that npm sends.
 */
function firstSignal({ process }: RunOptions): Promise<string> {
  return new Promise((resolve) => {
    let firstAtMs: number | undefined;
    const onSignal = (signal: string): void => {
      const nowMs = process.monotonicMs();
      if (firstAtMs === undefined) {
        firstAtMs = nowMs;
        resolve(signal);
      } else if (nowMs - firstAtMs > SIGNAL_ECHO_MS) {
        process.complain("Basalt was ended by a second signal before it had stopped.");
        process.exit(ExitCode.interrupted);
      }
    };
    process.on("SIGTERM", () => onSignal("SIGTERM"));
    process.on("SIGINT", () => onSignal("SIGINT"));
  });
}

function cannotContinue({ logger, process }: RunOptions, error: unknown): number {
  logger.fatal({ err: error }, "cannot continue");
  process.complain(`Basalt cannot continue: ${sentenceOf(error)}`);
  return ExitCode.failed;
}

/** The error's message on one line, with a full stop at the end. */
function sentenceOf(error: unknown): string {
  const text = errorText(error)
    .replace(/\s*\n\s*/g, " ")
    .trim();
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
