// BullMQ processes jobs on a cluster of three nodes while the leader is killed. The application is configured for Redis
// Sentinel, as it would be in front of Redis servers.
//
// A quarter of the jobs fail at their first attempt, and a quarter are delayed. BullMQ promises to run a job at least once.
// So each job must be completed in the end, and none may be there twice.
import { Queue, Worker } from "bullmq";
import type { Job, JobsOptions } from "bullmq";
import { eventually } from "../../support/cluster/deadlines";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const QUEUE = "orders";
const PART = 100;
const CONCURRENCY = 50;
const FIRST_DELAY_MS = 200;

interface Order {
  readonly number: number;
}

export interface FailoverOutcome {
  /** How often the processor was called. */
  readonly attempts: number;
  /** Attempts after the leader was killed. */
  readonly attemptsAfterKill: number;
  readonly counts: Readonly<Record<string, number>>;
  /** The results of all completed jobs, ascending. */
  readonly results: readonly number[];
}

/** Adds the jobs, kills the leader when a third of them has been processed, and waits until all are completed. */
export async function processThroughFailover(
  cluster: ProcessCluster,
  jobs: number,
  limitMs: number,
): Promise<FailoverOutcome> {
  const connection = {
    sentinels: cluster.running.map((node) => cluster.endpoint(node)!),
    name: "mymaster",
    maxRetriesPerRequest: null,
  };
  const queue = new Queue<Order, number>(QUEUE, { connection });
  let attempts = 0;
  let attemptsAtKill = Infinity;
  const process = async ({ data, attemptsMade }: Job<Order, number>): Promise<number> => {
    attempts++;
    if (data.number % 4 === 1 && attemptsMade === 0) throw new Error("the first attempt fails");
    return data.number * 2;
  };
  // Jobs whose worker lost its lock during the failover are found by the check for stalled jobs.
  const worker = new Worker<Order, number>(QUEUE, process, {
    connection,
    concurrency: CONCURRENCY,
    lockDuration: 2000,
    stalledInterval: 500,
    maxStalledCount: 10,
  });
  // Both report lost connections. They reconnect by themselves.
  queue.on("error", () => undefined);
  worker.on("error", () => undefined);
  try {
    const added = addAll(queue, jobs);
    const killed = (async (): Promise<void> => {
      await eventually(limitMs, "too few jobs are processed", () => (attempts > jobs / 3 ? true : undefined));
      attemptsAtKill = attempts;
      await cluster.kill(await cluster.leader());
    })();
    await Promise.all([added, killed]);
    await eventually(limitMs, "jobs are left", async () => {
      const { completed = 0, failed = 0 } = await queue.getJobCounts("completed", "failed");
      return completed + failed >= jobs ? true : undefined;
    });
    const results = (await queue.getCompleted(0, -1)).map(({ returnvalue }) => returnvalue);
    return {
      attempts,
      attemptsAfterKill: attempts - attemptsAtKill,
      counts: await queue.getJobCounts(),
      results: results.sort((one, other) => one - other),
    };
  } finally {
    await worker.close(true);
    await queue.close();
  }
}

/** A job has the same id at each attempt to add it. So it is not there twice if the reply to the first attempt was lost. */
async function addAll(queue: Queue<Order, number>, jobs: number): Promise<void> {
  for (let first = 0; first < jobs; first += PART) {
    const numbers = Array.from({ length: Math.min(PART, jobs - first) }, (_, at) => first + at);
    const part = numbers.map((number) => ({ name: "order", data: { number }, opts: optionsOf(number) }));
    await eventually(60_000, "jobs are refused", () => queue.addBulk(part).catch(() => undefined));
  }
}

function optionsOf(number: number): JobsOptions {
  const options = { jobId: `order-${number}`, attempts: 5, backoff: { type: "exponential", delay: 50 } };
  return number % 4 === 2 ? { ...options, delay: FIRST_DELAY_MS + (number % 1000) } : options;
}
