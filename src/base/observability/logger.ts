// Creates the process's logger: JSON lines on standard output, or readable lines on a
// terminal. Do not log on hot paths.
//
// pino's own asynchronous destination is not used. If the log's disk is full, it retries forever, even at exit.
import pino from "pino";
import { LogWriter } from "./log-writer";
import { readableLine } from "./readable-line";

export type Logger = pino.Logger;
export type LogLevel = pino.LevelWithSilent;

const STANDARD_OUTPUT = 1;
const FLUSH_LIMIT_MS = 1000;

/** A receiver of whole lines. */
export interface LogDestination {
  write(line: string): unknown;
}

/** Creates a logger. If `destination` is given, as in tests, it receives JSON lines. */
export function createLogger(level: LogLevel, destination?: LogDestination): Logger {
  return pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination ?? (process.stdout.isTTY ? terminal() : standardOutput()),
  );
}

/**
 * Resolves when all waiting lines are written, or after FLUSH_LIMIT_MS if the reader has stalled. Await it before a
 * regular exit. An abrupt exit writes the remaining lines by itself.
 */
export function flushLogger(logger: Logger): Promise<void> {
  return new Promise((resolve) => {
    const limit = setTimeout(resolve, FLUSH_LIMIT_MS);
    logger.flush(() => {
      clearTimeout(limit);
      resolve();
    });
  });
}

function standardOutput(): LogDestination {
  const writer = new LogWriter(STANDARD_OUTPUT);
  process.on("exit", () => writer.writeRest());
  return writer;
}

function terminal(): LogDestination {
  return { write: (line) => process.stdout.write(readableLine(line)) };
}
