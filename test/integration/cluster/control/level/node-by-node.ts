// Upgrades a cluster of a release node by node, under load.
import { HIGHEST_LEVEL } from "../../../../../src/base/primitives/index";
import { clientsGoOn, runWithFaults } from "../../../../support/cluster/fault-run";
import { withCluster } from "../../../../support/cluster/process-cluster";
import { ENTRY } from "../../../../support/processes/basalt-process";
import { RedisClient } from "../../../../support/processes/redis-client";
import { FOURTH_RELEASE, buildRelease } from "./released";

export async function upgradeNodeByNode(commit: string): Promise<void> {
  const release = await buildRelease(commit);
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
        // Node 3 has the old release before each step. As the leader, it knows no higher level.
        await cluster.raft("transfer", "3", "--group", "1").catch(String);
        await expect(cluster.administer("upgrade", "finish")).rejects.toThrow(/older release still runs/);
        await cluster.stop(node);
        await clientsGoOn(load);
        await cluster.start(node, entry);
        await cluster.caughtUp(node);
        await clientsGoOn(load);
        expect(await cluster.administer("nodes", "health").catch(String)).toMatch(/Shards: \d+ healthy/);
      }
      expect(await cluster.administer("upgrade", "finish")).toBe(
        `The cluster has level ${HIGHEST_LEVEL}. The upgrade is finished.\n`,
      );
      await clientsGoOn(load);
    });
    expect(broken).toEqual([]);
    await cluster.raft("check");
    // Below level 6, this library could use the addresses of several nodes. Such a cluster keeps answering it.
    const client = await RedisClient.connect(cluster.endpoint(2)!.port);
    await client.send("CLIENT", "SETINFO", "LIB-NAME", "rueidis");
    const slots = await client.send("CLUSTER", "SLOTS").finally(() => client.close());
    expect(Array.isArray(slots) ? slots.length : 0).toBe(commit === FOURTH_RELEASE ? 0 : 1);
    await cluster.stop(3);
    await expect(cluster.start(3, release.entry)).rejects.toThrow(`has level ${HIGHEST_LEVEL}`);
    expect(cluster.surprises.splice(0)).toHaveLength(1);
  }).finally(() => release.remove());
}
