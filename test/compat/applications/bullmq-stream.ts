// A BullMQ queue that gets new jobs for as long as a test runs. Its connections go to one node, which has to stay or come back.
import { Queue, Worker } from "bullmq";
import { eventually, pause } from "../../support/cluster/deadlines";
import type { Endpoint } from "../../support/cluster/process-cluster";

const QUEUE = "stream";
const LIMIT_MS = 120_000;

export class JobStream {
  private readonly queue: Queue<number, number>;
  private readonly worker: Worker<number, number>;
  private readonly adding: Promise<void>;
  private added = 0;
  private isStopped = false;

  constructor(endpoint: Endpoint) {
    const connection = { ...endpoint, maxRetriesPerRequest: null };
    this.queue = new Queue(QUEUE, { connection });
    const options = {
      connection,
      concurrency: 4,
      lockDuration: 5000,
      stalledInterval: 2000,
      maxStalledCount: 100,
    };
    this.worker = new Worker<number, number>(QUEUE, async ({ data }) => data, options);
    // Both report lost connections. They reconnect by themselves.
    this.queue.on("error", () => undefined);
    this.worker.on("error", () => undefined);
    this.adding = this.add();
  }

  /** Waits until all jobs have ended. Each job's result is its number, so `results` must count from 0 to `added`. */
  async finish(): Promise<{ readonly added: number; readonly results: readonly number[] }> {
    const { queue } = this;
    this.isStopped = true;
    await this.adding;
    await eventually(LIMIT_MS, "jobs are left", async () =>
      (await queue.getCompletedCount()) >= this.added ? true : undefined,
    );
    const results = (await queue.getCompleted(0, -1)).map(({ returnvalue }) => returnvalue);
    return { added: this.added, results: results.sort((one, other) => one - other) };
  }

  async close(): Promise<void> {
    this.isStopped = true;
    await this.worker.close(true);
    await this.queue.close();
  }

  /** A job has the same id at each attempt to add it. */
  private async add(): Promise<void> {
    for (; !this.isStopped; this.added++) {
      const options = { jobId: `job-${this.added}` };
      await eventually(LIMIT_MS, "a job is refused", () =>
        this.queue.add("job", this.added, options).catch(() => undefined),
      );
      await pause(100);
    }
  }
}
