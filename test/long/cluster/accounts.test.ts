// 1,000 accounts on three shards, while every node is killed, stopped and paused several times.
import { transferWithFaults, transfersGoOn } from "../../support/cluster/accounts/accounts-run";
import { pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";

const SHARDS = 3;
const ROUNDS = 4;
const PAUSED_MS = 3000;

test("transfers between shards are atomic whatever happens to the nodes", async () => {
  await withCluster({ shards: SHARDS }, async (cluster) => {
    const options = { accounts: 1000, clients: 20, shards: SHARDS, transfersAcrossShards: 1000 };
    const broken = await transferWithFaults(cluster, options, async (load) => {
      for (let round = 0; round < ROUNDS; round++) {
        for (const node of cluster.running) {
          await cluster.kill(node);
          await transfersGoOn(load);
          await cluster.start(node);
          await transfersGoOn(load);
          await cluster.stop(node);
          await transfersGoOn(load);
          await cluster.start(node);
          cluster.pause(node);
          await pause(PAUSED_MS);
          cluster.resume(node);
          await transfersGoOn(load);
        }
      }
      const nodes = cluster.running;
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      await Promise.all(nodes.map((node) => cluster.start(node)));
      await transfersGoOn(load);
    });
    expect(broken).toEqual([]);
  });
});
