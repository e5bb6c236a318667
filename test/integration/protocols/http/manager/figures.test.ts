// The figures that the console shows, on three real nodes that share a disk. The last test takes the majority away.
import { statfsSync } from "node:fs";
import { Client } from "../../../../../src/client/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { ProcessCluster } from "../../../../support/cluster/process-cluster";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { KvClient } from "../../../../support/processes/kv-client";

const WAIT_MS = 40_000;
const KEYS = Array.from({ length: 500 }, (_, at) => `key:${at}`);
let cluster: ProcessCluster;

function clientOf(node: number): Client {
  const address = `127.0.0.1:${cluster.processOf(node).ports["manager"]}`;
  return new Client({ routers: address, managers: address, retryMs: 0 });
}

beforeAll(async () => {
  cluster = await ProcessCluster.found({ shards: 2, flags: ["--manager-port", "0"] });
});
afterAll(() => cluster.close());

// Large values are counted at once, and a cluster of several shards has flushed when it began.
test("a shard has a size before its rows are flushed", async () => {
  const directory = temporaryDirectory("sizes");
  const node = await BasaltProcess.start({
    directory: directory.path,
    flags: ["--manager-port", "0", "--kv-port", "0"],
  });
  try {
    const address = `127.0.0.1:${node.ports["manager"]}`;
    const client = new Client({ routers: address, managers: address });
    const kv = new KvClient(node.ports["kv"]!);
    await Promise.all(KEYS.map((key) => kv.put(key, "x".repeat(100))));
    kv.close();
    await client.query(
      "MSET",
      KEYS.flatMap((key) => [key, "x".repeat(100)]),
    );
    const size = await eventually(WAIT_MS / 2, "the shard has no size", async () => {
      const { bytes } = await client.manager.getShard("1");
      return bytes > 100_000 ? bytes : undefined;
    });
    expect(size).toBeLessThan(200_000);
  } finally {
    await node.kill();
    directory.remove();
  }
});

test("a disk that several nodes share counts once", async () => {
  const sample = await eventually(WAIT_MS, "no sample covers all nodes", async () =>
    (await clientOf(1).manager.traffic(5)).samples.find(({ nodes }) => nodes === 3),
  );
  const { blocks, bsize } = statfsSync(cluster.directoryOf(1));
  expect(sample.disk_bytes).toBe(blocks * bsize);
});

test("a merge ends with its keys, although the shard has the receipts of forwarded writes", async () => {
  for (const node of cluster.running)
    await Promise.all(KEYS.slice(0, 20).map((key) => clientOf(node).query("APPEND", [key, "y"])));
  const { manager } = clientOf(1);
  const { id } = await manager.mergeShards({ source_shard_ids: ["1", "2"] });
  // Receipts are kept for a minute.
  const job = await manager.waitForJob(id, { signal: AbortSignal.timeout(WAIT_MS) });
  expect([job.status, (await manager.listShards()).length]).toEqual(["completed", 1]);
});

test("an outage has no latency of zero: it shows how long requests wait, and that they fail", async () => {
  await Promise.all([cluster.kill(1), cluster.kill(2)]);
  const client = clientOf(3);
  const refused = client.query("SET a b").catch((error: unknown) => error);
  const waiting = await eventually(WAIT_MS, "no sample shows the wait", async () =>
    (await client.manager.traffic(60)).samples.find(
      (sample) => sample.longest_wait_ms > 2000 && sample.requests_per_second === 0,
    ),
  );
  expect(waiting).toMatchObject({ latency_p50_ms: null, latency_p99_ms: null, nodes: 1 });
  expect(await client.manager.listShards()).toMatchObject([{ leader: null, load: 0 }]);
  // Nobody has asked this node for the charts before.
  expect((await client.manager.traffic(600, { node: "1" })).samples).not.toEqual([]);
  expect(await refused).toBeInstanceOf(Error);
  await eventually(WAIT_MS, "no sample shows the error", async () =>
    (await client.manager.traffic(60)).samples.find(
      (sample) => sample.time > waiting.time && sample.errors_per_second > 0,
    ),
  );
});
