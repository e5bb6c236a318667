// Task queues on a cluster, as applications that know nothing of shards. Without a hash tag in the names of their keys, nearly every
// script concerns several shards.
import { Queue, Worker } from "bullmq";
import { BasaltError } from "../../src/base/primitives/index";
import type { Completed } from "../harness/index";
import { Questions } from "../servers/index";

const JOB_BYTES = 200;
/** Of the producers, and of the worker. */
const CONCURRENCY = 50;
const SCRIPT_CLIENTS = 5;
/** Adds a task and takes one. As in real queues, the script builds the names of its keys. */
export const QUEUE_SCRIPT = `
local prefix, worker, added = KEYS[1], ARGV[1], ARGV[2]
redis.call("ZADD", prefix .. ":alive", added, worker)
redis.call("HSET", prefix .. ":bodies", added, "work")
redis.call("RPUSH", prefix .. ":ready", added)
local taken = redis.call("LPOP", prefix .. ":ready")
redis.call("SADD", prefix .. ":taken:" .. worker, taken)
return redis.call("HGET", prefix .. ":bodies", taken)`;

/** Adds the jobs without a worker, and then processes them. `beforeCleanUp` runs before the queue is deleted. */
export async function runBullMq(
  port: number,
  operations: number,
  beforeCleanUp?: () => Promise<void>,
): Promise<Completed> {
  const connection = { host: "127.0.0.1", port, maxRetriesPerRequest: null };
  const name = `bench-${Date.now()}`;
  const queue = new Queue(name, { connection });
  const body = "x".repeat(JOB_BYTES);
  let added = 0;
  const produce = async (): Promise<void> => {
    while (added++ < operations) await queue.add("job", { body });
  };
  await queue.waitUntilReady();
  const startedMs = performance.now();
  await Promise.all(Array.from({ length: CONCURRENCY }, produce));
  const worker = new Worker(name, () => Promise.resolve(), { connection, concurrency: CONCURRENCY });
  await new Promise<void>((resolve, reject) => {
    let completed = 0;
    worker.on("error", reject);
    worker.on("completed", () => {
      if (++completed === operations) resolve();
    });
  });
  const elapsedUs = (performance.now() - startedMs) * 1000;
  await worker.close();
  await beforeCleanUp?.();
  await queue.obliterate({ force: true });
  await queue.close();
  return { operations, elapsedUs };
}

/** Five clients run the script on the same keys. They take turns in choosing a port. */
export async function runScript(ports: readonly number[], seconds: number): Promise<Completed> {
  const clients = await Promise.all(
    Array.from({ length: SCRIPT_CLIENTS }, (_, at) => Questions.connect(ports[at % ports.length]!)),
  );
  const startedMs = performance.now();
  let task = Date.now() * 1000;
  let operations = 0;
  const work = async (client: Questions, worker: number): Promise<void> => {
    for (; performance.now() < startedMs + seconds * 1000; operations++) {
      const body = await client.ask("EVAL", QUEUE_SCRIPT, "1", "tasks", String(worker), String(task++));
      if (body !== "work") throw new BasaltError("WRONG_REPLY", "The script has not returned a task.");
    }
  };
  try {
    await Promise.all(clients.map(work));
  } finally {
    for (const client of clients) client.close();
  }
  return { operations, elapsedUs: (performance.now() - startedMs) * 1000 };
}
