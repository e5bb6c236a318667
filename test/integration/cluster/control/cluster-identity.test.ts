// A node that has forgotten its votes may not take part in its cluster. Otherwise acknowledged writes could be lost.
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../../support/cluster/deadlines";
import { withCluster } from "../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../support/cluster/process-cluster";

const PATIENCE_MS = 20_000;

async function write(cluster: ProcessCluster, count: number): Promise<void> {
  const client = await cluster.connect(1);
  for (let at = 0; at < count; at++) await client.send("INCR", "writes");
  await client.close();
}

/** How far node 1 has applied the log. */
async function appliedIndex(cluster: ProcessCluster): Promise<number> {
  return Number(/^1 .* (\d+) +\d+$/m.exec(await cluster.raft("status"))?.[1]);
}

/** About a second after a write, the leader writes down how far each member has acknowledged the log. */
async function positionsAreStored(cluster: ProcessCluster): Promise<void> {
  await sleep(1500);
  const before = await appliedIndex(cluster);
  await write(cluster, 1);
  await eventually(PATIENCE_MS, "the leader has not written down the positions", async () =>
    (await appliedIndex(cluster)) > before + 1 ? true : undefined,
  );
}

/** Waits until this is in the logs of both nodes. */
async function bothLog(cluster: ProcessCluster, nodes: readonly number[], reason: string): Promise<void> {
  await eventually(PATIENCE_MS, `nodes ${nodes.join(" and ")} have not both logged "${reason}"`, () =>
    Promise.resolve(nodes.every((node) => cluster.logOf(node).includes(reason)) ? true : undefined),
  );
}

test("a node that comes back with an old copy of its directory, or without one, is refused until it joins anew", async () => {
  await withCluster({}, async (cluster) => {
    await write(cluster, 20);
    await cluster.stop(3);
    const copy = cluster.copyDirectory(3);
    await cluster.start(3);
    await write(cluster, 50);
    await cluster.caughtUp(3);
    await positionsAreStored(cluster);

    await cluster.stop(3);
    cluster.replaceDirectory(3, copy);
    await cluster.startRefused(3);
    const reason = "Its data directory is an old copy";
    await bothLog(cluster, [3], reason);
    // The copy ends at the first refusal, so the second member may never see it.
    await eventually(PATIENCE_MS, `no member has logged "${reason}"`, () =>
      Promise.resolve([1, 2].some((node) => cluster.logOf(node).includes(reason)) ? true : undefined),
    );

    cluster.replaceDirectory(3);
    await cluster.startRefused(3);
    await bothLog(cluster, [3], "The cluster was founded with another data directory of node 3");
    await bothLog(cluster, [1], "Node 3 has come back with an empty data directory");

    await cluster.raft("remove", "3");
    cluster.replaceDirectory(3);
    await cluster.join(3);
    await cluster.votes(3);
  });
});
