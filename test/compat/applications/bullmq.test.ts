// BullMQ: queues of jobs with priorities, retries, delays, schedules, children and workers that die.
import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq";
import type { Job } from "bullmq";
import { eventually, pause } from "../../support/cluster/deadlines";
import { startApplicationServer } from "./application-server";
import type { ApplicationServer } from "./application-server";

const LIMIT_MS = 20_000;
let server: ApplicationServer;
let connection: { readonly port: number; readonly maxRetriesPerRequest: null };
let queue: Queue;
let events: QueueEvents;

beforeAll(async () => {
  server = await startApplicationServer();
  connection = { port: server.port, maxRetriesPerRequest: null };
  queue = new Queue("jobs", { connection });
  events = new QueueEvents("jobs", { connection });
  await events.waitUntilReady();
});

afterEach(() => queue.obliterate({ force: true }));

afterAll(async () => {
  await Promise.all([queue.close(), events.close()]);
  await server.stop();
});

/** Runs a worker while `use` runs. */
async function withWorker(process: (job: Job) => Promise<unknown>, use: () => Promise<void>): Promise<void> {
  const worker = new Worker("jobs", process, { connection, stalledInterval: 200 });
  const errors: Error[] = [];
  worker.on("error", (error) => errors.push(error));
  try {
    await use();
  } finally {
    await worker.close();
  }
  expect(errors).toEqual([]);
}

const done = (job: Job): Promise<unknown> => job.waitUntilFinished(events, LIMIT_MS);

test("jobs run by priority, and the newest first if that is wanted", async () => {
  const order: string[] = [];
  await queue.add("late", {}, { priority: 9 });
  await queue.add("soon", {}, { priority: 1 });
  await queue.add("first", {});
  const last = await queue.add("last", {}, { priority: 10 });
  await queue.add("at once", {}, { lifo: true });
  expect(await queue.getJobCounts("waiting", "prioritized")).toEqual({ waiting: 2, prioritized: 3 });
  await withWorker(
    ({ name }) => Promise.resolve(order.push(name)),
    async () => expect(await done(last)).toBe(5),
  );
  expect(order).toEqual(["at once", "first", "soon", "late", "last"]);
});

test("failed jobs are tried again, and delayed ones wait", async () => {
  const process = async (job: Job): Promise<unknown> => {
    await job.updateProgress(50);
    await job.log(`attempt ${job.attemptsMade}`);
    if (job.name === "hopeless" || (job.name === "moody" && job.attemptsMade < 2)) throw new Error("not now");
    return Date.now();
  };
  await withWorker(process, async () => {
    const moody = await queue.add("moody", {}, { attempts: 3, backoff: { type: "exponential", delay: 10 } });
    const hopeless = await queue.add("hopeless", {}, { attempts: 2, backoff: 10 });
    const delayed = await queue.add("delayed", {}, { delay: 200 });
    const distant = await queue.add("distant", {}, { delay: 3_600_000 });
    await expect(done(hopeless)).rejects.toThrow("not now");
    await done(moody);
    expect((await queue.getJobLogs(moody.id!)).logs).toEqual(["attempt 0", "attempt 1", "attempt 2"]);
    expect(Number(await done(delayed)) - delayed.timestamp).toBeGreaterThanOrEqual(200);
    expect(await distant.getState()).toBe("delayed");
  });
  expect(await queue.getJobCounts("completed", "failed")).toEqual({ completed: 2, failed: 1 });
});

test("a schedule adds a job at each interval", async () => {
  let ticks = 0;
  await withWorker(
    () => Promise.resolve(ticks++),
    async () => {
      await queue.upsertJobScheduler("clock", { every: 50, limit: 4 }, { name: "tick" });
      await eventually(LIMIT_MS, "jobs are missing", () => (ticks >= 4 ? true : undefined));
      await pause(100);
      expect(ticks).toBe(4);
    },
  );
});

test("a parent waits for its children, in several queues", async () => {
  const flows = new FlowProducer({ connection });
  const child = (name: string, children: { name: string; queueName: string }[] = []): typeof tree => ({
    name,
    queueName: "jobs",
    children,
  });
  const tree = { name: "parent", queueName: "jobs", children: [] as { name: string; queueName: string }[] };
  tree.children.push(child("one"), child("two", [child("inner")]));
  const process = async (job: Job): Promise<unknown> => {
    const below = Object.values(await job.getChildrenValues<string>());
    return below.length === 0 ? job.name : `${job.name}(${below.sort().join(" ")})`;
  };
  await withWorker(process, async () => {
    const { job } = await flows.add(tree);
    expect(await done(job)).toBe("parent(one two(inner))");
  });
  await flows.close();
});

test("the job of a dead worker goes to another one", async () => {
  const dead = new Worker("jobs", null, { connection, lockDuration: 100 });
  const job = await queue.add("left", {});
  expect((await dead.getNextJob("token"))?.id).toBe(job.id);
  await dead.close(true);
  await withWorker(
    ({ id }) => Promise.resolve(id),
    async () => expect(await done(job)).toBe(job.id),
  );
});
