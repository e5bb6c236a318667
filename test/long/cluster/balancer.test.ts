// The balancer with real processes: `basalt nodes` and `basalt balancer`, a joining node, a lost one, and a drained one.
import type { BalancerStatus, HealthList, NodeList } from "../../../src/peers/index";
import { eventually } from "../../cluster/deadlines";
import { withCluster } from "../../cluster/process-cluster";
import type { ProcessCluster } from "../../cluster/process-cluster";

const SOON_MS = 30_000;

/** Repeats a command with --json until its answer is as wanted. */
function until<Answer>(
  cluster: ProcessCluster,
  command: string,
  problem: string,
  isSo: (answer: Answer) => boolean,
): Promise<Answer> {
  return eventually(SOON_MS, problem, async () => {
    // The command fails while a shard has no leader.
    const text = await cluster.administer(...command.split(" "), "--json").catch(() => undefined);
    const answer = text === undefined ? undefined : (JSON.parse(text) as Answer);
    return answer !== undefined && isSo(answer) ? answer : undefined;
  });
}

test("the failure of the balancer's own node enters the history, and its settings stay", async () => {
  await withCluster({ shards: 3, flagsOf: (node) => ["--zone", `rack${node}`] }, async (cluster) => {
    await until<NodeList>(cluster, "nodes list", "the leaders are not spread", ({ nodes }) =>
      nodes.every(({ leaders }) => leaders === 1),
    );
    expect(await cluster.administer("nodes", "list")).toMatch(
      /^2 +127\S+ +rack2 +\d+ % of .* 3 +1 +\d+ % +up$/m,
    );
    expect(await cluster.administer("balancer", "status")).toMatch(
      /is on, and runs on node \d.\nIt has nothing to do/,
    );
    expect(await cluster.administer("nodes", "health")).toMatch(
      /3 healthy, 0 degraded[^]*There has been no failover/,
    );
    await expect(cluster.administer("nodes", "drain", "9")).rejects.toThrow("There is no node 9.");
    await expect(cluster.administer("nodes", "drain", "x")).rejects.toThrow("`x` is no id of a node");
    expect(await cluster.administer("balancer", "off")).toContain("The balancer is off.");

    const failed = await cluster.leader();
    await cluster.kill(failed);
    const { failovers } = await until<HealthList>(
      cluster,
      "nodes health",
      "the failure does not show",
      ({ shards }) =>
        shards.every(
          ({ health, reason }) => health === "degraded" && reason === `node ${failed} does not answer`,
        ),
    );
    expect(failovers).toEqual([
      expect.objectContaining({ shard: 1, from: failed, to: await cluster.leader() }),
    ]);
    await cluster.start(failed);
    await until<HealthList>(cluster, "nodes health", "the node is not back", ({ shards }) =>
      shards.every(({ health }) => health === "healthy"),
    );

    for (const node of cluster.running) await cluster.stop(node);
    await Promise.all([1, 2, 3].map((node) => cluster.start(node)));
    const health = await until<HealthList>(cluster, "nodes health", "there is no answer", () => true);
    expect(health.failovers[0]).toEqual(failovers[0]);
    await until<BalancerStatus>(cluster, "balancer status", "the balancer is on again", ({ isOn }) => !isOn);
  });
}, 120_000);
