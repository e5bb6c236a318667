// Six nodes keep three copies of each shard. So each node stores about half of the data, and still answers every request.
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { PlacementMessage } from "../../../src/cluster/control/replicas/replica-administration";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";

const PATIENCE_MS = 90_000;
/** As the manual promises. */
const RECLAIM_MS = 120_000;
const TIMEOUT_MS = 400_000;
const NODES = [1, 2, 3, 4, 5, 6];
/** Longer values would stay in the log. */
const VALUE_BYTES = 512;
const KEYS_AT_ONCE = 1000;
/** Random values cannot be compressed. */
const DATA = new Map(
  Array.from({ length: 60_000 }, (_, at) => [
    `key:${at}`,
    randomBytes(VALUE_BYTES * 0.75).toString("base64"),
  ]),
);
const DATA_BYTES = DATA.size * VALUE_BYTES;

async function settled(cluster: ProcessCluster, copies: number): Promise<PlacementMessage["shards"]> {
  return eventually(PATIENCE_MS, `the shards do not have ${copies} copies`, async () => {
    const { shards } = JSON.parse(await cluster.administer("replicas", "list", "--json")) as PlacementMessage;
    const placed = shards.slice(1);
    return placed.every(
      ({ voters, isChanging, leader }) => voters.length === copies && !isChanging && leader !== 0,
    )
      ? placed
      : undefined;
  });
}

async function expectEverythingThrough(cluster: ProcessCluster, node: number): Promise<void> {
  const client = await cluster.connect(node);
  const keys = [...DATA.keys()].filter((_, at) => at % 100 === node);
  expect(await Promise.all(keys.map((key) => client.send("GET", key)))).toEqual(
    keys.map((key) => DATA.get(key)),
  );
  const some = keys.slice(0, 30);
  expect(await client.send("MSET", ...some.flatMap((key) => [key, DATA.get(key)!]))).toBe("OK");
  expect(await client.send("MGET", ...some)).toEqual(some.map((key) => DATA.get(key)));
  await client.close();
}

/** The rows that the node has, as `basalt raft check` counts them. */
async function rowsByNode(cluster: ProcessCluster): Promise<ReadonlyMap<number, number>> {
  const rows = new Map<number, number>();
  for (const [, node, count] of (await cluster.raft("check")).matchAll(/^node (\d+): (\d+) rows/gm)) {
    rows.set(Number(node), (rows.get(Number(node)) ?? 0) + Number(count));
  }
  return rows;
}

