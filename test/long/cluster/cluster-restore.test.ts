// All nodes of a cluster are lost. A checkpoint of a follower begins a new cluster, which others join.
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";

const KEYS = 1000;

test("a lost cluster begins anew from a checkpoint of one member", async () => {
  await withCluster({}, async (cluster) => {
    const leader = await cluster.leader();
    const saved = cluster.running.find((node) => node !== leader)!;
    const client = await cluster.connect(saved);
    await Promise.all(Array.from({ length: KEYS }, (_, key) => client.send("SET", `key${key}`, key)));
    await cluster.caughtUp(saved);
    expect(await client.send("SAVE")).toBe("OK");
    expect(await client.send("SET", "key0", "after the checkpoint")).toBe("OK");
    await client.close();
    const lost = cluster.running;
    await Promise.all(lost.map((node) => cluster.kill(node)));

    await cluster.restoreFrom(saved);
    // The others return with their old ids and empty directories.
    for (const node of lost.filter((id) => id !== saved)) {
      await cluster.join(node);
      await cluster.votes(node);
    }
    // It is an ordinary cluster: any node can fail, and all can restart.
    await cluster.kill(saved);
    await cluster.leader();
    await cluster.start(saved);
    await Promise.all(cluster.running.map((node) => cluster.stop(node)));
    await Promise.all(lost.map((node) => cluster.start(node)));
    const reader = await cluster.connect(await cluster.leader());
    const keys = Array.from({ length: KEYS }, (_, key) => `key${key}`);
    const values = await eventually(10_000, "no leader answers", async () => {
      const reply = await reader.send("MGET", ...keys);
      return Array.isArray(reply) ? reply : undefined;
    });
    expect(values).toEqual(keys.map((_, key) => String(key)));
    expect(await cluster.raft("check")).toMatch(/All replicas are the same/);
    await reader.close();
  });
});
