// One node of three has a small disk, which fills up. The cluster goes on, and the node protects itself. When a second disk
// runs short, the cluster refuses further data.
import { randomBytes } from "node:crypto";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { placesWithSmallDisk } from "../../support/cluster/small-disk-places";
import { ReplyError } from "../../../src/formats/resp/index";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import type { RedisClient } from "../../support/processes/redis-client";
import { canMount } from "../../support/processes/small-disk";

const SMALL = 3;
/** The small disk has 256 MiB. */
const FLAGS = ["--min-free-disk", "208MiB", "--write-buffer-bytes", "8MiB"];
const MiB = 2 ** 20;
/** More than fits into the small disk. */
const MAX_VALUES = 600;
const MORE_VALUES = 200;
const WAIT_MS = 20_000;

function isPossible(): boolean {
  const directory = temporaryDirectory("mount");
  const can = canMount(directory.path);
  directory.remove();
  if (!can) process.stdout.write("a node's full disk is not tested: mounts are not allowed here\n");
  return can;
}

async function write(client: RedisClient, key: string): Promise<void> {
  const reply = await client.send("SET", key, randomBytes(MiB / 2).toString("latin1"));
  if (reply !== "OK") throw new Error(`SET ${key} answered ${String(reply)}`);
}

async function freeMiB(client: RedisClient): Promise<number> {
  const info = String(await client.send("INFO", "persistence"));
  return Number(/disk_free_bytes:(\d+)/.exec(info)?.[1]) / MiB;
}

async function setMinimum(cluster: ProcessCluster, node: number, bytes: number): Promise<void> {
  const client = await cluster.connect(node);
  expect(await client.send("CONFIG", "SET", "min-free-disk", bytes)).toBe("OK");
  await client.close();
}

(isPossible() ? test : test.skip).each([
  ["follower", 1],
  ["leader", SMALL],
])("a %s's disk that fills up ends neither that node nor the cluster", async (_role, leader) => {
  await withCluster({ places: placesWithSmallDisk(SMALL), flags: FLAGS }, async (cluster) => {
    if ((await cluster.leader()) !== leader) await cluster.raft("transfer", String(leader));
    await cluster.leader([leader]);
    const client = await cluster.connect(1);
    const small = await cluster.connect(SMALL);
    let last = 0;
    for (; !cluster.logOf(SMALL).includes("takes no more data"); last++) {
      if (last > MAX_VALUES) throw new Error("the small disk should be full by now");
      await write(client, `k${last}`);
    }
    // The others take another 100 MiB.
    for (let more = 0; more < MORE_VALUES; more++) await write(client, `more${more}`);
    expect(await freeMiB(small)).toBeGreaterThan(150);
    // The node still serves clients, with the leader's help.
    expect(await small.send("STRLEN", `more${MORE_VALUES - 1}`)).toBe(MiB / 2);

    // Another disk is short, so there is no majority with space. With several shards, this node may lead that of k0.
    const second = (await cluster.leader([1, 2])) === 1 ? 2 : 1;
    await setMinimum(cluster, second, 2 ** 50);
    const refused = await eventually(WAIT_MS, "data is still accepted", async () => {
      const reply = await client.send("SET", "k0", "v");
      return reply instanceof ReplyError ? reply.message : undefined;
    });
    expect(refused).toMatch(/^OOM command not allowed when (too few nodes|the leader)/);
    expect(await client.send("STRLEN", "k0")).toBeGreaterThan(0);
    expect(await client.send("DEL", "k0")).toBe(1);
    expect(await client.send("FLUSHALL")).toBe("OK");
    await setMinimum(cluster, second, 0);
    await eventually(WAIT_MS, "data is still refused", async () =>
      (await client.send("SET", "k0", "v")) === "OK" ? true : undefined,
    );
    await Promise.all([client.close(), small.close()]);
  });
});
