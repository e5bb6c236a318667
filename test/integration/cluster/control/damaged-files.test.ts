// A byte of a file changes on one node. The node gets its data back from the others without any command, and its process never ends.
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { withCluster } from "../../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../../support/cluster/process-cluster";
import { FILE_KINDS, flipByte, largestFile } from "../../../support/processes/flipped-bytes";
import type { FileKind } from "../../../support/processes/flipped-bytes";

const WAIT_MS = 60_000;
const KEYS = Array.from({ length: 3000 }, (_, at) => `key:${at}`);
const VALUES = KEYS.map((key) => `value of ${key}`);
const COMPLETE = "the repair is complete";
const DAMAGE_AT = 0.3;
const NO_CHECK = ["--scrub-rate", "0"];

async function fill(cluster: ProcessCluster): Promise<void> {
  const client = await cluster.connect(1);
  await Promise.all(KEYS.map((key, at) => client.send("SET", key, VALUES[at]!)));
  await client.close();
  for (const node of cluster.running) {
    await cluster.caughtUp(node);
    const member = (): string => readFileSync(join(cluster.directoryOf(node), "member"), "utf8");
    await eventually(WAIT_MS, "the node has not noted the others", () =>
      existsSync(join(cluster.directoryOf(node), "member")) && !member().includes("[]") ? true : undefined,
    );
  }
}

function damage(cluster: ProcessCluster, node: number, kind: FileKind): string {
  const file = largestFile(cluster.directoryOf(node), kind)!;
  flipByte(file, DAMAGE_AT);
  return file;
}

async function logs(cluster: ProcessCluster, node: number, text: string, times = 1): Promise<void> {
  await eventually(WAIT_MS, `node ${node} has not logged "${text}"`, () =>
    cluster.logOf(node).split(text).length > times ? true : undefined,
  );
}

/** From the node's own copy. Keys that got no value are left out. */
async function ownValues(cluster: ProcessCluster, node: number): Promise<unknown[]> {
  const client = await cluster.connect(node);
  await client.send("READONLY");
  const replies = await Promise.all(
    KEYS.map((key) => client.send("GET", key).catch((error: Error) => error)),
  );
  await client.close();
  return replies.filter((reply) => typeof reply === "string" || reply === null);
}

async function expectWhole(cluster: ProcessCluster, node: number, repairs = 1): Promise<void> {
  await logs(cluster, node, COMPLETE, repairs);
  await cluster.caughtUp(node);
  await cluster.votes(node);
  expect(await ownValues(cluster, node)).toEqual(VALUES);
}

test("each kind of file is repaired, and the damaged log is kept", async () => {
  await withCluster({ shards: 3 }, async (cluster) => {
    await fill(cluster);
    for (const [round, kind] of (Object.keys(FILE_KINDS) as FileKind[]).entries()) {
      const node = 1 + (round % 3);
      await cluster.stop(node);
      if (kind === "a table of the log") {
        // A start writes the write-ahead log into tables.
        await cluster.start(node);
        await cluster.stop(node);
      }
      const file = damage(cluster, node, kind);
      const damaged = readFileSync(file);
      await cluster.start(node);
      await expectWhole(cluster, node, 1 + Math.floor(round / 3));
      if (kind !== "the write-ahead log") continue;
      expect(readFileSync(join(cluster.directoryOf(node), "log", "damaged", basename(file)))).toEqual(
        damaged,
      );
    }
  });
});

test("damage that a client meets gives it no wrong value, and is repaired", async () => {
  await withCluster({ flags: [...NO_CHECK, "--sweep-rate", "1"] }, async (cluster) => {
    await fill(cluster);
    await cluster.stop(3);
    damage(cluster, 3, "a table of the data");
    await cluster.start(3);
    const values = await ownValues(cluster, 3).catch(() => []);
    expect(values.filter((value) => !VALUES.includes(value as string))).toEqual([]);
    await expectWhole(cluster, 3);
  });
});

test("a node keeps its files and its vote while a shard needs them", async () => {
  await withCluster({ flags: ["--sweep-rate", "1"] }, async (cluster) => {
    await fill(cluster);
    await cluster.stop(3);
    await cluster.kill(2);
    const file = damage(cluster, 3, "a table of the data");
    await cluster.start(3);
    // The check of the files finds it, or a read of the sweeper if the node leads.
    await logs(cluster, 3, " damaged");
    // Each read of the damaged block restarts the node, and any key may lie there. So the byte returns, as after a disk's passing fault.
    flipByte(file, DAMAGE_AT);
    await logs(cluster, 3, "has no majority without node 3");
    await cluster.caughtUp(3);
    expect(await ownValues(cluster, 3)).toEqual(VALUES);
    await eventually(WAIT_MS, "health does not show the damage", async () => {
      const health = await cluster
        .administer("nodes", "health")
        .catch(({ stdout }: { stdout?: string }) => stdout);
      return health?.includes("3 has damaged data that cannot be repaired") === true || undefined;
    });
    expect(cluster.logOf(3)).not.toContain("joins again");
    await cluster.start(2);
    await expectWhole(cluster, 3);
  });
});

test("a node that has lost its log helps no other node to a majority", async () => {
  await withCluster({}, async (cluster) => {
    await fill(cluster);
    await cluster.stop(1);
    const client = await cluster.connect(await cluster.leader());
    expect(await client.send("SET", "promised", "by 2 and 3")).toBe("OK");
    await client.close();
    await Promise.all([cluster.kill(2), cluster.kill(3)]);
    const file = damage(cluster, 3, "the write-ahead log");
    const damaged = readFileSync(file);
    await cluster.start(1);
    const starting = cluster.start(3);
    await logs(cluster, 3, "It cannot be repaired yet");
    await expect(cluster.leader([1], 3000)).rejects.toThrow("none of the nodes");
    expect(readFileSync(file)).toEqual(damaged);
    await cluster.start(2);
    await starting;
    await expectWhole(cluster, 3);
    const reader = await cluster.connect(3);
    expect(await reader.send("GET", "promised")).toBe("by 2 and 3");
    await reader.close();
  });
});

test("a node that an administrator has removed does not return", async () => {
  await withCluster({}, async (cluster) => {
    await fill(cluster);
    await cluster.stop(3);
    await cluster.raft("remove", "3");
    damage(cluster, 3, "the write-ahead log");
    await expect(cluster.start(3)).rejects.toThrow("Node 3 was removed from the cluster");
    cluster.surprises.length = 0;
  });
});

test("among more nodes than copies, the shards of the damaged node lose nothing", async () => {
  await withCluster({ shards: 4, flags: ["--replicas", "3"] }, async (cluster) => {
    await cluster.join(4);
    await cluster.votes(4);
    await fill(cluster);
    await cluster.stop(2);
    damage(cluster, 2, "the write-ahead log");
    await cluster.start(2);
    await logs(cluster, 2, COMPLETE);
    const reader = await cluster.connect(2);
    expect(await reader.send("MGET", ...KEYS)).toEqual(VALUES);
    await reader.close();
  });
});
