// Keys move between the shards of real processes, and clients notice nothing.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { Cluster } from "ioredis";
import { createCluster } from "redis";
import { SeededRandom, slotOfString } from "../../../src/base/primitives/index";
import type { NodeList } from "../../../src/cluster/control/balancer/balancer-administration";
import { eventually } from "../../support/cluster/deadlines";
import { CountingClient, FORMS, Tally } from "../../support/cluster/load/counting-clients";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const JOBS = [
  "shards add --move",
  "reshard split 2",
  "reshard move 0-16383 3",
  "reshard rollback 3",
  "reshard move 4000-12000 1",
];

async function reshard(cluster: ProcessCluster): Promise<void> {
  for (const job of JOBS) expect(await cluster.administer(...job.split(" "))).toContain("is done");
}

test("clients that know each reply in advance get it, and SCAN finds every key", async () => {
  await withCluster({ shards: 3 }, async (cluster) => {
    const scanner = await cluster.connect(2);
    const lasting = Array.from({ length: 2000 }, (_, at) => `lasting:${at}`);
    await Promise.all(lasting.map((key) => scanner.send("SET", key, "x")));
    const [tally, random] = [new Tally(), new SeededRandom(1)];
    const clients: CountingClient[] = [];
    for (const form of Object.keys(FORMS))
      for (const node of cluster.running)
        clients.push(
          new CountingClient(
            `client${clients.length}`,
            await cluster.connect(node),
            form,
            random.fork(),
            tally,
          ),
        );
    const state = { isMoving: true };
    const moved = reshard(cluster).finally(() => {
      state.isMoving = false;
    });
    let scans = 0;
    for (; state.isMoving; scans++) {
      const found = new Set<string>();
      let cursor = "0";
      do {
        const [next, keys] = (await scanner.send("SCAN", cursor, "MATCH", "lasting:*", "COUNT", 50)) as [
          string,
          string[],
        ];
        for (const key of keys) found.add(key);
        cursor = next;
      } while (cursor !== "0");
      expect(found.size).toBe(lasting.length);
    }
    await moved;
    await Promise.all([scanner.close(), ...clients.map((client) => client.stop())]);
    process.stdout.write(
      `${tally.commands} commands, ${scans} scans, longest pause ${Math.round(tally.longestPauseMs)} ms\n`,
    );
    expect(tally.mistakes).toEqual([]);
    expect(Math.min(...clients.map(({ rounds }) => rounds))).toBeGreaterThan(10);
    await cluster.raft("check");
  });
}, 300_000);

test("in cluster mode, ioredis, node-redis and redis-cli follow by themselves", async () => {
  await withCluster({ shards: 3, flags: ["--cluster-mode", "yes"] }, async (cluster) => {
    await cluster.balanced();
    const { host, port } = cluster.endpoint(1)!;
    const ioredis = new Cluster([{ host, port }]);
    const nodeRedis = await createCluster({ rootNodes: [{ socket: { host, port } }] }).connect();
    const increments: Record<string, (key: string) => Promise<number | string>> = {
      ioredis: (key) => ioredis.incr(key),
      nodeRedis: (key) => nodeRedis.incr(key),
      cli: async (key) =>
        (await promisify(execFile)("redis-cli", ["-c", "-p", String(port), "incr", key])).stdout.trim(),
    };
    const state = { isMoving: true };
    const counted = Object.entries(increments).map(async ([name, increment]) => {
      let round = 0;
      while (state.isMoving) {
        round++;
        for (let at = 0; at < 20; at++)
          expect([name, String(await increment(`${name}:${at}`))]).toEqual([name, String(round)]);
      }
      expect(round).toBeGreaterThan(3);
    });
    try {
      await Promise.all([
        reshard(cluster).finally(() => {
          state.isMoving = false;
        }),
        ...counted,
      ]);
    } finally {
      ioredis.disconnect();
      nodeRedis.destroy();
    }
  });
}, 300_000);

test("a key of 1 GB moves while it is written, and its old shard frees the space", async () => {
  await withCluster({ size: 1, shards: 2 }, async (cluster) => {
    const client = await cluster.connect(1);
    const fields = 1000;
    const value = (): string => randomBytes(750_000).toString("base64");
    for (let field = 0; field < fields; field++) await client.send("HSET", "giant", field, value());
    const first = await client.send("HGET", "giant", 0);
    const usedBytes = async (): Promise<number> =>
      (JSON.parse(await cluster.administer("nodes", "list", "--json")) as NodeList).nodes[0]!.dataBytes;
    const slot = String(slotOfString("giant"));
    const plan = await cluster.administer("reshard", "move", slot, "1", "--dry-run").catch(() => undefined);
    const state = { isMoving: true };
    const moved = cluster
      .administer("reshard", "move", slot, plan === undefined ? "2" : "1", "--rate", "0")
      .finally(() => {
        state.isMoving = false;
      });
    let count = 0;
    while (state.isMoving) expect(await client.send("HINCRBY", "giant", "count", 1)).toBe(++count);
    expect(await moved).toMatch(/1 slot moved \(9\d\d.\d MiB\)/);
    expect([await client.send("HLEN", "giant"), await client.send("HGET", "giant", 0)]).toEqual([
      fields + 1,
      first,
    ]);
    await eventually(180_000, "the old copy is still on the disk", async () =>
      (await usedBytes()) < 1.3e9 ? true : undefined,
    );
    await client.close();
  });
}, 600_000);
