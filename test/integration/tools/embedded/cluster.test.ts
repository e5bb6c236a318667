// `startCluster()` and its faults, as a client of the program sees them.
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import Redis from "ioredis";
import type { Cluster, ClusterNode, ClusterOptions } from "../../../../src/tools/embedded/entry";
import { start, startCluster } from "../../../../src/tools/embedded/index";
import { temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";

const directory = temporaryDirectory("embedded-cluster");
const started: Cluster[] = [];
afterEach(() => Promise.all(started.splice(0).map((cluster) => cluster.stop())));
afterAll(() => directory.remove());

async function open(options?: ClusterOptions): Promise<Cluster> {
  started.push(await startCluster(options));
  return started.at(-1)!;
}

async function ask({ connection }: ClusterNode, ...words: string[]): Promise<string> {
  const client = await RedisClient.connect(connection.port);
  return client
    .send(...words)
    .then(String)
    .finally(() => client.close());
}

test("each node of a new cluster names all ports at once", async () => {
  const { nodes } = await open({ shards: 3 });
  for (const described of await Promise.all(nodes.map((node) => ask(node, "CLUSTER", "NODES"))))
    for (const { connection } of nodes) expect(described).toContain(`:${connection.port}@`);
});

test("a cluster has the members of one server, and so have its copy and those of its nodes", async () => {
  const [db, cluster] = await Promise.all([start(), open()]);
  await db.stop();
  const names = Object.keys(db).filter((name) => name !== "id" && name !== "state");
  expect(names).toContain("ports");
  expect(Object.keys({ ...cluster })).toEqual(expect.arrayContaining(names));
  await cluster.kill(1);
  const { url, ports, pid, dataDir } = { ...cluster.nodes[1]! };
  expect({ ...cluster }).toMatchObject({ url, ports, pid, dataDir: dirname(dataDir) });
});

test("a client follows the leader through a kill and a pause", async () => {
  const cluster = await open({ requirepass: "secret" });
  const connect = (): Redis => new Redis(cluster.connection).on("error", () => undefined);
  let redis = connect();
  try {
    await redis.set("greeting", "hello");
    const first = await cluster.leader();
    const { url } = first;
    await cluster.kill(first);
    expect(await cluster.leader()).not.toBe(first);
    expect(cluster.url).not.toBe(url);
    expect(await redis.get("greeting")).toBe("hello");
    await cluster.restart(first);
    expect(first).toMatchObject({ state: "running", url });

    const second = await cluster.leader();
    await cluster.pause(second.id);
    expect(await cluster.leader()).not.toBe(second);
    redis.disconnect();
    redis = connect();
    expect(await redis.get("greeting")).toBe("hello");
    await cluster.resume(second);
    await cluster.reset();
    expect(await redis.dbsize()).toBe(0);
  } finally {
    redis.disconnect();
  }
  await cluster.kill(1);
  await cluster.pause(2);
  await expect(cluster.leader()).rejects.toMatchObject({ code: "NO_MAJORITY" });
  await expect(cluster.resume(1)).rejects.toThrow("Node 1 is down. Restart it first.");
  await expect(cluster.kill(4)).rejects.toThrow("an id from 1 to 3");
  await cluster.stop();
  expect(cluster.nodes.flatMap(({ pid, dataDir }) => [`/proc/${pid}`, dataDir]).filter(existsSync)).toEqual(
    [],
  );
  await expect(cluster.restart(1)).rejects.toMatchObject({ code: "STOPPED" });
});

test("in cluster mode, each key has its leader, and reset reaches all shards", async () => {
  const cluster = await open({ shards: 3, clusterMode: true });
  const keys = ["a", "b", "c", "d", "e", "f"];
  // A leader may move between the question and the command.
  const onLeader = async (...words: [string, string, ...string[]]): Promise<string> => {
    const reply = await ask(await cluster.leader(words[1]), ...words);
    return /MOVED|TRYAGAIN/.test(reply) ? onLeader(...words) : reply;
  };
  for (const key of keys) expect(await onLeader("SET", key, "1")).toBe("OK");
  await cluster.reset();
  for (const key of keys) expect(await onLeader("EXISTS", key)).toBe("0");

  // Each node is lost in turn, so some shard has no leader when the reset begins.
  for (const node of cluster.nodes) {
    for (const key of keys) expect(await onLeader("SET", key, "1")).toBe("OK");
    await cluster.kill(node);
    await cluster.reset();
    for (const key of keys) expect(await onLeader("EXISTS", key)).toBe("0");
    await cluster.restart(node);
  }

  process.kill(cluster.nodes[1]!.pid, "SIGKILL");
  expect((await cluster.crashed).message).toBe("Node 2 has crashed (SIGKILL).");
  await expect(cluster.stop()).rejects.toMatchObject({ code: "CRASHED" });
});

test("a dataDir keeps the data of a cluster, although its ports change", async () => {
  const first = await open({ dataDir: directory.path });
  await ask(first.nodes[0]!, "SET", "greeting", "hello");
  await first.stop();
  const advice = "startCluster({ nodes: 3 })";
  await expect(startCluster({ nodes: 1, dataDir: directory.path })).rejects.toThrow(advice);
  await expect(start({ dataDir: directory.path })).rejects.toThrow(advice);
  await expect(startCluster({ dataDir: first.nodes[0]!.dataDir })).rejects.toThrow("Use start()");
  const second = await open({ dataDir: directory.path });
  expect(await ask(second.nodes[2]!, "GET", "greeting")).toBe("hello");
});

test.each([{ nodes: 0 }, { nodeId: 2 }, { memory: "little" }])("%j is refused", async (options) => {
  await expect(startCluster(options)).rejects.toMatchObject({ code: "BAD_OPTION" });
});

test("a node with several cores gets ready, and leads the keys of each core", async () => {
  const cluster = await open({ nodes: 1, cores: 2, memory: "512MiB" });
  for (const key of ["a", "b"]) expect(await ask(await cluster.leader(key), "INCR", key)).toBe("1");
});
