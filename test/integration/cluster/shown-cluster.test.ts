// What client libraries and `basalt status` see of three nodes outside cluster mode.
import type { Reply } from "../../../src/formats/resp/index";
import { eventually } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import { ran, runBasalt } from "../../support/processes/command-line";
import { RedisClient } from "../../support/processes/redis-client";

const NO_CLUSTER = { message: "ERR This instance has cluster support disabled" };
const library = (name: string): string[] => ["SETINFO", "LIB-NAME", name];

test("libraries see no cluster or one master, tools see the leaders, and status tells the truth", async () => {
  const flagsOf = (node: number): string[] => (node === 3 ? ["--standalone-clients", "SE.Redis*"] : []);
  await withCluster({ shards: 3, flagsOf }, async (cluster) => {
    const ask = async (node: number, introduction: readonly string[], ...words: string[]): Promise<Reply> => {
      const client = await RedisClient.connect(cluster.endpoint(node)!.port);
      await client.send("CLIENT", ...introduction);
      return client.send(...words).finally(() => client.close());
    };
    const mastersAt = async (node: number, introduction: readonly string[]): Promise<string[]> =>
      String(await ask(node, introduction, "CLUSTER", "NODES")).match(/master.*/g) ?? [];
    await eventually(60_000, "the nodes do not know all leaders and addresses", async () => {
      const maps = await Promise.all(
        [1, 2, 3].map(async (node) => String(await ask(node, ["ID"], "CLUSTER", "NODES"))),
      );
      return maps.every((map) => map.split("master").length > 2 && !map.includes(":0@")) || undefined;
    });

    const standalone = [
      ...["rueidis", "valkey", "SE.Redis-suffix", "NRedisStack(.NET_v8)"].map(library),
      ["SETNAME", "host(SE.Redis-v2.6.66)"],
    ];
    for (const introduction of standalone) {
      for (const subcommand of ["SLOTS", "NODES", "SHARDS"])
        expect(await ask(1, introduction, "CLUSTER", subcommand)).toMatchObject(NO_CLUSTER);
    }
    expect(await ask(3, library("rueidis"), "CLUSTER", "SLOTS")).toHaveLength(1);
    for (const node of [1, 2, 3]) {
      expect(await ask(node, library("SE.Redis"), "INFO", "replication")).toContain("role:master");
      for (const introduction of [
        library("Lettuce"),
        library("valkey-py"),
        ["SETNAME", "lettuce#ClusterTopologyRefresh"],
      ])
        expect(await mastersAt(node, introduction)).toEqual([expect.stringMatching(/ 0-16383$/)]);
      expect(await ask(node, library("jedis"), "CLUSTER", "SHARDS")).toHaveLength(1);
    }

    const statusBecomes = (state: string, text = "") =>
      eventually(60_000, `the status is never ${state}`, async () => {
        const status = await runBasalt("status", "--address", cluster.addressOf(1));
        return status.output.includes(` is ${state}.`) && status.output.includes(text) ? status : undefined;
      });
    expect(await statusBecomes("healthy")).toEqual(ran(0, /Shards: 3 healthy/));
    await cluster.kill(3);
    expect(await statusBecomes("degraded")).toMatchObject({ code: 1 });
    await cluster.kill(2);
    // A leader of shard 1 answers until it notices that it has lost its majority.
    expect(await statusBecomes("unhealthy", "Archive: not known")).toMatchObject({ code: 1 });
  });
});

test("in cluster mode, every library is shown the cluster", async () => {
  await withCluster({ size: 1, flags: ["--cluster-mode", "yes"] }, async (cluster) => {
    const client = await RedisClient.connect(cluster.endpoint(1)!.port);
    await client.send("CLIENT", ...library("rueidis"));
    expect(await client.send("CLUSTER", "NODES").finally(() => client.close())).toContain("myself");
  });
});
