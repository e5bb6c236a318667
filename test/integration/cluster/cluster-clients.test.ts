// Clients that know Redis Cluster or Redis Sentinel must work unchanged, and find the new leader by themselves after a
// failover.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Cluster, Redis } from "ioredis";
import { createCluster, createSentinel } from "redis";
import { ListeningCluster } from "../../support/processes/listening-cluster";

const run = promisify(execFile);
let nodes: ListeningCluster;

beforeEach(async () => {
  nodes = await ListeningCluster.start();
});

afterEach(() => nodes.stop());

const pause = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

/** Calls `act` until it succeeds. Clients may report errors while no node leads. */
async function eventually<T>(act: () => Promise<T>): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await act();
    } catch (error) {
      if (tries === 100) throw error;
      await pause(100);
    }
  }
}

test("ioredis Cluster finds the leader, follows a failover and reads from followers", async () => {
  const client = new Cluster(nodes.endpoints.slice(1, 2), { scaleReads: "slave" });
  client.on("error", () => undefined);
  for (let i = 0; i < 20; i++) expect(await client.set(`key:${i}`, i)).toBe("OK");
  expect(client.nodes("master").map(({ options }) => options.port)).toEqual([nodes.ports.get(1)]);
  expect(client.nodes("slave")).toHaveLength(2);
  await eventually(async () => expect(await client.get("key:7")).toBe("7"));
  expect(await client.multi().incr("{n}a").incr("{n}b").exec()).toEqual([
    [null, 1],
    [null, 1],
  ]);

  await nodes.kill(1);
  expect(await eventually(() => client.set("after", "failover"))).toBe("OK");
  await eventually(async () => expect(await client.get("key:7")).toBe("7"));
  client.disconnect();
});

test("node-redis createCluster finds the leader and follows a failover", async () => {
  const client = createCluster({
    rootNodes: nodes.endpoints.map(({ port }) => ({ url: `redis://127.0.0.1:${port}` })),
    useReplicas: true,
    // By default, it looks for a new leader after 5 seconds, and commands wait for the old one.
    topologyRefreshOnReconnectionAttemptStrategy: 200,
    defaults: { disableOfflineQueue: true },
  });
  client.on("error", () => undefined);
  await client.connect();
  for (let i = 0; i < 20; i++) expect(await client.set(`key:${i}`, i)).toBe("OK");
  await eventually(async () => expect(await client.get("key:7")).toBe("7"));
  await nodes.kill(1);
  expect(await eventually(() => client.set("after", "failover"))).toBe("OK");
  await eventually(async () => expect(await client.get("after")).toBe("failover"));
  client.destroy();
});

test("redis-cli -c follows redirections", async () => {
  const port = String(nodes.ports.get(2));
  const { stdout } = await run("redis-cli", ["-c", "-p", port, "SET", "key", "value"]);
  expect(stdout).toBe("OK\n");
  const check = await run("redis-cli", ["--cluster", "check", `127.0.0.1:${port}`]);
  expect(check.stdout).toContain("[OK] All nodes agree about slots configuration.");
  expect(check.stdout).toContain("[OK] All 16384 slots covered.");
});

test("ioredis follows a failover by Sentinel", async () => {
  const client = new Redis({ sentinels: nodes.endpoints, name: "orders", role: "master" });
  client.on("error", () => undefined);
  expect(await client.set("key", "value")).toBe("OK");
  expect(await client.info("replication")).toMatch(/role:master/);
  await nodes.kill(1);
  expect(await eventually(() => client.set("after", "failover"))).toBe("OK");
  expect(await client.info("replication")).toMatch(/role:master/);
  client.disconnect();
});

test("a leader that only hands over leadership loses its Sentinel clients to the new one", async () => {
  const client = new Redis({
    sentinels: nodes.endpoints,
    name: "mymaster",
    role: "master",
    failoverDetector: true,
  });
  client.on("error", () => undefined);
  const subscribed = new Promise<void>((resolve) => void client.once("failoverSubscribed", resolve));
  expect(await client.set("key", "value")).toBe("OK");
  await subscribed;
  nodes.cluster.hosts.node(1).group.transferLeadership(2);
  await eventually(async () => expect(await client.role()).toContain("master"));
  client.disconnect();
});

test("node-redis createSentinel follows a failover", async () => {
  const client = createSentinel({
    name: "mymaster",
    sentinelRootNodes: nodes.endpoints,
    replicaPoolSize: 1,
  });
  client.on("error", () => undefined);
  await client.connect();
  expect(await client.set("key", "value")).toBe("OK");
  expect(client.getMasterNode()?.port).toBe(nodes.ports.get(1));
  await nodes.kill(1);
  await eventually(async () => {
    expect(client.getMasterNode()?.port).not.toBe(nodes.ports.get(1));
    expect(await client.set("after", "failover")).toBe("OK");
  });
  await client.destroy();
});
