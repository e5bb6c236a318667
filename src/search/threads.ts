// The threads on which indexes are built and searched. A thread runs its jobs in order, so a query sees exactly the updates before it.
// A query that uses up its turn begins again on a spare thread, with a snapshot of that moment. So it delays no other job any further.

import { availableParallelism } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { RingQueue, errorText } from "../base/index";
import type { Scheduler } from "../base/index";
import { Engine, runJob } from "./engine/engine";
import type { InputOf, JobName, Outcome, OutputOf, Slow } from "./engine/engine";

/** Even a small machine has two, so that the build of one index does not slow all others. */
const THREADS = { least: 2, most: 8 };
/** Further slow queries wait for these. */
const SPARE_THREADS = 8;
const TURN_MS = 50;
/** A query that needs more ends its thread, and not the node. */
const MAX_HEAP_MIB = 2048;
/** The objects of an update should die young. */
const YOUNG_HEAP_MIB = 96;

type Done = (outcome: Outcome<unknown>) => void;
type Reported = (outcome: Outcome<unknown> | Slow) => void;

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

  protected abstract post(name: JobName, input: object, done: Done): void;

  /** Call this when all stores are closed. */
  abstract stop(): Promise<void>;
}

/** Starts with its first job, and again after a crash. */
class EngineWorker {
  readonly waiting = new RingQueue<Reported>();
  private worker: Worker | undefined;
  private isStopped = false;

  /** `lostCode` is the error of its jobs when the thread ends. */
  constructor(
    private readonly turnMs: number,
    private readonly lostCode: string,
  ) {}

  post(name: JobName, input: object, sentMs: number, done: Reported): void {
    if (this.isStopped) return void setImmediate(done, { code: "SEARCH_CLOSED", message: "The node stops" });
    this.waiting.push(done);
    (this.worker ??= this.start()).postMessage([name, input, sentMs]);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.worker?.terminate();
  }

  private start(): Worker {
    const worker = new Worker(join(__dirname, "thread-main.js"), {
      workerData: this.turnMs,
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MIB, maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    });
    let message = "The search thread has ended";
    worker.on("message", (outcome: Outcome<unknown> | Slow) => this.waiting.shift()!(outcome));
    worker.on("error", (error) => (message = errorText(error)));
    worker.on("exit", () => {
      this.worker = undefined;
      for (let left = this.waiting.length; left > 0; left--)
        this.waiting.shift()!({ code: this.lostCode, message });
    });
    return worker;
  }
}

class WorkerThread extends SearchThread {
  private readonly own = new EngineWorker(TURN_MS, "SEARCH_CLOSED");

  constructor(private readonly spares: readonly EngineWorker[]) {
    super();
  }

  protected post(name: JobName, input: object, done: Done): void {
    const { own, spares } = this;
    const sentMs = Number(process.hrtime.bigint() / 1_000_000n);
    own.post(name, input, sentMs, (first) => {
      if (!("snapshot" in first)) return done(first);
      const { snapshot } = first;
      const spare = spares.reduce((best, each) => (each.waiting.length < best.waiting.length ? each : best));
      spare.post(name, { ...input, snapshot }, sentMs, (outcome) => {
        if (snapshot !== undefined)
          own.post("release", { database: snapshot.database }, sentMs, () => undefined);
        done(outcome as Outcome<unknown>);
      });
    });
  }

  async stop(): Promise<void> {
    await Promise.all([this.own, ...this.spares].map((worker) => worker.stop()));
  }
}

/** Runs the jobs on the caller's thread, so that a simulation can be repeated. */
class InlineThread extends SearchThread {
  private readonly engine = new Engine();

  constructor(private readonly scheduler: Scheduler) {
    super();
  }

  protected post(name: JobName, input: object, done: Done): void {
    const outcome = runJob(this.engine, name, input);
    this.scheduler.after(0, () => done(outcome as Outcome<unknown>));
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }
}

export function workerThreads(): readonly SearchThread[] {
  const length = Math.min(Math.max(availableParallelism() - 1, THREADS.least), THREADS.most);
  const spares = Array.from({ length: SPARE_THREADS }, () => new EngineWorker(Infinity, "SEARCH_FAILED"));
  return Array.from({ length }, () => new WorkerThread(spares));
}

export function inlineThreads(scheduler: Scheduler): readonly SearchThread[] {
  return [new InlineThread(scheduler)];
}
