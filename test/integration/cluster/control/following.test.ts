// Leaders follow their clients, and a pin outranks them. Real processes show that each kind of request is counted, and that none fails.
import type { BalancerStatus, HealthList } from "../../../../src/cluster/control/index";
import { eventually, pause } from "../../../support/cluster/deadlines";
import { VariedLoad } from "../../../support/cluster/load/varied-load";
import { withCluster } from "../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../support/cluster/process-cluster";

const SOON_MS = 40_000;
/** The balancer ignores fewer than 50 requests a second. A busy machine may make only a few round trips in that time. */
const PIPELINE = 64;
const KEYS = Array.from({ length: 16 }, (_, at) => `key:${at}`);

/** The command fails while shard 1 changes its leader. */
async function jsonOf<Answer>(cluster: ProcessCluster, ...words: string[]): Promise<Answer | undefined> {
  const text = await cluster.administer(...words, "--json").catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as Answer);
}

async function untilLedBy(cluster: ProcessCluster, node: number): Promise<void> {
  await eventually(SOON_MS, `node ${node} does not lead all shards`, async () => {
    await pause(500);
    const health = await jsonOf<HealthList>(cluster, "nodes", "health");
    return health?.shards.every(({ leader }) => leader === node) === true ? true : undefined;
  });
}

/** A balancer that has just moved with shard 1 needs some reports to be sure, so the load must go on meanwhile. */
async function untilExplained(cluster: ProcessCluster, node: number): Promise<void> {
  const reason = `shards 1, 2, 3: node ${node} is to lead them, because their requests arrive there`;
  await eventually(SOON_MS, `the balancer does not say "${reason}"`, async () => {
    await pause(500);
    return (await cluster.administer("balancer", "status")).includes(reason) ? true : undefined;
  });
}

/** Sends a pipeline of the commands, again and again, until the node leads all shards for that reason. */
async function drawLeaders(cluster: ProcessCluster, node: number, commands: string[][]): Promise<void> {
  const pipeline = Array.from({ length: PIPELINE }, (_, at) => commands[at % commands.length]!);
  const client = await cluster.connect(node);
  const replies = new Set<unknown>();
  let isLed = false;
  const send = async (): Promise<void> => {
    for (; !isLed; await pause(1))
      for (const reply of await Promise.all(pipeline.map((words) => client.send(...words))))
        replies.add(reply);
  };
  await Promise.all([
    send(),
    untilLedBy(cluster, node)
      .then(() => untilExplained(cluster, node))
      .finally(() => {
        isLed = true;
      }),
  ]);
  await client.close();
  expect([...replies]).toEqual(["OK"]);
}

test("leaders follow pipelines, transactions and a pin, and no client gets an error", async () => {
  await withCluster({ shards: 3, flagsOf: (node) => ["--zone", `rack${node}`] }, async (cluster) => {
    await cluster.balanced();
    await drawLeaders(
      cluster,
      2,
      KEYS.map((key) => ["SET", key, "1"]),
    );
    await drawLeaders(cluster, 3, [["MSET", ...KEYS]]);

    const load = new VariedLoad(cluster, [3]);
    await expect(cluster.administer("balancer", "pin", "moon")).rejects.toThrow(
      "The zones are: rack1, rack2, rack3.",
    );
    expect(await cluster.administer("balancer", "pin", "rack1")).toContain("pinned to zone rack1");
    await untilLedBy(cluster, 1);
    await load.goesOn();
    expect(await load.stop()).toEqual([]);
    expect(await jsonOf<BalancerStatus>(cluster, "balancer", "status")).toMatchObject({
      node: 1,
      leaderZone: "rack1",
    });
    expect(await cluster.administer("balancer", "unpin")).toBe("The leaders are not pinned.\n");
  });
});
