// Keeps track of the processes that a benchmark program started. All of them are stopped, by their own pids, when the
// program ends, fails or is interrupted. This includes processes that are still starting.
import { BasaltError } from "../../src/base/index";

interface Stoppable {
  stop(): Promise<void>;
}

/** Environment variables that would change how a measured server behaves. Children do not inherit them. */
const FOREIGN_SETTINGS = /^(BASALT_|NODE_OPTIONS$)/;

export class Children {
  private readonly running = new Set<Stoppable>();
  private readonly starting = new Set<Promise<Stoppable>>();
  private stopped = false;

  /** The environment of the children. */
  readonly environment: NodeJS.ProcessEnv = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !FOREIGN_SETTINGS.test(name)),
  );

  /** On a signal, stops everything and exits. */
  stopOnSignals(): void {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      // A second signal must not cut the cleanup short. It comes when a terminal and a parent both send one.
      process.on(signal, () => void this.stop().finally(() => process.exit(130)));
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
    await Promise.all([...this.running].map((process) => this.ended(process)));
  }

  /** Stops all children, including those that are starting. A child that starts later is stopped at once. */
  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.allSettled(this.starting);
    await this.endAll();
  }
}
