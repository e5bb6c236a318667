// BullMQ processes 10,000 jobs with retries and delays while the leader of a cluster is killed.
import { processThroughFailover } from "../../compat/applications/bullmq-failover";
import { withCluster } from "../../support/cluster/process-cluster";

const JOBS = 10_000;
const LIMIT_MS = 600_000;

test("BullMQ processes each of 10,000 jobs although the leader is killed", async () => {
  await withCluster({}, async (cluster) => {
    const beganMs = performance.now();
    const outcome = await processThroughFailover(cluster, JOBS, LIMIT_MS);
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    process.stdout.write(`${JOBS} jobs in ${seconds} s, ${outcome.attempts} attempts\n`);
    expect(outcome.results).toEqual(Array.from({ length: JOBS }, (_, number) => number * 2));
    expect(outcome.counts).toMatchObject({ completed: JOBS, failed: 0, active: 0, delayed: 0 });
    expect(outcome.attemptsAfterKill).toBeGreaterThan(0);
  });
});
