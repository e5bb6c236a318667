// The threads on which indexes are built and searched. A thread runs its jobs in order, so a query sees exactly the updates before it.
// A query that uses up its turn begins again on a spare thread, with a snapshot of that moment. So it delays no other job any further.

import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Worker } from "node:worker_threads";
import { RingQueue, errorText } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import type { SearchRequest } from "../language/requests";
import type { Hits } from "../results/hits";
import type { SearchBudget } from "./budget";
import { Engine, runJob } from "./engine";
import type { InputOf, JobName, Outcome, OutputOf, QueryJob, Slow } from "./engine";
import type { HeapPlace } from "./heap-watch";
import { ShortQueries } from "./short-queries";
import type { Borrow } from "./short-queries";

const MIB = 1024 * 1024;
const TURN_MS = 50;
/** Far above the budget, which a query keeps by itself (heap-watch.ts). */
const LEAST_HEAP_LIMIT_MIB = 2048;
/** A spare thread ends when it has had no job for this long. */
const SPARE_IDLE_MS = 10_000;

export interface ThreadSettings {
  readonly budget: SearchBudget;
  readonly place: HeapPlace;
  /** Infinity for a spare thread. */
  readonly turnMs: number;
}

/** The threads of a node. */
export interface SearchThreads {
  readonly all: readonly SearchThread[];
  /** The bytes of each heap, as its thread has last measured them. */
  readonly heaps: Float64Array;
}

type Done = (outcome: Outcome<unknown>) => void;
type Reported = (outcome: Outcome<unknown> | Slow) => void;

export abstract class SearchThread {
  /** The stores that belong to it, and its unanswered jobs. */
  stores = 0;
  jobs = 0;
  /** Those that wait to read documents for it. The first one has its turn. */
  private readonly readers: (() => void)[] = [];

  constructor(private readonly shortQueries: ShortQueries) {}

  /** Its next job starts the thread. */
  abstract get isUnstarted(): boolean;

  get hasWaitingReaders(): boolean {
    return this.readers.length > 1;
  }

  /** One index at a time reads documents for a thread, so these take little memory however many indexes it has. */
  awaitTurn(isUrgent: boolean, begin: () => void): void {
    const { readers } = this;
    readers.splice(isUrgent ? 1 : readers.length, 0, begin);
    if (readers.length === 1) begin();
  }

  endTurn(): void {
    this.readers.shift();
    this.readers[0]?.();
  }

  /** `done` is called once, on a later turn. */
  call<Name extends JobName>(
    name: Name,
    input: InputOf<Name>,
    done: (outcome: Outcome<OutputOf<Name>>) => void,
  ): void {
    this.jobs++;
    this.shortQueries.notice(name, input as object);
    this.post(name, input, (outcome) => {
      this.jobs--;
      done(outcome as Outcome<OutputOf<Name>>);
    });
  }

  /** The hits of a query, if the caller's thread can find them in a moment. */
  searchAtOnce(job: QueryJob, request: SearchRequest): Hits | undefined {
    return this.isIdle ? this.shortQueries.search(job, request, this.borrow) : undefined;
  }

  private readonly borrow: Borrow = (store, done) =>
    // After a failure, the query that follows finds the store closed, and reports that.
    this.call("lend", { store }, (outcome) => "output" in outcome && done(outcome.output));

  protected abstract get isIdle(): boolean;

  protected abstract post(name: JobName, input: object, done: Done): void;

  /** Call this when all stores are closed. */
  abstract stop(): Promise<void>;
}

/** Starts with its first job, and again after a crash. */
class EngineWorker {
  readonly waiting = new RingQueue<Reported>();
  private worker: Worker | undefined;
  private isStopped = false;

  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly settings: ThreadSettings) {}

  get isUnstarted(): boolean {
    return this.worker === undefined;
  }

  post(name: JobName, input: object, sentMs: number, done: Reported): void {
    if (this.isStopped) return void setImmediate(done, { code: "SEARCH_CLOSED", message: "The node stops" });
    this.waiting.push(done);
    this.worker ??= this.start();
    this.worker.postMessage([name, input, sentMs]);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    clearTimeout(this.idleTimer);
    await this.worker?.terminate();
  }

  private start(): Worker {
    const { budget, place, turnMs } = this.settings;
    const isSpare = turnMs === Infinity;
    // The option of `scripts/node` would override the limit below. V8 reads it only when it creates a heap, so the node's own stays limited.
    setFlagsFromString("--max-semi-space-size=0");
    const worker = new Worker(join(__dirname, "thread-main.js"), {
      workerData: this.settings,
      resourceLimits: {
        maxOldGenerationSizeMb: Math.max(LEAST_HEAP_LIMIT_MIB, (2 * budget.workBytes) / MIB),
        maxYoungGenerationSizeMb: budget.youngHeapBytes / MIB,
      },
    });
    let message = "The search thread has ended";
    const endIfIdle = (): void => {
      if (this.worker !== worker || this.waiting.length > 0) return;
      this.worker = undefined;
      void worker.terminate();
    };
    if (isSpare) this.idleTimer = setTimeout(endIfIdle, SPARE_IDLE_MS).unref();
    worker.on("message", (outcome: Outcome<unknown> | Slow) => {
      this.idleTimer?.refresh();
      this.waiting.shift()!(outcome);
    });
    worker.on("error", (error) => {
      message = errorText(error);
    });
    worker.on("exit", () => {
      place.heaps[place.own] = 0;
      if (this.worker !== worker) return;
      this.worker = undefined;
      for (let left = this.waiting.length; left > 0; left--)
        this.waiting.shift()!({ code: isSpare ? "SEARCH_FAILED" : "SEARCH_CLOSED", message });
    });
    return worker;
  }
}

class WorkerThread extends SearchThread {
  constructor(
    private readonly own: EngineWorker,
    private readonly spares: readonly EngineWorker[],
    shortQueries: ShortQueries,
  ) {
    super(shortQueries);
  }

  get isUnstarted(): boolean {
    return this.own.isUnstarted;
  }

  protected get isIdle(): boolean {
    return this.own.waiting.length === 0;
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
  readonly isUnstarted = false;
  private readonly engine: Engine;

  constructor(
    budget: SearchBudget,
    private readonly scheduler: Scheduler,
  ) {
    // A limit of real time would make runs differ.
    super(new ShortQueries(budget, Infinity));
    this.engine = new Engine(budget);
  }

  protected get isIdle(): boolean {
    return this.jobs === 0;
  }

  protected post(name: JobName, input: object, done: Done): void {
    const outcome = runJob(this.engine, name, input);
    this.scheduler.after(0, () => done(outcome as Outcome<unknown>));
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }
}

export function workerThreads(budget: SearchBudget): SearchThreads {
  const { threads, spareThreads } = budget;
  const heaps = new Float64Array(new SharedArrayBuffer(8 * (threads + spareThreads)));
  const workers = Array.from(
    heaps,
    (_, own) =>
      new EngineWorker({ budget, place: { heaps, own }, turnMs: own < threads ? TURN_MS : Infinity }),
  );
  const shortQueries = new ShortQueries(budget);
  return {
    all: workers.slice(0, threads).map((own) => new WorkerThread(own, workers.slice(threads), shortQueries)),
    heaps,
  };
}

export function inlineThreads(budget: SearchBudget, scheduler: Scheduler): SearchThreads {
  return { all: [new InlineThread(budget, scheduler)], heaps: new Float64Array() };
}
