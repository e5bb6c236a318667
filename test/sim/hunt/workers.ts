// Runs seeds in worker processes, without source maps, which cost time.
import { fork } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import * as path from "node:path";
import { killIfHung } from "../../support/processes/hang-watch";
import type { Choice, Figures } from "../swarm";

export interface Job extends Choice {
  readonly world: string;
  readonly canary?: string | undefined;
}

export interface Failure {
  readonly reason: string;
  /** The history around it, and the stack. */
  readonly text: string;
  readonly parts: readonly (readonly [name: string, text: string])[];
  readonly picture?: string | undefined;
  /** No check has failed, but the worker has. */
  readonly hasCrashed?: boolean;
}

export type Outcome = { readonly cpuMs: number } & (
  | { readonly figures: Figures }
  | { readonly failure: Failure }
);

export type RunJob = (job: Job) => Promise<Outcome>;

/** Most objects of a run die with it. Each core has a worker, so further threads would only get in the way, and so would long compilations. */
const NODE_FLAGS = [
  "--min-semi-space-size=32",
  "--max-semi-space-size=32",
  "--single-threaded-gc",
  "--always-sparkplug",
  "--max-inlined-bytecode-size=100",
  "--max-inlined-bytecode-size-cumulative=200",
  "--initial-old-space-size=500",
];
/** A seed takes about a second on a quiet machine. */
const TIMEOUT_MS = 180_000;

class Worker {
  private child: ChildProcess | undefined;

  /** A seed that ends the process, or never ends itself, is a failure like any other. */
  readonly run: RunJob = (job) => {
    this.child ??= fork(path.join(__dirname, "seed-worker.js"), { execArgv: NODE_FLAGS });
    const child = this.child;
    return new Promise((resolve) => {
      const begunMs = performance.now();
      const endWatch = killIfHung(child, TIMEOUT_MS);
      const end = (outcome: Outcome): void => {
        endWatch();
        child.off("message", end).off("exit", exited);
        resolve(outcome);
      };
      const exited = (code: number | null, signal: string | null): void => {
        this.child = undefined;
        const reason = `it has hung, or ended its process (${signal ?? code})`;
        end({
          failure: { reason, text: reason, parts: [], hasCrashed: true },
          cpuMs: performance.now() - begunMs,
        });
      };
      child.on("message", end).on("exit", exited).send(job);
    });
  };

  stop(): void {
    this.child?.kill();
  }
}

/** Calls `work` once for each worker. Resolves when all have finished. */
export async function inWorkers(count: number, work: (run: RunJob) => Promise<void>): Promise<void> {
  const workers = Array.from({ length: count }, () => new Worker());
  try {
    await Promise.all(workers.map(({ run }) => work(run)));
  } finally {
    for (const worker of workers) worker.stop();
  }
}