/** The size of the files with rows. The log keeps its latest entries, so it does not count. */
function storedBytes(cluster: ProcessCluster, node: number): number {
  const directory = join(cluster.directoryOf(node), "data");
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) =>
    /\.(sst|blob)$/.test(name),
  );
  return files.reduce(
    (sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

test(
  "six nodes hold half of the data each, answer everything, lose one node for good, and give space back",
  async () => {
    await withCluster({ size: 6, shards: 13, flags: ["--replicas", "3"] }, async (cluster) => {
      await cluster.administer("balancer", "off");
      const [shard] = await settled(cluster, 3);
      const writer = await cluster.connect(1);
      const pairs = [...DATA];
      for (let at = 0; at < pairs.length; at += KEYS_AT_ONCE)
        expect(await writer.send("MSET", ...pairs.slice(at, at + KEYS_AT_ONCE).flat())).toBe("OK");
      await writer.close();
      for (const node of NODES) await expectEverythingThrough(cluster, node);
      // Shard 1 is on every node, with a thirteenth of the keys.
      const rows = [...(await rowsByNode(cluster)).values()];
      const allRows = rows.reduce((sum, count) => sum + count, 0) / (3 + 3 / 13);
      expect(rows.map((count) => count / allRows).filter((share) => share < 0.4 || share > 0.65)).toEqual([]);
      expect(await cluster.administer("shards", "list")).toMatch(/^2 .* \d, \d, \d$/m);

      // The copy's new node fails during the move.
      const [from, to] = [shard!.voters[0]!, NODES.find((node) => !shard!.voters.includes(node))!];
      await cluster.administer("replicas", "move", "2", String(from), String(to));
      await cluster.kill(to);
      await cluster.start(to);
      expect((await settled(cluster, 3))[0]!.voters.toSorted()).toEqual(
        [...shard!.voters.slice(1), to].toSorted(),
      );

      await cluster.kill(6);
      expect(await cluster.raft("status").catch((error: { stdout: string }) => error.stdout)).toMatch(
        /^Node 6 does not answer, and should have shards /m,
      );
      await eventually(PATIENCE_MS, "node 6 is not removed", () =>
        cluster.raft("remove", "6").catch(() => undefined),
      );
      expect((await settled(cluster, 3)).filter(({ voters }) => voters.includes(6))).toEqual([]);
      await cluster.join(6);
      await expectEverythingThrough(cluster, 6);
      expect([...(await rowsByNode(cluster)).keys()].toSorted()).toEqual(NODES);

      // A clean stop writes everything to files.
      await cluster.stop(1);
      const before = storedBytes(cluster, 1);
      await cluster.start(1);
      await cluster.administer("replicas", "set", "1");
      await settled(cluster, 1);
      for (const node of NODES) await expectEverythingThrough(cluster, node);
      expect(before).toBeGreaterThan(0.4 * DATA_BYTES);
      await eventually(RECLAIM_MS, "the space does not come back", () =>
        Promise.resolve(storedBytes(cluster, 1) < 0.65 * before || undefined),
      );
      const counter = await cluster.connect(2);
      expect(await counter.send("DBSIZE")).toBe(DATA.size);
      await counter.close();
    });
  },
  TIMEOUT_MS,
);

test(
  "with more nodes than copies, a learner gets every shard, a promotion gives it a vote, and a removal hands its copies on",
  async () => {
    await withCluster({ size: 2, shards: 3, flags: ["--replicas", "1"] }, async (cluster) => {
      await cluster.administer("balancer", "off");
      await settled(cluster, 1);
      const client = await cluster.connect(1);
      const keys = [...DATA.keys()].slice(0, 50);
      expect(await client.send("MSET", ...keys.flatMap((key) => [key, key]))).toBe("OK");
      await client.close();
      await cluster.raft("add", "3", "127.0.0.1:1", "learner");
      await cluster.join(3);
      await eventually(PATIENCE_MS, "the learner lacks shards", async () =>
        (await settled(cluster, 1)).every(({ learners }) => learners.includes(3)) ? true : undefined,
      );
      expect([...(await rowsByNode(cluster)).keys()].toSorted()).toEqual([1, 2, 3]);
      expect(await cluster.raft("promote", "3")).toBe("Node 3 is now a voter.\n");
      await cluster.removeRunning(1);
      await cluster.administer("replicas", "set", "2");
      for (const shard of await settled(cluster, 2))
        expect(shard).toMatchObject({ voters: [2, 3], learners: [] });
      const reader = await cluster.connect(3);
      expect(await reader.send("MGET", ...keys)).toEqual(keys);
      await reader.close();
      await expect(cluster.administer("replicas", "move", "1", "2", "3")).rejects.toThrow(
        "Shard 1 stores the catalog",
      );
      await expect(cluster.administer("replicas", "move", "2", "2", "9")).rejects.toThrow(
        "Node 9 cannot take the copy",
      );
      await expect(cluster.administer("replicas", "set", "0")).rejects.toThrow("`0` is not a whole number");
      expect(JSON.parse(await cluster.raft("status", "--json"))).toMatchObject({ isWell: true });
      expect(JSON.parse(await cluster.raft("check", "--json"))).toMatchObject({ areSame: true });
    });
  },
  TIMEOUT_MS,
);
