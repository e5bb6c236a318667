// Leaders change without a fault all the time: for balance, before a stop, and by FAILOVER. Clients must notice only a delay.
import { eventually } from "../../../support/cluster/deadlines";
import { VariedLoad } from "../../../support/cluster/load/varied-load";
import { withCluster } from "../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../support/cluster/process-cluster";

const HANDOVERS = Number(process.env["BASALT_TEST_HANDOVERS"] ?? 9);
const HANDOVER_MS = 30_000;

/** Lets a node hand over all its groups. Returns false if it leads none. */
async function handOver(cluster: ProcessCluster, node: number): Promise<boolean> {
  const client = await cluster.connect(node);
  const hasBegun = (await client.send("FAILOVER")) === "OK";
  await eventually(HANDOVER_MS, `node ${node} has not handed over`, async () =>
    String(await client.send("INFO", "replication")).includes("no-failover") ? true : undefined,
  );
  await client.close();
  return hasBegun;
}

test.each([1, 3])("with %i shards, handovers cause no error, and no command runs twice", async (shards) => {
  await withCluster({ shards }, async (cluster) => {
    const load = new VariedLoad(cluster);
    for (let done = 0, turn = 0; done < HANDOVERS; turn++) {
      if (!(await handOver(cluster, (turn % 3) + 1))) continue;
      done++;
      await load.goesOn();
    }
    expect(await load.stop()).toEqual([]);
  });
});

async function blockCacheBytes(cluster: ProcessCluster, node: number): Promise<number> {
  const client = await cluster.connect(node);
  const info = String(await client.send("INFO", "memory"));
  await client.close();
  return Number(/used_memory_block_cache:(\d+)/.exec(info)![1]);
}

test.each<[string, (cluster: ProcessCluster, node: number) => Promise<unknown>]>([
  ["FAILOVER", handOver],
  ["a stop", (cluster, node) => cluster.stop(node)],
  ["basalt raft transfer", (cluster) => cluster.raft("transfer")],
])("after %s, the successor has the hot keys in memory before any client asks", async (_, begin) => {
  const keys = Array.from({ length: 20_000 }, (__, at) => `key:${at}`);
  await withCluster({ shards: 1 }, async (cluster) => {
    const first = await cluster.leader();
    const client = await cluster.connect(first);
    await Promise.all(keys.map((key) => client.send("SET", key, key.padEnd(100))));
    await client.close();
    // A restart moves the rows into tables, and empties the block cache.
    const followers = cluster.running.filter((node) => node !== first);
    for (const node of followers) {
      await cluster.caughtUp(node);
      await cluster.stop(node);
      await cluster.start(node);
      await cluster.caughtUp(node);
    }
    const before = await Promise.all(followers.map((node) => blockCacheBytes(cluster, node)));
    await begin(cluster, first);
    const next = await cluster.leader(followers);
    const loaded = (await blockCacheBytes(cluster, next)) - before[followers.indexOf(next)]!;
    expect(loaded).toBeGreaterThan(50 * keys.length);
  });
});

// Over several leaders, a transaction is evaluated more than once.
test.each([
  [1, 50_000],
  [3, 6000],
])("with %i shards, FAILOVER before %i writes of a transaction begins after them", async (shards, writes) => {
  const keys = ["a", "b", "c"];
  await withCluster({ shards }, async (cluster) => {
    await cluster.balanced();
    const first = await cluster.leader();
    const client = await cluster.connect(first);
    const increments = Array.from({ length: writes }, (_, at) => ["INCR", keys[at % keys.length]!]);
    const commands = [["MULTI"], ["FAILOVER"], ...increments, ["EXEC"]];
    const replies = (await Promise.all(commands.map((words) => client.send(...words)))).at(-1);
    expect(Array.isArray(replies) ? [replies[0], replies.length] : replies).toEqual(["OK", writes + 1]);
    await cluster.leader(cluster.running.filter((node) => node !== first));
    const counts = (await client.send("MGET", ...keys)) as string[];
    expect(counts.reduce((sum, count) => sum + Number(count), 0)).toBe(writes);
    await client.close();
  });
});
