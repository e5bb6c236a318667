// The threads on which indexes are built and searched. A thread runs its jobs in order, so a query sees exactly the updates before it.

import { availableParallelism } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { RingQueue, errorText } from "../base/index";
import type { Scheduler } from "../base/index";
import { Engine, runJob } from "./engine/engine";
import type { InputOf, JobName, Outcome, OutputOf } from "./engine/engine";

/** Even a small machine has two, so that one slow query does not hold up all indexes. */
const THREADS = { least: 2, most: 8 };
/** A query that needs more ends its thread, and not the node. */
const MAX_HEAP_MIB = 2048;

type Done = (outcome: Outcome<unknown>) => void;

export abstract class SearchThread {
  /** The stores that belong to it, and its unanswered jobs. */
  stores = 0;
  jobs = 0;

  /** `done` is called once, on a later turn. */
  call<Name extends JobName>(
    name: Name,
    input: InputOf<Name>,
    done: (outcome: Outcome<OutputOf<Name>>) => void,
  ): void {
    this.jobs++;
    this.post(name, input, (outcome) => {
      this.jobs--;
      done(outcome as Outcome<OutputOf<Name>>);
    });
  }

  protected abstract post(name: JobName, input: unknown, done: Done): void;

  /** Call this when all stores are closed. */
  abstract stop(): Promise<void>;
}

/** Starts with its first job, and again after a crash. */
class WorkerThread extends SearchThread {
  private worker: Worker | undefined;
  private readonly waiting = new RingQueue<Done>();

  protected post(name: JobName, input: unknown, done: Done): void {
    this.waiting.push(done);
    (this.worker ??= this.start()).postMessage([name, input, Number(process.hrtime.bigint() / 1_000_000n)]);
  }

  async stop(): Promise<void> {
    await this.worker?.terminate();
  }

  private start(): Worker {
    const worker = new Worker(join(__dirname, "thread-main.js"), {
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MIB },
    });
    let message = "The search thread has ended";
    worker.on("message", (outcome: Outcome<unknown>) => this.waiting.shift()!(outcome));
    worker.on("error", (error) => (message = errorText(error)));
    worker.on("exit", () => {
      this.worker = undefined;
      for (let left = this.waiting.length; left > 0; left--)
        this.waiting.shift()!({ code: "SEARCH_CLOSED", message });
    });
    return worker;
  }
}

/** Runs the jobs on the caller's thread, so that a simulation can be repeated. */
class InlineThread extends SearchThread {
  private readonly engine = new Engine();

  constructor(private readonly scheduler: Scheduler) {
    super();
  }

  protected post(name: JobName, input: unknown, done: Done): void {
    const outcome = runJob(this.engine, name, input);
    this.scheduler.after(0, () => done(outcome));
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }
}

export function workerThreads(): readonly SearchThread[] {
  const length = Math.min(Math.max(availableParallelism() - 1, THREADS.least), THREADS.most);
  return Array.from({ length }, () => new WorkerThread());
}

export function inlineThreads(scheduler: Scheduler): readonly SearchThread[] {
  return [new InlineThread(scheduler)];
}
