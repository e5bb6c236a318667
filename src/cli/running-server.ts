// The interface between `serve` and the server. main.ts passes in the real server; tests pass in a fake one.
import type { ServerConfig } from "../config/index";
import type { Logger } from "../observability/index";

export interface RunningServer {
  /** The open ports by name. A port that was configured as 0 has its real number here. */
  readonly ports: Readonly<Record<string, number>>;
  readonly consoleUrl?: string | undefined;
  /** Resolves if the server has to stop because of an error. It has ended its work by then. */
  readonly failed: Promise<Error>;
  /** Resolves when a client sends SHUTDOWN. */
  readonly stopRequested: Promise<void>;
  /** Answers the accepted commands, closes all connections and releases the data directory. */
  stop(): Promise<void>;
}

/** Rejects with a BasaltError if the server cannot start. Its message is a sentence for people. */
export type StartServer = (config: ServerConfig, logger: Logger) => Promise<RunningServer>;
