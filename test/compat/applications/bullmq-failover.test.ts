// BullMQ loses no job when the leader of a cluster is killed. `test/long/cluster/bullmq-failover.test.ts` does the same with 10,000 jobs.
import { withCluster } from "../../support/cluster/process-cluster";
import { processThroughFailover } from "./bullmq-failover";

const JOBS = 300;

test("BullMQ processes each job although the leader is killed", async () => {
  await withCluster({}, async (cluster) => {
    const outcome = await processThroughFailover(cluster, JOBS, 60_000);
    expect(outcome.results).toEqual(Array.from({ length: JOBS }, (_, number) => number * 2));
    expect(outcome.counts).toMatchObject({ completed: JOBS, failed: 0, active: 0, delayed: 0 });
    expect(outcome.attemptsAfterKill).toBeGreaterThan(0);
  });
});
