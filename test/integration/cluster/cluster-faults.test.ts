// A cluster of real processes survives the two most common disasters. test/long/cluster/cluster-faults.test.ts has all others.
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import { withCluster } from "../../support/cluster/process-cluster";

test("when the leader is killed, clients go on, no write is lost and no read is stale", async () => {
  await withCluster({}, async (cluster) => {
    const { broken } = await runWithFaults(cluster, async (load) => {
      const leader = await cluster.leader();
      await cluster.kill(leader);
      await clientsGoOn(load);
      await cluster.start(leader);
    });
    expect(broken).toEqual([]);
  });
});

test("when all nodes are killed and restarted, no write is lost and no read is stale", async () => {
  await withCluster({}, async (cluster) => {
    const { broken } = await runWithFaults(cluster, async () => {
      const nodes = cluster.running;
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      await Promise.all(nodes.map((node) => cluster.start(node)));
    });
    expect(broken).toEqual([]);
  });
});
