// Tests that every node answers clients of Redis Sentinel, and tells them about a new leader.
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";
import type { Reply } from "../../../../../src/formats/resp/index";

/** A map in RESP2, as an object. */
function fieldsOf(reply: Reply | undefined): Record<string, Reply> {
  const items = Array.isArray(reply) ? reply : [];
  return Object.fromEntries(items.flatMap((name, i) => (i % 2 === 0 ? [[String(name), items[i + 1]!]] : [])));
}

function listOf(reply: Reply): Record<string, Reply>[] {
  return Array.isArray(reply) ? reply.map(fieldsOf) : [];
}

describe("SENTINEL", () => {
  test("every node knows the leader as the master, by any name", () => {
    const cluster = new RedisCluster();
    cluster.lead(2);
    for (const node of [1, 2, 3]) {
      const client = cluster.connect(node);
      for (const name of ["mymaster", "any"]) {
        expect(client.call("SENTINEL", "get-master-addr-by-name", name)).toEqual(["10.0.0.2", "6379"]);
        expect(fieldsOf(client.call("SENTINEL", "MASTER", name))).toMatchObject({
          name,
          ip: "10.0.0.2",
          port: "6379",
          flags: "master",
          "num-slaves": "2",
          "num-other-sentinels": "2",
          quorum: "2",
        });
      }
      const replicas = listOf(client.call("SENTINEL", "REPLICAS", "mymaster"));
      expect(replicas.map(({ name, flags }) => [name, flags])).toEqual([
        ["10.0.0.1:6379", "slave"],
        ["10.0.0.3:6379", "slave"],
      ]);
      const sentinels = listOf(client.call("SENTINEL", "SENTINELS", "mymaster"));
      expect(sentinels.map(({ ip }) => ip)).toEqual(
        [1, 2, 3].filter((other) => other !== node).map((other) => `10.0.0.${other}`),
      );
      expect(client.call("SENTINEL", "CKQUORUM", "mymaster")).toMatch(/^OK 3 usable Sentinels/);
      expect(client.call("SENTINEL", "MYID")).toBe(client.call("CLUSTER", "MYID"));
      expect(listOf(client.call("SENTINEL", "MASTERS")).map(({ name }) => name)).toEqual(["mymaster"]);
    }
  });

  test("if a name is set, the master has no other", () => {
    const cluster = new RedisCluster({ settings: { sentinelMaster: "orders" } });
    cluster.lead(1);
    const client = cluster.connect(2);
    expect(client.call("SENTINEL", "get-master-addr-by-name", "orders")).toEqual(["10.0.0.1", "6379"]);
    expect(client.call("SENTINEL", "get-master-addr-by-name", "mymaster")).toBeNull();
    for (const subcommand of ["MASTER", "REPLICAS", "SENTINELS", "CKQUORUM"]) {
      expect(client.call("SENTINEL", subcommand, "mymaster")).toBe("ERR No such master with that name");
    }
    expect(client.call("CONFIG", "SET", "sentinel-master", "")).toBe("OK");
    expect(client.call("SENTINEL", "get-master-addr-by-name", "mymaster")).toEqual(["10.0.0.1", "6379"]);
  });

  test("the clients of each node are told about a new leader once, by each name that was asked for", () => {
    const cluster = new RedisCluster();
    cluster.lead(1);
    tellAll(cluster);
    const client = cluster.connect(3);
    client.call("SENTINEL", "get-master-addr-by-name", "orders");
    client.call("SUBSCRIBE", "+switch-master");
    const patterns = cluster.connect(1);
    patterns.call("PSUBSCRIBE", "+sl*");
    cluster.lead(2);
    tellAll(cluster);
    tellAll(cluster);
    expect(messagesOf(client)).toEqual([
      "mymaster 10.0.0.1 6379 10.0.0.2 6379",
      "orders 10.0.0.1 6379 10.0.0.2 6379",
    ]);
    expect(messagesOf(patterns)).toEqual([
      "slave 10.0.0.1:6379 10.0.0.1 6379 @ mymaster 10.0.0.2 6379",
      "slave 10.0.0.3:6379 10.0.0.3 6379 @ mymaster 10.0.0.2 6379",
    ]);
  });

  function tellAll(cluster: RedisCluster): void {
    for (const { server } of cluster.nodes.values()) server.leaderChanged();
    cluster.settle();
  }

  function messagesOf(client: ClusterClient): unknown[] {
    return client.taken().map((message) => (Array.isArray(message) ? message.at(-1) : message));
  }
});
