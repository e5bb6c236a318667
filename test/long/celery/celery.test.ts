// A Celery worker with the settings of the manual, on three nodes with three shards, while nodes are killed.
import { freePort } from "../../support/processes/free-ports";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { CeleryWorker } from "./celery-worker";

const TASKS = 2000;
const KILLS = 3;
/** A worker with two processes prefetches 8 tasks, which return after an hour. One more may be on its way to it. */
const HELD_TASKS = 9;

async function withWorker(
  test: (cluster: ProcessCluster, worker: CeleryWorker) => Promise<void>,
): Promise<void> {
  const port = await freePort();
  const places = { hostOf: (node: number) => `127.0.0.${node}`, launcherOf: () => [] };
  await withCluster({ shards: 3, places, redisPort: port }, async (cluster) => {
    await cluster.keepLeadersApart();
    const worker = new CeleryWorker(port);
    try {
      await test(cluster, worker);
    } catch (error) {
      process.stderr.write(`════ Celery\n${worker.output}\n`);
      throw error;
    } finally {
      await worker.end();
    }
  });
}

/** Sends the tasks in parts. While each part is being sent and run, a node is killed. */
async function runThroughKills(
  cluster: ProcessCluster,
  worker: CeleryWorker,
  victimOf: (kill: number) => Promise<number>,
): Promise<void> {
  for (let kill = 0; kill < KILLS; kill++) {
    const [first, end] = [Math.ceil((kill * TASKS) / KILLS), Math.ceil(((kill + 1) * TASKS) / KILLS)];
    const victim = await victimOf(kill);
    const killing = worker.reaches((done) => done.includes(first + 50)).then(() => cluster.kill(victim));
    await Promise.all([worker.send(first, end), killing]);
    await worker.reaches((done) => done.includes(end - 1));
    await cluster.start(victim);
    await cluster.keepLeadersApart();
  }
}

test("each of 2,000 tasks runs once through three kills of other nodes, and the worker notices nothing", async () => {
  await withWorker(async (cluster, worker) => {
    const own = await cluster.leader();
    const others = cluster.running.filter((node) => node !== own);
    await runThroughKills(cluster, worker, (kill) => Promise.resolve(others[kill % others.length]!));
    await worker.reaches((done) => done.length >= TASKS);
    expect(worker.done).toEqual(Array.from({ length: TASKS }, (_, number) => number));
    expect(worker.output).not.toMatch(/WARNING|ERROR|CRITICAL/);
  });
});

test("the worker and the sender go on through three kills of their own node", async () => {
  await withWorker(async (cluster, worker) => {
    await runThroughKills(cluster, worker, () => cluster.leader());
    const distinct = new Set(worker.done).size;
    process.stdout.write(
      `${distinct} of ${TASKS} tasks have run, ${worker.done.length - distinct} of them twice\n`,
    );
    expect(worker.output).toContain("Connection to broker lost");
    expect(distinct).toBeGreaterThanOrEqual(TASKS - KILLS * HELD_TASKS);
  });
});
