// An operator changes a cluster while applications use it. Clients of the nodes that stay must see no error.
import { VariedLoad } from "../../support/cluster/load/varied-load";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

async function unnoticed(
  cluster: ProcessCluster,
  nodes: readonly number[],
  ...changes: (() => Promise<unknown>)[]
): Promise<void> {
  const load = new VariedLoad(cluster, nodes);
  let complaints: string[];
  try {
    await load.goesOn();
    for (const change of changes) {
      await change();
      await load.goesOn();
    }
  } finally {
    complaints = await load.stop();
  }
  expect(complaints).toEqual([]);
}

describe.each([1, 3])("with %i shards", (shards) => {
  test("each node restarts three times", async () => {
    await withCluster({ shards }, async (cluster) => {
      for (const node of [1, 2, 3, 1, 2, 3, 1, 2, 3]) {
        const others = cluster.running.filter((other) => other !== node);
        await unnoticed(
          cluster,
          others,
          () => cluster.stop(node),
          () => cluster.start(node).then(() => cluster.caughtUp(node)),
        );
      }
    });
  });

  test("a new node replaces the leader", async () => {
    await withCluster({ shards }, async (cluster) => {
      const leader = await cluster.leader();
      await unnoticed(
        cluster,
        cluster.running.filter((node) => node !== leader),
        () => cluster.join(4).then(() => cluster.votes(4)),
        () => cluster.removeRunning(leader),
      );
    });
  });

  test("a shard is added", async () => {
    await withCluster({ shards }, (cluster) =>
      unnoticed(cluster, cluster.running, () => cluster.administer("shards", "add")),
    );
  });
});
