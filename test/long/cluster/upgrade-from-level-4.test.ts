// Upgrades a cluster of the second release node by node, under load. upgrade.test.ts begins with the first.
import { clientsGoOn, runWithFaults } from "../../cluster/fault-run";
import { withCluster } from "../../cluster/process-cluster";
import { ENTRY } from "../../integration/support/basalt-process";
import { SECOND_RELEASE, buildRelease } from "../../upgrade/released";

test("a node can go back until the level rises, old and new nodes survive each other's loss, and no write is lost", async () => {
  const release = await buildRelease(SECOND_RELEASE);
  await withCluster({ shards: 3, entry: release.entry }, async (cluster) => {
    const { broken } = await runWithFaults(cluster, async (load) => {
      for (const [node, entry] of [
        [2, ENTRY],
        [2, release.entry],
        [2, ENTRY],
        [3, release.entry],
        [1, ENTRY],
        [3, ENTRY],
      ] as const) {
        await cluster.stop(node);
        await clientsGoOn(load);
        await cluster.start(node, entry);
        await cluster.caughtUp(node);
        await clientsGoOn(load);
        expect(await cluster.administer("nodes", "health").catch(String)).toMatch(/Shards: \d+ healthy/);
      }
      expect(await cluster.administer("upgrade", "finish")).toContain("has level 6");
      await clientsGoOn(load);
    });
    expect(broken).toEqual([]);
    await cluster.raft("check");
    await cluster.stop(3);
    await expect(cluster.start(3, release.entry)).rejects.toThrow(/has level 6/);
    expect(cluster.surprises.splice(0)).toHaveLength(1);
  }).finally(() => release.remove());
});
