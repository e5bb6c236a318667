// The balancer with real processes: `basalt nodes` and `basalt balancer`, a joining node, a lost one, and a drained one.
import type {
  BalancerStatus,
  HealthList,
  NodeList,
} from "../../../src/cluster/control/balancer/balancer-administration";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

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
    await until<BalancerStatus>(
      cluster,
      "balancer status",
      "the balancer still holds back",
      ({ obstacles }) => obstacles.length === 0,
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

test("joining nodes get their share, a lost one is replaced, and a drained one can leave; no key is lost", async () => {
  const keys = Array.from({ length: 3000 }, (_, at) => `key:${at}`);
  await withCluster({ shards: 3, flags: ["--replace-after", "5s"] }, async (cluster) => {
    const expectKeys = async (): Promise<void> => {
      const reader = await cluster.connect(cluster.running.at(-1)!);
      expect(await Promise.all(keys.map((key) => reader.send("GET", key)))).toEqual(keys);
      await reader.close();
    };
    const isEven =
      (count: number) =>
      ({ nodes }: NodeList): boolean => {
        const replicas = nodes.filter(({ state }) => state === "up").map((each) => each.replicas - 1);
        return (
          replicas.length === count &&
          replicas.reduce((sum, each) => sum + each) === 9 &&
          Math.max(...replicas) - Math.min(...replicas) <= 1
        );
      };
    const rests = (): Promise<unknown> =>
      until<BalancerStatus>(
        cluster,
        "balancer status",
        "the balancer does not rest",
        ({ hasJob, changingShards }) => !hasJob && changingShards.length === 0,
      );
    const writer = await cluster.connect(1);
    await Promise.all(keys.map((key) => writer.send("SET", key, key)));
    await writer.close();
    await expect(cluster.administer("nodes", "drain", "3")).rejects.toThrow(
      "only 2 other nodes could hold them",
    );

    for (const node of [4, 5]) await cluster.join(node);
    await until<NodeList>(cluster, "nodes list", "the new nodes have not got their share", isEven(5));
    await rests();
    expect(await cluster.administer("balancer", "status")).toContain(
      "move the keys of shard 1 to a new shard",
    );
    await expectKeys();

    await cluster.kill(2);
    await until<NodeList>(cluster, "nodes list", "the lost node has not been replaced", isEven(4));
    await until<HealthList>(cluster, "nodes health", "some shards lack a copy", ({ shards }) =>
      shards.every(({ health }) => health === "healthy"),
    );
    expect(await cluster.administer("nodes", "list")).toMatch(/^2 .* lost, silent for/m);
    await expectKeys();
    await cluster.raft("remove", "2");

    const drained = await cluster.leader();
    expect(await cluster.administer("nodes", "drain", String(drained), "--wait")).toContain(
      `Node ${drained} is drained.`,
    );
    expect(await cluster.leader()).not.toBe(drained);
    await cluster.removeRunning(drained);
    await until<NodeList>(cluster, "nodes list", "three nodes do not hold all shards", isEven(3));
    await expectKeys();
    await cluster.raft("check");
  });
}, 180_000);

test("with several nodes on each machine, every shard survives the loss of a machine", async () => {
  const machineOf = (node: number): string => "aaabbc"[node - 1]!;
  const flagsOf = (node: number): string[] => ["--zone", machineOf(node), "--replicas", "3"];
  await withCluster({ size: 6, shards: 3, flagsOf }, async (cluster) => {
    await until<HealthList>(
      cluster,
      "nodes health",
      "a machine has the majority of a shard",
      ({ shards }) =>
        shards.length === 4 &&
        shards.every(
          ({ replicas }) => 2 * replicas.filter((node) => machineOf(node) === "a").length < replicas.length,
        ),
    );
    await until<BalancerStatus>(
      cluster,
      "balancer status",
      "the balancer does not rest",
      ({ hasJob, changingShards }) => !hasJob && changingShards.length === 0,
    );
    await Promise.all([1, 2, 3].map((node) => cluster.kill(node)));
    await cluster.serves();
    const redis = await cluster.connect(6);
    expect(await redis.send("MSET", ...Array.from({ length: 40 }, (_, at) => String(at)))).toBe("OK");
    await redis.close();
  });
}, 120_000);
