// Money moves between accounts on different shards while the leaders change. test/long/cluster/accounts.test.ts has the whole proof.
import { transferWithFaults, transfersGoOn } from "../../support/cluster/accounts/accounts-run";
import { withCluster } from "../../support/cluster/process-cluster";

const SHARDS = 3;

test("transfers between shards are atomic although a node is killed", async () => {
  await withCluster({ shards: SHARDS }, async (cluster) => {
    const options = { accounts: 50, clients: 6, shards: SHARDS, transfersAcrossShards: 100 };
    const broken = await transferWithFaults(cluster, options, async (load) => {
      await transfersGoOn(load);
      await cluster.kill(2);
      await transfersGoOn(load);
      await cluster.start(2);
      await transfersGoOn(load);
    });
    expect(broken).toEqual([]);
  });
});
