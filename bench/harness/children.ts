// Keeps track of the processes that a benchmark program started. All of them are stopped, by their own pids, when the
// program ends, fails or is interrupted. This includes processes that are still starting.
import type { ChildProcess } from "node:child_process";
import { inspect } from "node:util";
import { BasaltError } from "../../src/base/primitives/index";

interface Stoppable {
  stop(): Promise<void>;
}

/** Environment variables that would change how a measured server behaves. Children do not inherit them. */
const FOREIGN_SETTINGS = /^(BASALT_(?!REHEARSE$)|NODE_OPTIONS$)/;

function printError(error: unknown): void {
  process.stderr.write(`${inspect(error)}\n`);
}

export class Children {
  private readonly running = new Set<Stoppable>();
  private readonly starting = new Set<Promise<Stoppable>>();
  private stopped = false;

  /** The environment of the children. */
  readonly environment: NodeJS.ProcessEnv = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !FOREIGN_SETTINGS.test(name)),
  );

  /** Stops everything and exits, on a signal or an uncaught error. A closed standard output causes such an error. */
  stopOnExit(): void {
    const exit = (status: number): void =>
      void this.stop()
        .catch(printError)
        .finally(() => process.exit(status));
    process.on("uncaughtException", (error) => {
      // Printing may cause the next error.
      if (!this.stopped) printError(error);
      exit(1);
    });
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      // A second signal must not cut the cleanup short. It comes when a terminal and a parent both send one.
      process.on(signal, () => exit(130));
    }
  }

  /** Whether `stop` was called. Failures after that are its consequences, not errors. */
  get isStopped(): boolean {
    return this.stopped;
  }

  async started<Process extends Stoppable>(starting: Promise<Process>): Promise<Process> {
    this.starting.add(starting);
    try {
      const process = await starting;
      this.running.add(process);
      if (!this.stopped) return process;
      await this.ended(process);
      throw new BasaltError("STOPPED", "The program was stopped.");
    } finally {
      this.starting.delete(starting);
    }
  }

  /** Adds a process that needs no time to start. Resolves when it has ended. */
  protected async adopt(child: ChildProcess): Promise<void> {
    const closed = new Promise((resolve) => child.once("close", resolve));
    const stop = async (): Promise<void> => {
      child.kill();
      await closed;
    };
    const entry = { stop };
    this.running.add(entry);
    if (this.stopped) child.kill();
    await closed;
    this.running.delete(entry);
  }

  protected isRunning(child: Stoppable): boolean {
    return this.running.has(child);
  }

  /** Stops one child. It is removed from the list only when it is gone, so that `stop` waits for it, too. */
  async ended(process: Stoppable): Promise<void> {
    await process.stop();
    this.running.delete(process);
  }

  /** Stops all running children. Others may be started afterwards. */
  async endAll(): Promise<void> {
    const endings = [...this.running].map((process) => this.ended(process));
    // One failure must not end the program while other children still run.
    await Promise.allSettled(endings);
    await Promise.all(endings);
  }

  /** Stops all children, including those that are starting. A child that starts later is stopped at once. */
  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.allSettled(this.starting);
    await this.endAll();
  }
}
