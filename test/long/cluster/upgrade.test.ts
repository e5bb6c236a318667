// Upgrades a cluster of level 9 node by node, under load.
import { clientsGoOn, runWithFaults } from "../../support/cluster/fault-run";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { ENTRY } from "../../support/processes/basalt-process";
import { buildRelease } from "../../integration/cluster/control/level/released";
import type { Release } from "../../integration/cluster/control/level/released";
import { readSample, writeSample } from "../../integration/cluster/control/level/sample-data";

let release: Release;

beforeAll(async () => {
  release = await buildRelease(9);
});
afterAll(() => release.remove());

async function restart(cluster: ProcessCluster, node: number, entry: string): Promise<void> {
  await cluster.stop(node);
  await cluster.start(node, entry);
  await cluster.caughtUp(node);
}

async function send(cluster: ProcessCluster, node: number, ...words: string[]): Promise<unknown> {
  const client = await cluster.connect(node);
  const reply = await client.send(...words);
  await client.close();
  return reply;
}

test("three nodes with three shards are upgraded one by one, and no write is lost", async () => {
  await withCluster({ shards: 3, entry: release.entry }, async (cluster) => {
    const writer = await cluster.connect(1);
    await writeSample(writer);
    // The first PFCOUNT stores its result in the sketch, which changes the digest.
    await readSample(writer);
    // The load adds keys, so the first reply changes: DBSIZE.
    const sample = (await readSample(writer)).slice(1);
    await writer.close();
    const finish = () => cluster.administer("upgrade", "finish");

    const { broken } = await runWithFaults(cluster, async (load) => {
      // A node can go back until the upgrade is finished.
      for (const [node, entry] of [
        [1, ENTRY],
        [1, release.entry],
        [1, ENTRY],
        [2, ENTRY],
      ] as const) {
        // Node 3 has the old release. As the leader, it knows no higher level.
        await cluster.raft("transfer", "3", "--group", "1").catch(String);
        await expect(finish()).rejects.toThrow(/An older release still runs/);
        await restart(cluster, node, entry);
        await clientsGoOn(load);
      }
      await expect(finish()).rejects.toThrow(/An older release still runs/);
      await cluster.stop(3);
      await expect(finish()).rejects.toThrow(/no connection to node 3/);
      await cluster.start(3, ENTRY);
      await cluster.caughtUp(3);
      expect(await cluster.administer("upgrade", "status")).toMatch(/has level 9[^]*All nodes are ready/);
      expect(await send(cluster, 1, "CONFIG", "SET", "ts-retention-policy", "1000")).toMatchObject({
        message: expect.stringContaining("basalt upgrade finish"),
      });
      expect(await finish()).toContain("has level 10");
      for (const node of cluster.running) {
        expect(await send(cluster, node, "INFO", "server")).toContain("basalt_level:10");
      }
      expect(await finish()).toContain("has level 10");
      expect(await cluster.administer("shards", "add", "--move")).toContain("Shard 4 was added");
      await cluster.join(5, ENTRY);
      await cluster.votes(5);
      await clientsGoOn(load);
    });
    expect(broken).toEqual([]);

    for (const node of cluster.running) {
      const reader = await cluster.connect(node);
      expect((await readSample(reader)).slice(1)).toEqual(sample);
      await reader.close();
    }
    await cluster.raft("check");

    await cluster.stop(3);
    await expect(cluster.start(3, release.entry)).rejects.toThrow("has level 10");
    await expect(cluster.join(4)).rejects.toThrow(/Node 4 runs a release that is too old/);
    expect(cluster.surprises.splice(0)).toHaveLength(2);
  });
});
